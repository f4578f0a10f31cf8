package io.jumpmq.management.api.status;

import static io.jumpmq.text.Amounts.counted;
import static io.jumpmq.text.Amounts.time;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.ElasticLoad.HotKey;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.LateMessage;
import io.jumpmq.broker.queue.stats.OutageFigures;
import io.jumpmq.broker.queue.stats.PausePeriod;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.management.api.connections.QueueClients;
import io.jumpmq.management.node.Node;
import io.jumpmq.text.Amounts;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The JSON document of an elastic queue's {@link Verdict}, which says whether its consumers keep up, and if not, why.
 * It includes two sentences for operators, which both the web page and the command line show.
 */
public final class VerdictDocument {
    /**
     * A restart comes first, because it loses no message. It cures all hangs that no message has caused. Further restarts would only
     * start the message's time again, and bring it closer to its delivery limit.
     */
    static final String HANG_ADVICE =
            "If a handler hangs, restart its consumer once, and kill the process if it does not stop."
                    + " If the hang returns, leave that consumer running: the list of problems has the next step once the redelivery has"
                    + " lasted as long as the queue allows.";

    static final String BACKS_OFF = "The queue backs off at a consumer's request.";
    static final String BACK_OFF_ADVICE =
            "Deliveries resume by themselves, and start gradually; more consumers would not help.";
    static final String QUEUE_BACK_OFF_ADVICE = BACK_OFF_ADVICE + " To end the wait now, resume the queue.";

    private static final String UNORDERED_ADVICE =
            "If the messages need no order, give each a message_id, and change the queue to x-hash-property=message_id, without an x-hash-header.";

    private static final String TENANTS_ADVICE =
            " If one customer's messages delay all others, let them take turns: add"
                    + " x-tenant-header or x-tenant-word with 'jumpmq queues change'.";

    private static final String TAG = " (consumer tag '";

    private VerdictDocument() {}

    /** The verdict with its advice. */
    public static Map<String, @Nullable Object> of(ElasticSnapshot now) {
        Verdict verdict = now.figures().verdict();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("kind", verdict.kind().text());
        map.put("summary", summary(now.figures(), member(verdict, now), hotKey(verdict, now)));
        map.put("advice", advice(now.figures(), now.load().balance()));
        map.put("needed_consumers", verdict.neededConsumers());
        map.put("lag_milliseconds", verdict.lagMillis());
        map.put("member", verdict.member());
        map.put("bucket", verdict.bucket() < 0 ? null : verdict.bucket());
        map.put("messages_prefetched_without_limit", verdict.prefetchedWithoutLimit());
        OutageFigures outage = now.figures().outage();
        map.put("outage_since", outage == null ? null : time(outage.sinceMillis()));
        map.put("outage_milliseconds", outage == null ? null : outage.durationMillis());
        map.put("failures_per_second", outage == null ? null : outage.failuresPerSecond());
        return map;
    }

    /** Whether the row {@code hanging} describes the same state as the verdict, which then takes its name. */
    static boolean isHang(Verdict verdict, StuckFigures stuck) {
        return stuck.overdueKeys() > 0 && (verdict.isStall() || verdict.kind() == Verdict.Kind.STUCK_KEYS);
    }

