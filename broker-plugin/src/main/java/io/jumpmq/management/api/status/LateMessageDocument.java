package io.jumpmq.management.api.status;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.LateMessage;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.text.Amounts;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Tells operators which message of a queue has waited too long, and for what. */
public final class LateMessageDocument {
    static final String DISK_ADVICE = "Check the node's disk, and whether unacknowledged messages take its memory."
            + " If the disk of a node with this queue is full, free space there, or consume other queues.";

    /** A longer key is cut in a sentence. The document has all of it. */
    private static final int MAX_QUOTED = 80;

    private LateMessageDocument() {}

    /**
     * Adds the field {@code late_message} and a sentence to the document of a verdict.
     *
     * @param showsNames whether the user may read the queue
     */
    public static void addToVerdict(Map<String, @Nullable Object> document, Verdict verdict, boolean showsNames) {
        LateMessage late = verdict.late();
        document.put("late_message", late == null ? null : of(late, showsNames));
        if (late != null) {
            document.put(
                    "summary",
                    VerdictDocument.sentences(String.valueOf(document.get("summary")), sentence(late, showsNames)));
        }
    }

    /** The summary of the verdict {@code behind}. */
    static String summary(LateMessage late) {
        if (late.loading() != null) {
            return "The queue is loading its backlog.";
        } else if (late.isPresumed()) {
            return "The queue has not yet seen its backlog move.";
        }
        return "The queue is behind" + (late.isShrinking() ? ", and its backlog shrinks." : ".");
    }

    static Map<String, @Nullable Object> of(LateMessage late, boolean showsNames) {
        byte[] key = showsNames ? late.key() : null;
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("key", !showsNames ? KeyFields.HIDDEN : key == null ? null : KeyFields.text(key));
        map.put("hex", key == null ? null : HexFormat.of().formatHex(key));
        map.put("tenant", showsNames || late.tenant() == null ? late.tenant() : KeyFields.HIDDEN);
        map.put("waited_milliseconds", late.age().millis());
        map.put("waits_for", late.waitsFor().text());
        byte[] awaitedKey = late.awaitedKey();
        map.put(
                "waits_for_key",
                awaitedKey == null ? null : showsNames ? KeyFields.text(awaitedKey) : KeyFields.HIDDEN);
        return map;
    }

    static String sentence(LateMessage late, boolean showsNames) {
        LateMessage.Loading loading = late.loading();
        if (loading != null) {
            return "It has found " + Amounts.counted(loading.waitingKeys(), "postponed or failing key")
                    + ", and has up to " + Amounts.counted(loading.unreadMessages(), "message") + " left to read.";
        }
        byte[] key = showsNames ? late.key() : null;
        String tenant = showsNames ? late.tenant() : null;
        return "The oldest waiting message" + (key == null ? "" : ", of the key " + quoted(key))
                + (tenant == null ? "" : " and the tenant '" + TenantDocuments.printable(tenant) + "'")
                + (key == null ? "" : ",") + " waits for " + awaited(late, showsNames) + "."
                + (late.isStandstill() ? " Consumers have had room for a minute, and got nothing." : "");
    }

    static String quoted(byte[] key) {
        String text = KeyFields.text(key);
        String shown = text == null ? HexFormat.of().formatHex(key) : TenantDocuments.printable(text);
        boolean isLong = shown.codePointCount(0, shown.length()) > MAX_QUOTED;
        return (text == null ? "with the hex bytes '" : "'")
                + (isLong ? shown.substring(0, shown.offsetByCodePoints(0, MAX_QUOTED)) + "…" : shown) + "'";
    }

    private static String awaited(LateMessage late, boolean showsNames) {
        byte[] awaitedKey = showsNames ? late.awaitedKey() : null;
        return switch (late.waitsFor()) {
            case SORTING -> "the queue to sort its backlog";
            case TENANT ->
                "the end of its tenant's " + (late.isRequested() ? "pause, limit or back-off" : "outage or trial");
            case GATE -> "the end of a ring change";
            case MEMORY -> "a parked key of its bucket, because the node has no memory to let it pass";
            case ORDER ->
                "an unacknowledged delivery of "
                        + (awaitedKey == null ? "its key or bucket" : "the key " + quoted(awaitedKey));
            case QUEUE ->
                late.isRequested()
                        ? "the end of the queue's pause, limit or back-off"
                        : "a delivery from before the change of the queue's key, which stops the whole queue";
            case CONSUMER -> "a consumer with room";
            case DISK -> "the disk";
            case NONE -> "its turn";
        };
    }

    /** Whether the verdict's own cause, if it has one, is not what keeps its late message. */
    static boolean decidesAdvice(Verdict verdict) {
        LateMessage late = verdict.late();
        return late != null
                && switch (verdict.kind()) {
                    case BEHIND -> true;
                    case LIMITED, RECOVERING -> late.waitsFor() == Obstacle.ORDER;
                    default -> false;
                };
    }

    /** What the operator should do about a late message. */
    static String remedy(LateMessage late, Balance balance) {
        if (late.loading() != null) {
            return "Wait: deliveries resume by themselves. A restart or another change of leader"
                    + " would begin the loading again.";
        }
        return switch (late.waitsFor()) {
            case SORTING, DISK -> DISK_ADVICE;
            case TENANT ->
                late.isRequested()
                        ? "Resume the tenant or raise its limit, unless this wait is intended."
                        : "Check the service behind this tenant.";
            case GATE -> "Let the queues that have lost keys finish their older messages.";
            case MEMORY -> QueueProblems.KEY_MEMORY_ADVICE;
            case ORDER -> "Find that delivery among the running ones. " + VerdictDocument.HANG_ADVICE;
            case QUEUE ->
                late.isRequested()
                        ? "Resume the queue or raise its limit, unless this wait is intended."
                        : "Let the consumers finish their running deliveries. " + VerdictDocument.HANG_ADVICE;
            case CONSUMER ->
                "Add consumers or make them faster, and check the running deliveries."
                        + (balance.movesByLag()
                                ? ""
                                : " Set the policy key balance to auto, so that any consumer with room can take it.")
                        + " " + VerdictDocument.HANG_ADVICE;
            case NONE ->
                "If this lasts while consumers are idle, it is a fault of the broker: move the queue's leader, or restart its node.";
        };
    }

    /** The {@code jumpmq queues} command that shows what the message waits for. */
    static String command(LateMessage late) {
        return switch (late.waitsFor()) {
            case TENANT -> "tenants";
            case ORDER, QUEUE, CONSUMER -> "running";
            case MEMORY -> "stuck";
            case SORTING, GATE, DISK, NONE -> "members";
        };
    }
}
