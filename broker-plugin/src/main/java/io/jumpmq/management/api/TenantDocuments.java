package io.jumpmq.management.api;

import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.TenantFigures.Backlog;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import io.jumpmq.broker.queue.stats.Verdict;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The JSON documents about the tenants of an elastic queue. */
final class TenantDocuments {
    /** The verdicts that a flood can cause. */
    private static final Set<Verdict.Kind> OVERLOADS = EnumSet.of(
            Verdict.Kind.NEEDS_CONSUMERS, Verdict.Kind.HOT_KEY, Verdict.Kind.BUSY_MEMBER, Verdict.Kind.LIMITED);

    /** Turns do not take a handler from a message that is being processed, so slow messages can occupy all of them. */
    private static final String FLOOD_ADVICE = "The other tenants still get their turns. If they wait too long for a"
            + " free handler, limit this one with 'jumpmq queues set-tenant QUEUE TENANT --max-unacked N'.";

    /** Control and format characters, which could break or reorder a sentence. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

    private TenantDocuments() {}

    static Map<String, Object> defaults(TenantRules rules) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("weight", Math.round(rules.weight()));
        map.put("rate", Objects.toString(rules.limits().rate(), TenantOverride.UNLIMITED));
        map.put("max_unacked", limit(rules.limits().maxUnacked()));
        map.put("max_length", limit(rules.maxLength()));
        return map;
    }

    private static Object limit(int count) {
        return count == DeliveryLimits.UNLIMITED ? TenantOverride.UNLIMITED : count;
    }

    static Map<String, @Nullable Object> tenant(
            Backlog backlog, TenantRules rules, Map<String, Object> overrides, long nowMillis) {
        long until = rules.pausedUntilMillis();
        Hold hold = until > nowMillis ? Hold.PAUSE : backlog.hold();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("tenant", backlog.tenant());
        map.put("messages_ready", backlog.ready());
        map.put("messages_unacknowledged", backlog.unsettled());
        map.put("oldest_milliseconds", backlog.oldestMillis());
        map.put("deliveries_per_second", Math.round(backlog.deliveriesPerSecond() * 10) / 10.0);
        map.put("held_by", hold == null ? null : hold.name().toLowerCase(Locale.ROOT));
        map.put("resumes_in_milliseconds", until > nowMillis && until != Long.MAX_VALUE ? until - nowMillis : null);
        map.put("full", backlog.ready() >= rules.maxLength());
        map.put("overrides", overrides);
        return map;
    }

    /**
     * Adds a flooding and a limited tenant to the document of a verdict, whose kind still describes the whole queue.
     *
     * @param showsNames whether the user may read the queue
     */
    static void addToVerdict(
            Map<String, @Nullable Object> document, Verdict verdict, TenantFigures tenants, boolean showsNames) {
        Backlog flooding = floodingTenant(verdict, tenants);
        Backlog limited = limitedTenant(verdict, tenants);
        document.put("flooding_tenant", flooding == null ? null : showsNames ? flooding.tenant() : KeyFields.HIDDEN);
        document.put("limited_tenant", limited == null ? null : showsNames ? limited.tenant() : KeyFields.HIDDEN);
        if (flooding != null) {
            append(document, "summary", sentence(flooding, showsNames));
            append(document, "advice", FLOOD_ADVICE);
        }
        if (limited != null) {
            append(document, "summary", sentence(limited, showsNames));
        }
        if (flooding != null || limited != null) {
            append(document, "advice", "'jumpmq queues tenants' lists the tenants' backlogs.");
        }
    }

    static @Nullable Backlog floodingTenant(Verdict verdict, TenantFigures tenants) {
        return OVERLOADS.contains(verdict.kind()) ? tenants.flooding() : null;
    }

    /** Replaces the characters that could break or reorder a sentence. */
    static String printable(String text) {
        return CONTROL.matcher(text).replaceAll("\uFFFD");
    }

    /** While several tenants all fail, the outage of one of them is not worth naming, and would seem to be the cause. */
    static @Nullable Backlog limitedTenant(Verdict verdict, TenantFigures tenants) {
        Backlog limited = tenants.limited();
        boolean allFail = verdict.kind() == Verdict.Kind.OUTAGE && tenants.total() > 1;
        return limited != null && limited.hold() == Hold.OUTAGE && allFail ? null : limited;
    }

    private static void append(Map<String, @Nullable Object> document, String field, String sentence) {
        document.put(field, (document.get(field) + " " + sentence).strip());
    }

    static String sentence(Backlog backlog, boolean showsName) {
        Hold hold = backlog.hold();
        String state = hold == null
                ? "floods the queue"
                : switch (hold) {
                    case PAUSE -> "is paused";
                    case OUTAGE -> "has an outage";
                    case TRIAL -> "is suspected of crashing consumers";
                    case MAX_UNACKED -> "is at its limit of unacknowledged messages";
                    case RATE -> "is limited by its rate";
                };
        String name = backlog.tenant().isEmpty()
                ? "The tenant without a name"
                : "Tenant '" + printable(backlog.tenant()) + "'";
        return String.format(
                Locale.ROOT,
                "%s %s, with %,d ready message%s.",
                showsName ? name : "A tenant",
                state,
                backlog.ready(),
                backlog.ready() == 1 ? "" : "s");
    }
}