    /** The name of a verdict, or of the {@link Explanation} that replaces it. Call it on the queue's leader. */
    public static String kind(Verdict verdict, Node node, QueueRecord queue) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        if (leader != null && isHang(verdict, leader.keys().figures())) {
            return ProblemKind.HANGING.text();
        }
        return Explanation.insteadOf(verdict, node, queue)
                .map(state -> state.kind().text())
                .orElse(verdict.kind().text());
    }

    /** The summary without a snapshot, so without a member's consumer tag or the name of a hot key. */
    static String summary(ElasticFigures figures) {
        Verdict verdict = figures.verdict();
        return summary(figures, "'" + verdict.member() + "'", unnamedKey(verdict));
    }

    private static String summary(ElasticFigures figures, String member, String hotKey) {
        Verdict verdict = figures.verdict();
        return switch (verdict.kind()) {
            case KEEPS_UP -> "The queue keeps up.";
            case BEHIND -> LateMessageDocument.summary(Objects.requireNonNull(verdict.late()));
            case HOT_KEY -> hotKey + " is too hot for member " + member + ".";
            case NO_KEY ->
                "The messages have no key, or the queue's name as their key, so member " + member
                        + " gets them one at a time.";
            case SLOW_MEMBER ->
                "Member " + member + (verdict.isStall() ? " has stopped acknowledging." : " is too slow for its keys.");
            case BUSY_MEMBER ->
                verdict.missesTurns()
                        ? unnamedKey(verdict) + " waits because member " + member
                                + " is busy, and the other members take all deliveries that a limit allows."
                        : "Member " + member + " has a backlog, but is not slow.";
            case STUCK_KEYS -> figures.heldBuckets() == 0 ? "Some keys are stuck." : heldBuckets(figures.heldBuckets());
            case NEEDS_CONSUMERS -> "The queue needs about " + counted(verdict.neededConsumers(), "consumer") + ".";
            case NO_CONSUMERS -> "The queue has no consumers.";
            case NO_PREFETCH_LIMIT ->
                "Member " + member + " has no prefetch limit"
                        + (verdict.isStall() ? ", and has stopped acknowledging." : ".");
            case HIGH_PREFETCH -> "Member " + member + " has prefetched too many messages.";
            case FAILING_MEMBER -> "Member " + member + " fails every message, while others succeed.";
            case FREQUENT_FAILURES ->
                Math.round(100 * verdict.failedShare()) + " % of the recent messages failed at their first attempt.";
            case PAUSED -> paused(Objects.requireNonNull(figures.pause()));
            case OUTAGE -> outage(Objects.requireNonNull(figures.outage()));
            case LIMITED -> "The queue is at its limit on deliveries.";
            case BACKING_OFF -> BACKS_OFF;
            case RECOVERING -> "The queue is recovering from an outage.";
        };
    }

    static String heldBuckets(int count) {
        return "The node's memory for postponed and stuck keys is used up, so the other keys of "
                + Amounts.counted(count, "bucket") + " wait too.";
    }

    static String paused(PausePeriod pause) {
        return "The queue is paused since " + time(pause.sinceMillis())
                + (pause.hasEnd() ? ", until " + time(pause.untilMillis()) + "." : ".");
    }

    private static String outage(OutageFigures outage) {
        return String.format(
                Locale.ROOT,
                "All keys fail since %s (%,d s ago), with %,.1f failures a second.",
                time(outage.sinceMillis()),
                outage.durationMillis() / 1000,
                outage.failuresPerSecond());
    }

    /**
     * Names the member that the verdict is about. A generated id means nothing to an operator, so the consumer tag is
     * added to it. The queue's leader does not know the connection, so {@link #nameConnection} adds that later.
     */
    private static String member(Verdict verdict, ElasticSnapshot now) {
        return "'" + verdict.member() + "'"
                + now.members().stream()
                        .filter(member -> member.id().equals(verdict.member()) && !member.named())
                        .flatMap(member -> member.consumerTags().stream())
                        .findFirst()
                        .map(tag -> TAG + tag + "')")
                        .orElse("");
    }

    /** Adds the connection to the member that a verdict's summary names. */
    public static void nameConnection(
            Map<String, @Nullable Object> verdict, List<Map<String, @Nullable Object>> members) {
        for (Map<String, @Nullable Object> member : members) {
            if (member.get("id") instanceof String id && id.equals(verdict.get("member"))) {
                verdict.put("summary", withConnection(String.valueOf(verdict.get("summary")), id, member));
            }
        }
    }

    /**
     * Adds a member's connection to the last mention of that member, which follows any key. The name that the client has given
     * its connection comes first, because an operator knows the worker by it.
     *
     * @param client has the fields of {@link QueueClients}, unless the connection is unknown
     */
    public static String withConnection(String text, String member, Map<String, @Nullable Object> client) {
        String mention = "ember '" + member + "'";
        int start = text.lastIndexOf(mention) - 1;
        Object address = client.get(QueueClients.PEER_ADDRESS);
        if (start < 0 || address == null) {
            return text;
        }
        int end = start + 1 + mention.length();
        if (!(client.get(QueueClients.CLIENT_NAME) instanceof String name)) {
            return text.substring(0, end) + " from " + address + text.substring(end);
        }
        String rest = text.substring(end);
        return text.substring(0, start) + (text.charAt(start) == 'M' ? "Client '" : "client '")
                + TenantDocuments.printable(name + "' (member '" + member) + "' from " + address
                + (rest.startsWith(TAG) ? ", " + rest.substring(" (".length()) : ")" + rest);
    }

    /**
     * Names the hot key that the verdict is about. It gives only the key's bucket number if neither the broker's sampling of
     * keys nor the bucket's line has the key, or if the user may not read the queue.
     */
    private static String hotKey(Verdict verdict, ElasticSnapshot now) {
        return now.load().hotKeys().stream()
                .filter(hot -> hot.bucket() == verdict.bucket())
                .map(HotKey::key)
                .filter(Objects::nonNull)
                .findFirst()
                .or(() -> Optional.ofNullable(now.lineKeys().get(verdict.bucket())))
                .map(key -> "The key '" + new String(key, UTF_8) + "'")
                .orElse(unnamedKey(verdict));
    }

    private static String unnamedKey(Verdict verdict) {
        return "A key in bucket " + verdict.bucket();
    }

    private static String advice(ElasticFigures figures, Balance balance) {
        Verdict verdict = figures.verdict();
        String remedy = remedy(figures, balance);
        return switch (verdict.kind()) {
            case KEEPS_UP -> remedy;
            case STUCK_KEYS -> sentences(remedy, "'jumpmq queues stuck' lists the stuck ones.");
            case FREQUENT_FAILURES, OUTAGE ->
                sentences(lag(verdict), remedy, "'jumpmq queues stuck' shows how the keys fail.");
            case PAUSED -> sentences(lag(verdict), remedy, "Resume the queue when the maintenance is over.");
            default -> sentences(lag(verdict), remedy);
        };
    }

    /** Joins the sentences that are not empty. */
    static String sentences(String... sentences) {
        return Stream.of(sentences).filter(one -> !one.isEmpty()).collect(Collectors.joining(" "));
    }

    /** What the operator should do. */
    static String remedy(ElasticFigures figures, Balance balance) {
        Verdict verdict = figures.verdict();
        return sentences(
                LateMessageDocument.decidesAdvice(verdict)
                        ? LateMessageDocument.remedy(Objects.requireNonNull(verdict.late()), balance)
                        : "",
                remedyForKind(figures, balance));
    }

    /** Whether a busy member's messages have waited for long. They are in its buffer, or the verdict would be {@code behind}. */
    static boolean hasLateBuffer(Verdict verdict) {
        return verdict.kind() == Verdict.Kind.BUSY_MEMBER
                && !verdict.missesTurns()
                && verdict.lagMillis() >= LateMessage.LATE_MILLIS;
    }

    private static String remedyForKind(ElasticFigures figures, Balance balance) {
        Verdict verdict = figures.verdict();
        String useAuto = balance == Balance.AUTO ? "" : ", or set the policy key balance to auto";
        return switch (verdict.kind()) {
            case KEEPS_UP, BEHIND -> "";
            case HOT_KEY ->
                "A key is never split: use a finer key or a faster consumer" + useAuto + ". " + UNORDERED_ADVICE;
            case NO_KEY ->
                (figures.tenants() == null
                                ? "More consumers would not help."
                                : "A tenant can then use only one consumer.")
                        + " Publish each message with its key as the routing key, which the default exchange cannot do, or in the header that x-hash-header names. "
                        + UNORDERED_ADVICE;
            case SLOW_MEMBER ->
                "Check its consumer" + useAuto + "." + (verdict.isStall() ? " " + HANG_ADVICE : "")
                        + (verdict.prefetched() == 0 ? "" : " " + prefetchAdvice(verdict));
            case BUSY_MEMBER ->
                hasLateBuffer(verdict)
                        ? "Check its running deliveries for a job that hangs. If it prefetches more messages than it has handlers, lower its prefetch limit (basic.qos)."
                        : (verdict.missesTurns() ? "Raise the limit" : "Wait for it to catch up") + useAuto + ".";
            case STUCK_KEYS ->
                figures.heldBuckets() > 0
                        ? QueueProblems.KEY_MEMORY_ADVICE
                        : verdict.late() == null ? "No other key is behind." : "";
            case NEEDS_CONSUMERS ->
                "Add consumers, or make them faster." + (figures.tenants() == null ? TENANTS_ADVICE : "");
            case NO_CONSUMERS -> "Start a consumer.";
            case NO_PREFETCH_LIMIT -> sentences(prefetchAdvice(verdict), verdict.isStall() ? HANG_ADVICE : "");
            case HIGH_PREFETCH ->
                "It holds " + verdict.prefetched()
                        + " messages while other consumers are idle: lower the prefetch limit (basic.qos).";
            case FAILING_MEMBER -> "Repair or stop its consumer. " + failingMembersKeys(balance);
            case FREQUENT_FAILURES -> "Check the consumers and the service behind them.";
            case PAUSED -> "Publishing continues.";
            case OUTAGE -> "Check the service behind the consumers; more consumers would not help.";
            case LIMITED -> "To deliver faster, raise its delivery-rate or max-unacked.";
            case BACKING_OFF -> QUEUE_BACK_OFF_ADVICE;
            case RECOVERING -> "Wait for the consumers to clear the backlog.";
        };
    }

    private static String failingMembersKeys(Balance balance) {
        return switch (balance) {
            case AUTO, LOAD -> "The others take over its keys, and it gets a few back from time to time as a test.";
            case KEYS, FREE -> "It keeps getting messages, unless you set the policy key balance to auto.";
        };
    }

    /** A sentence; empty if no message waits. */
    static String lag(Verdict verdict) {
        if (verdict.lagMillis() == 0) {
            return "";
        }
        return String.format(
                Locale.ROOT,
                "The oldest message has waited %.1f s%s.",
                verdict.lagMillis() / 1000.0,
                verdict.lag().isSinceStart() ? " since the queue last restarted, or changed its leader or key" : "");
    }

    private static String prefetchAdvice(Verdict verdict) {
        return "It holds " + verdict.prefetched()
                + " messages, which no other consumer can get: set a prefetch limit (basic.qos).";
    }
}
