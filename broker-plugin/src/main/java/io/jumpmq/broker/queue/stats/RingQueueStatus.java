package io.jumpmq.broker.queue.stats;

import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * What troubles a classic or quorum queue of a ring, as of its last review. Its keys are those that the ring hashes. Only
 * users who may read the queue may see them.
 *
 * @param hotKey null unless a message is late, and one key has over half of the oldest waiting messages
 * @param finishesNone whether consumers have finished none of the queue's messages for 30 s
 * @param standsStill whether, in addition, the queue has had more messages than hung ones for that time, and its consumers have
 *     settled none of other queues that were ahead on their channels
 * @param prefetch the prefetch limit of a consumer whose channel has a backlog of several queues, 0 for no limit; empty if there is
 *     no such consumer
 */
@SuppressWarnings("ArrayRecordComponent") // The keys are never changed, and these records are not compared.
public record RingQueueStatus(
        String ring,
        @Nullable Hang hang,
        @Nullable LateMessage late,
        byte @Nullable [] hotKey,
        boolean finishesNone,
        boolean standsStill,
        OptionalInt prefetch) {
    /**
     * The time for which a consumer may hold a message, unless the queue expects a longer wait. A review notices a delivery up to 2 s after it, and the end of
     * this time up to 2 s later, so the problem is listed within a minute.
     */
    public static final long HELD_MILLIS = 55_000;

    /**
     * The message that has hung longest.
     *
     * @param consumerTag null if a client has fetched the message
     * @param isHeld false while the message waits for its next delivery, as after a consumer timeout
     * @param isBlocked whether no handler has seen it, because its channel is stalled at a delivery of another consumer
     * @param isPassed whether its consumer goes on with later messages, and the same is true of all others that hang
     * @param deliveries how many of its deliveries have been watched
     * @param again null unless the message has had a redelivery for as long as the queue allows, nothing else seems to cause the hang, and a skip can reach it
     * @param count the number of messages that hang
     */
    public record Hang(
            byte[] key,
            long position,
            long sinceMillis,
            @Nullable String consumerTag,
            boolean isHeld,
            boolean isBlocked,
            boolean isPassed,
            int deliveries,
            @Nullable HungMessage again,
            int count) {}
}
