package io.jumpmq.store.repair;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Stamp;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.DeliveryState;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/** Describes records as text for {@code store dump}. */
public final class RecordFormatter {
    private RecordFormatter() {}

    /** The name of a record's type. */
    public static String type(ByteBuffer in, int at) {
        return switch (in.get(at)) {
            case Records.START -> "start";
            case Records.MESSAGE -> isPersistent(in, at) ? "message" : "paged";
            case Records.REFERENCE -> isPersistent(in, at) ? "reference" : "paged-reference";
            case Records.DELETED -> "deleted";
            case Records.RANGE_DELETED -> "range-deleted";
            case Records.QUEUE_DELETED -> "queue-deleted";
            case Records.RETURNED -> "returned";
            case Records.FLUSHED -> "flushed";
            case Records.SEEN -> "seen";
            case Records.STOPPED -> "stopped";
            case Records.CHANGE -> "change";
            case Records.DECIDING -> "deciding";
            case Records.DECIDED -> "decided";
            case Records.RETRACTED -> "retracted";
            case Records.DAMAGED -> "damaged";
            case Records.OWNER -> "owner";
            case Records.PARTICIPANT -> "participant";
            case Records.FOUNDERS -> "founders";
            case Records.VOTE -> "vote";
            case Records.SNAPSHOT -> "snapshot";
            case Records.ENTRY -> "entry";
            case Records.GIVEN_UP -> "given-up";
            case Records.TABLE -> "table";
            case Records.PROGRESS -> "progress";
            default -> "unknown";
        };
    }

    /**
     * Describes a record's content.
     *
     * @param queue returns the name for a queue id
     * @return an empty string if the record is malformed
     */
    public static String what(ByteBuffer in, int at, int length, LongFunction<String> queue) {
        if (length < Records.minLength(in, at)) {
            return "";
        }
        return switch (in.get(at)) {
            case Records.START -> "after segment " + in.getLong(at + 1) + " which ends at " + in.getLong(at + 9);
            case Records.MESSAGE -> {
                Integer body = Records.bodyBytes(in, at, length);
                yield body == null
                        ? ""
                        : owner(in, at, queue) + " body " + body
                                + (Records.format(in, at) == 0 ? "" : " format " + Records.format(in, at))
                                + bucket(in, at) + marks(in, at);
            }
            case Records.REFERENCE -> owner(in, at, queue) + content(in, at) + bucket(in, at) + marks(in, at);
            case Records.DELETED ->
                queue.apply(in.getLong(at + 1)) + ", " + in.getInt(at + 9) + " messages"
                        + (in.getInt(at + 9) == 0 ? "" : " from position " + in.getLong(at + 13));
            case Records.RANGE_DELETED ->
                queue.apply(in.getLong(at + 1)) + " positions " + in.getLong(at + 9) + " to " + in.getLong(at + 17);
            case Records.QUEUE_DELETED -> queue.apply(in.getLong(at + 1));
            case Records.RETURNED ->
                queue.apply(in.getLong(at + 1)) + " position " + in.getLong(at + 9) + " " + told(in.getInt(at + 17));
            case Records.SEEN -> queue.apply(in.getLong(at + 1)) + " up to position " + in.getLong(at + 9);
            case Records.FLUSHED -> "up to offset " + in.getLong(at + 9);
            case Records.STOPPED -> "in order";
            case Records.CHANGE -> {
                Change change = ChangeCodec.decode(in.slice(at + 1, length - 1));
                yield change == null ? "" : change.toString();
            }
            case Records.DECIDING, Records.DECIDED -> {
                List<Change> changes = Records.changes(in, at, length);
                yield changes == null
                        ? ""
                        : changes.stream().map(Change::toString).collect(Collectors.joining("; "));
            }
            case Records.RETRACTED -> "the decision before";
            case Records.DAMAGED ->
                owner(in, at, queue) + content(in, at) + bucket(in, at) + " found in "
                        + Segment.name(in.getLong(at + 18)) + " at " + in.getLong(at + 26);
            case Records.OWNER -> "node " + NodeId.of(in.getLong(at + 1), in.getLong(at + 9));
            case Records.PARTICIPANT, Records.FOUNDERS -> length - 1 + " bytes";
            case Records.VOTE -> "in term " + in.getLong(at + 1);
            case Records.SNAPSHOT ->
                "of index " + in.getLong(at + 1) + " term " + in.getLong(at + 9) + ", part " + (in.getLong(at + 17) + 1)
                        + " of " + in.getLong(at + 25) + ", " + (length - 33) + " bytes";
            case Records.ENTRY ->
                "index " + in.getLong(at + 1) + " term " + in.getLong(at + 9) + ", " + (length - 17) + " bytes";
            case Records.GIVEN_UP -> "entries from index " + in.getLong(at + 1) + " on";
            case Records.PROGRESS ->
                queue.apply(in.getLong(at + 1)) + ", epoch " + in.getLong(at + 9) + " step " + in.getLong(at + 17);
            case Records.TABLE -> queue.apply(in.getLong(at + 1)) + ", " + (length - Records.TABLE_FIXED) + " bytes";
            default -> "";
        };
    }

    private static boolean isPersistent(ByteBuffer in, int at) {
        return (in.get(at + 1) & Records.PERSISTENT) != 0;
    }

    private static String owner(ByteBuffer in, int at, LongFunction<String> queue) {
        long id = in.getLong(at + 2);
        return (id == Records.CONTENTS ? "shared content " : queue.apply(id) + " position ") + in.getLong(at + 10);
    }

    private static String content(ByteBuffer in, int at) {
        long content = Records.content(in, at);
        return content == Records.NO_CONTENT ? "" : " with shared content " + content;
    }

    private static String bucket(ByteBuffer in, int at) {
        int bucket = Records.bucket(in, at);
        return switch (bucket) {
            case Stored.NO_BUCKET -> "";
            case Stored.STATE -> " queue state";
            default -> " bucket " + bucket;
        };
    }

    private static String marks(ByteBuffer in, int at) {
        Stamp stamp = Records.stamp(in, at);
        return (DeliveryState.isAnnotated(Records.state(in, at)) ? " annotated" : "")
                + (stamp == null
                        ? ""
                        : " publish " + stamp.number() + " of origin " + Long.toHexString(stamp.origin()));
    }

    private static String told(int fate) {
        DeathReason reason = DeliveryState.reason(fate);
        return reason == null
                ? "for the " + DeliveryState.count(fate) + ". time"
                : "to be dead-lettered: " + reason.text();
    }
}
