package io.jumpmq.management.api.status;

import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.TenantFigures.Backlog;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import io.jumpmq.broker.queue.stats.TenantFigures.Occupation;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.text.Amounts;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The JSON documents about the tenants of an elastic queue. */
public final class TenantDocuments {
    /** The verdicts that a flood can cause. */
    private static final Set<Verdict.Kind> OVERLOADS = EnumSet.of(
            Verdict.Kind.BEHIND,
            Verdict.Kind.NEEDS_CONSUMERS,
            Verdict.Kind.HOT_KEY,
            Verdict.Kind.NO_KEY,
            Verdict.Kind.BUSY_MEMBER,
            Verdict.Kind.LIMITED);

    /** Turns do not take a handler from a message that is being processed, so slow messages can occupy all of them. */
    private static final String FLOOD_ADVICE = "The other tenants still get their turns. If they wait too long for a"
            + " free handler, limit this tenant's unacknowledged messages.";

    static final String OCCUPATION_ADVICE =
            "To keep handlers free for the other tenants, give this one a max-unacked. Its running jobs are not interrupted.";

    static final String FAILURE_ADVICE =
            "If the service behind the consumers limits this tenant, give it that limit as its rate, or let the consumers back off.";

    static final String PAUSE_ADVICE = "Resume the tenant when the maintenance is over.";

    /** Control and format characters, which could break or reorder a sentence. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

    private TenantDocuments() {}

    public static Map<String, Object> defaults(TenantRules rules) {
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

    public static Map<String, @Nullable Object> tenant(
            Backlog backlog, TenantRules rules, Map<String, Object> overrides, long nowMillis) {
        long until = rules.pausedUntilMillis();
        Hold hold = until > nowMillis ? Hold.PAUSE : backlog.hold();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("tenant", backlog.tenant());
        map.put("messages_ready", backlog.ready());
        map.put("messages_unacknowledged", backlog.unsettled());
        map.put("oldest_milliseconds", backlog.oldestMillis());
        map.put("deliveries_per_second", Math.round(backlog.deliveriesPerSecond() * 10) / 10.0);
        map.put("failures_per_second", Math.round(backlog.failuresPerSecond() * 10) / 10.0);
        map.put("held_by", hold == null ? null : hold.name().toLowerCase(Locale.ROOT));
        map.put("resumes_in_milliseconds", until > nowMillis && until != Long.MAX_VALUE ? until - nowMillis : null);
        map.put("back_off_milliseconds", backlog.backOffMillis());
        map.put("full", backlog.ready() >= rules.maxLength());
        map.put("overrides", overrides);
        return map;
    }

    /**
     * Adds a flooding, a failing and a limited tenant to the document of a verdict, whose kind still describes the whole queue.
     *
     * @param showsNames whether the user may read the queue
     */
    public static void addToVerdict(
            Map<String, @Nullable Object> document, Verdict verdict, TenantFigures tenants, boolean showsNames) {
        Backlog flooding = floodingTenant(verdict, tenants);
        Backlog limited = limitedTenant(verdict, tenants);
        document.put("flooding_tenant", flooding == null ? null : showsNames ? flooding.tenant() : KeyFields.HIDDEN);
        document.put("limited_tenant", limited == null ? null : showsNames ? limited.tenant() : KeyFields.HIDDEN);
        Backlog failing = failingTenant(verdict, tenants);
        document.put("failing_tenant", failing == null ? null : showsNames ? failing.tenant() : KeyFields.HIDDEN);
        if (failing != null) {
            append(document, "summary", failureSentence(failing, showsNames));
            append(
                    document,
                    "advice",
                    FAILURE_ADVICE + " Its deliveries now succeed at " + proposedRate(failing) + ".");
        }
        if (flooding != null) {
            append(document, "summary", sentence(flooding, showsNames));
            append(document, "advice", FLOOD_ADVICE);
        }
        Occupation occupation = occupation(verdict, tenants);
        document.put(
                "occupying_tenant",
                occupation == null ? null : showsNames ? occupation.tenant().tenant() : KeyFields.HIDDEN);
        if (occupation != null) {
            append(document, "summary", sentence(occupation, showsNames));
            append(document, "advice", flooding == null ? OCCUPATION_ADVICE : "");
        }
        if (limited != null) {
            append(document, "summary", sentence(limited, showsNames));
            if (limited.hold() == Hold.PAUSE && verdict.kind() == Verdict.Kind.KEEPS_UP) {
                append(document, "advice", PAUSE_ADVICE);
            }
        }
        if (flooding != null || limited != null) {
            append(document, "advice", "'jumpmq queues tenants' lists the tenants' backlogs.");
        }
    }

    /** A tenant does not flood the queue if its backlog grows because another one has most handlers. */
    static @Nullable Backlog floodingTenant(Verdict verdict, TenantFigures tenants) {
        Backlog flooding = isOverloaded(verdict) ? tenants.flooding() : null;
        Occupation occupation = tenants.occupation();
        boolean isStarved = flooding != null
                && occupation != null
                && !occupation.tenant().tenant().equals(flooding.tenant());
        return isStarved ? null : flooding;
    }

    /** A backlog that the leader has only just found, or is still reading, shows no overload. */
    private static boolean isOverloaded(Verdict verdict) {
        return OVERLOADS.contains(verdict.kind()) && !verdict.isStarting();
    }

    /** Null unless the other tenants wait for consumers, and not for a pause or an outage. */
    static @Nullable Occupation occupation(Verdict verdict, TenantFigures tenants) {
        return isOverloaded(verdict) || verdict.kind() == Verdict.Kind.SLOW_MEMBER ? tenants.occupation() : null;
    }

    static String sentence(Occupation occupation, boolean showsName) {
        return String.format(
                Locale.ROOT,
                "%s has %,d of the %,d running deliveries, while other tenants wait.",
                subject(occupation.tenant(), showsName),
                occupation.tenant().unsettled(),
                occupation.unsettled());
    }

    /** While all keys fail, no tenant is the cause. */
    static @Nullable Backlog failingTenant(Verdict verdict, TenantFigures tenants) {
        return verdict.kind() == Verdict.Kind.OUTAGE ? null : tenants.failing();
    }

    /** The rate at which a failing tenant's deliveries succeed. */
    static String proposedRate(Backlog failing) {
        double perSecond = failing.deliveriesPerSecond() - failing.failuresPerSecond();
        return perSecond >= 1 ? Math.round(perSecond) + "/s" : Math.max(1, Math.round(60 * perSecond)) + "/m";
    }

    static String failureSentence(Backlog failing, boolean showsName) {
        return String.format(
                Locale.ROOT,
                "%s has most of the failures: %,.1f of its %,.1f deliveries a second.",
                subject(failing, showsName),
                failing.failuresPerSecond(),
                failing.deliveriesPerSecond());
    }

    private static String subject(Backlog backlog, boolean showsName) {
        String name = backlog.tenant().isEmpty()
                ? "The tenant without a name"
                : "Tenant '" + printable(backlog.tenant()) + "'";
        return showsName ? name : "A tenant";
    }

    /** Replaces the characters that could break or reorder a sentence. */
    public static String printable(String text) {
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
                    case BACK_OFF -> "backs off at a consumer's request";
                    case OUTAGE -> "has an outage";
                    case TRIAL -> "is suspected of crashing consumers";
                    case MAX_UNACKED -> "is at its limit of unacknowledged messages";
                    case RATE -> "is limited by its rate";
                };
        return subject(backlog, showsName) + " " + state + ", with " + Amounts.counted(backlog.ready(), "ready message")
                + ".";
    }
}
