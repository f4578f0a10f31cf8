package io.jumpmq.metrics;

import io.jumpmq.ring.Assignment;
import org.jspecify.annotations.Nullable;

/** An event that a queue reports for the log. */
public sealed interface QueueEvent {
    /**
     * A ring wait has timed out: the queues that gained keys of an ordered ring have stopped waiting for the queue that
     * lost them. The event is reported for the losing queue.
     *
     * @param isUnreachable true if the losing queue did not answer, false if it settled no message
     */
    record WaitTimedOut(String exchange, String queue, long timeoutMillis, boolean isUnreachable)
            implements QueueEvent {}

    /**
     * As {@link WaitTimedOut}, for a chain of ring waits, in which an awaited queue itself waits for another. The first
     * timeout in a chain ends only one wait. This event reports the second, which ends all remaining waits of the
     * chain.
     */
    record ChainTimedOut(String exchange, String queue, boolean isUnreachable) implements QueueEvent {}

    /**
     * A queue of an ordered ring was deleted while it had unacknowledged deliveries. Other queues now deliver newer
     * messages of the same keys, which may be processed before those deliveries.
     */
    record DeliveriesOvertaken(String exchange) implements QueueEvent {}

    /** A ring change may have moved this many of the queue's paused keys to other queues, where they are not paused. */
    record PausesLeft(String exchange, long ringEpoch, long keys) implements QueueEvent {}

    /** The queue was deleted with this many paused keys. A ring in front of it now routes them to other queues. */
    record PausesDeleted(long keys) implements QueueEvent {}

    /** The queue holds back more messages than its length limit, during a ring wait for which the application has asked. */
    record GateFull() implements QueueEvent {}

    /** The queue has ended its ring wait for {@code awaited}, because the waiting messages reached its TTL or length limit. */
    record WaitReachedLimit(String exchange, String awaited) implements QueueEvent {}

    /**
     * An elastic queue's members have joined or left, or their weights have changed. To get the weights that users see,
     * divide those of {@code before} by {@code scaleBefore}, and those of {@code after} by {@code scaleAfter}.
     */
    record Reassigned(Assignment before, int scaleBefore, Assignment after, int scaleAfter) implements QueueEvent {}

    /**
     * Nearly all recent messages fell into one bucket. Reported at most once an hour.
     *
     * @param source the part of a message that is its key, in words
     * @param lacksKeys whether these messages have no key, rather than the same one
     */
    record Crowded(int bucket, String source, boolean lacksKeys) implements QueueEvent {}

    /** The consumers of a member limit an elastic queue's throughput. Each kind is reported at most once an hour. */
    record ConsumerWarning(Kind kind, String member) implements QueueEvent {
        /** The consumer behaviour that limits the throughput. */
        public enum Kind {
            BATCH_ACKNOWLEDGEMENT,
            SHARED_MEMBER_ID
        }

        /** The problem and its remedy. */
        public String text() {
            String problem = switch (kind) {
                case BATCH_ACKNOWLEDGEMENT ->
                    "has unused prefetch, but its keys wait for its acknowledgements."
                            + " If it acknowledges in batches, it has too few keys to fill one:"
                            + " acknowledge each message. A higher x-bucket-prefetch also fills the batch, but can cost"
                            + " order: a thread pool or a requeue then reorders a key's messages.";
                case SHARED_MEMBER_ID ->
                    "has several consumers, and only one of them receives messages."
                            + " Give each thread its own x-member-id, or none."
                            + " Give an intended standby a lower x-priority.";
            };
            return "Member '" + member + "' " + problem;
        }
    }

    /** An operator's pause of a whole queue has begun, or continues on a new leader, or has ended. */
    record Paused(boolean hasEnded) implements QueueEvent {}

    /** All keys of an elastic queue have failed for this time. */
    record OutageBegan(long millis) implements QueueEvent {}

    /** An elastic queue's outage has ended after about this time. */
    record OutageEnded(long millis) implements QueueEvent {}

    /** All keys of one tenant of an elastic queue fail, or that has ended. */
    record TenantOutage(String tenant, boolean hasEnded) implements QueueEvent {}

    /** An elastic queue has had messages and no consumer for some seconds, or that has ended. */
    record NoConsumers(boolean hasEnded) implements QueueEvent {}

    /**
     * Messages have waited for some seconds in the buffer of a member's consumer that has no prefetch limit, or that has
     * ended.
     */
    record NoPrefetchLimit(String member, boolean hasEnded) implements QueueEvent {}

    /**
     * A delayed exchange's due messages wait for a destination. Reported at most once a minute.
     *
     * @param exchange the exchange and its virtual host, in words
     */
    record Retrying(String exchange, String destination) implements QueueEvent {}

    /** A dead letter or a due message waits, because its exchange has failed to route it. */
    record RoutingFailed(String reason) implements QueueEvent {}

    /**
     * The queue has had no consumer for the time that a ring's {@code x-retire-after} sets, so it is due to be retired:
     * removed from the ring, with its messages moved to the other queues.
     *
     * @param refusal why the queue cannot be retired; null if its retirement begins
     */
    record Abandoned(String exchange, long millis, @Nullable String refusal) implements QueueEvent {}

    /**
     * The leader of a retiring queue begins or continues to move its messages. {@code messages} is the number that
     * remain.
     */
    record Retiring(String exchange, long messages) implements QueueEvent {}

    /** A retirement has moved no message for ten seconds. */
    record RetirementStalled(String exchange, String obstacle, boolean defersBind) implements QueueEvent {}

    /** A delivery of this key of an elastic queue has exceeded the consumer timeout, and was taken back. */
    @SuppressWarnings("ArrayRecordComponent") // The key is never changed, and events are not compared.
    record DeliveryTimedOut(byte[] key) implements QueueEvent {}

    /** A client has bound a retiring queue to its ring. The bind takes effect when the retirement ends. */
    record BindDeferred(String exchange) implements QueueEvent {}

    /**
     * A retirement has finished or was interrupted. This leader has moved {@code moved} messages, and {@code left}
     * remain.
     */
    record RetirementEnded(String exchange, long moved, long left, boolean wasInterrupted) implements QueueEvent {}

    /**
     * No replica can read one of the log records in which the queue stores its own state, so the queue starts without
     * that record.
     */
    record StateLost(long position) implements QueueEvent {}
}
