package io.jumpmq.broker.queue.stored;

import io.jumpmq.broker.message.Message;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Receives the results of a queue's calls to its {@code MessageLog}. */
public interface LogListener {
    /** Everything persistent up to and including this position is durable. On the queue's loop. */
    void durable(long position);

    /** Receives the result of {@code MessageLog.load}, on any thread. */
    void loaded(Loaded loaded);

    /**
     * Reports that compaction or a scan of the store has found an undeleted message unreadable. It is called on the
     * queue's loop.
     */
    default void damaged(long position) {}

    /**
     * The result of a load.
     *
     * @param ticket the id that the caller gave the request
     * @param messages the loaded messages, by position
     * @param unreadable the entries that cannot be read. If both lists are empty, the log has no further entries
     * @param stops whether the queue must stop delivering at an unreadable entry, instead of skipping it
     */
    record Loaded(int ticket, List<Stored> messages, List<Unreadable> unreadable, boolean stops) {
        /** A result without unreadable entries. */
        public Loaded(int ticket, List<Stored> messages) {
            this(ticket, messages, List.of(), false);
        }

        /** The highest position, readable or not. */
        public OptionalLong last() {
            return LongStream.concat(
                            messages.stream().mapToLong(Stored::position),
                            unreadable.stream().mapToLong(Unreadable::position))
                    .max();
        }
    }

    /**
     * An entry that the log cannot read any more.
     *
     * @param died whether the log records it as dead
     */
    record Unreadable(long position, int bodyBytes, boolean died) {}

    /**
     * A stored entry.
     *
     * @param deliveryCount the number of recorded requeues
     * @param death why it died, if the log records it as dead
     * @param persistent whether it survives a restart
     * @param annotated whether its header changed after it was enqueued
     * @param bucket 0 to 65,535 in an elastic queue, which stores the number of the message's tenant here if it has
     *     tenants; otherwise {@link #NO_BUCKET}; or {@link #STATE}
     */
    record Stored(
            long position,
            Message message,
            long expiresAtMillis,
            int deliveryCount,
            @Nullable DeathReason death,
            boolean persistent,
            boolean annotated,
            @Nullable Stamp stamp,
            int bucket) {
        public static final int NO_BUCKET = -1;

        /** The bucket value that marks an entry as one of the queue's {@code StateRecords}, and not a message. */
        public static final int STATE = 1 << 16;

        /** A message without a bucket. */
        public Stored(
                long position,
                Message message,
                long expiresAtMillis,
                int deliveryCount,
                @Nullable DeathReason death,
                boolean persistent,
                boolean annotated,
                @Nullable Stamp stamp) {
            this(position, message, expiresAtMillis, deliveryCount, death, persistent, annotated, stamp, NO_BUCKET);
        }

        /** A persistent message as it was enqueued, without a stamp. */
        public Stored(
                long position, Message message, long expiresAtMillis, int deliveryCount, @Nullable DeathReason death) {
            this(position, message, expiresAtMillis, deliveryCount, death, true, false, null);
        }

        public static boolean isBucket(int bucket) {
            return bucket != NO_BUCKET && bucket != STATE;
        }

        public boolean isState() {
            return bucket == STATE;
        }

        /** A copy that does not keep the message's body in memory; see {@link Message#withoutBody}. */
        public Stored withoutBody() {
            return with(message.withoutBody());
        }

        public Stored with(Message other) {
            return new Stored(
                    position, other, expiresAtMillis, deliveryCount, death, persistent, annotated, stamp, bucket);
        }
    }

    /** A dead message that is kept until its dead letter is safe. */
    record Died(long position, int bodyBytes) {}

    /**
     * The number of ready messages of one priority and the size of their bodies, both in total and for the persistent
     * ones.
     */
    record Group(int priority, int count, long bytes, int persistentCount, long persistentBytes) {
        /** A group in which all messages are persistent. */
        public Group(int priority, int count, long bytes) {
            this(priority, count, bytes, count, bytes);
        }
    }

    /**
     * A summary of the entries that a queue's log holds when it is opened.
     *
     * @param first the position of the first entry; -1 if there is none
     * @param last the position of the last one
     * @param seen entries up to this position may have been delivered before
     * @param dead the messages that have died
     * @param ready the other messages, grouped by ascending priority. A group's priority may exceed the queue's
     *     maximum, and priorities that the queue treats alike may share a group. {@code MessageLog.load} selects
     *     messages by these same values
     * @param buckets the ready messages of an elastic queue. One that was stored without a bucket has the bucket 0
     * @param table an elastic queue's table of bucket owners, as {@code MessageLog.saveTable} saved it last; null if
     *     there is none, or it was lost
     * @param states the ascending positions of the state records, which the other fields leave out
     */
    @SuppressWarnings("ArrayRecordComponent") // The table is never changed or compared.
    record Recovered(
            long first,
            long last,
            long seen,
            List<Died> dead,
            List<Group> ready,
            BucketedPositions buckets,
            byte @Nullable [] table,
            List<Long> states) {
        public static final Recovered NOTHING = new Recovered(-1, -1, -1, List.of(), List.of());

        /** For a queue that is not elastic. */
        public Recovered(long first, long last, long seen, List<Died> dead, List<Group> ready) {
            this(first, last, seen, dead, ready, BucketedPositions.NONE, null, List.of());
        }

        /** For a queue in which all ready messages have priority 0. */
        public Recovered(long first, long last, int count, long bytes, long seen, List<Died> dead) {
            this(first, last, seen, dead, count == 0 ? List.of() : List.of(new Group(0, count, bytes)));
        }

        public Recovered withSeen(long position) {
            return new Recovered(first, last, position, dead, ready, buckets, table, states);
        }

        /** The position after all messages and state records. */
        public long end() {
            return 1 + (states.isEmpty() ? last : Math.max(last, states.get(states.size() - 1)));
        }

        /** How many messages are ready. */
        public int count() {
            return ready.stream().mapToInt(Group::count).sum();
        }
    }
}
