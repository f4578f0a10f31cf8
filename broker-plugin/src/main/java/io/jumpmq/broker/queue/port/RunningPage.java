package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.message.Message;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Some of a queue's unsettled deliveries, in no order: those in a range of the slots of its hash table. A scan of all pages
 * finds each delivery that is unsettled throughout. If the table grows meanwhile, it finds some twice.
 *
 * @param next the slot at which the next page begins; at least {@code slots} after the last page
 * @param slots the size of the table
 * @param nowMillis the queue's time
 */
public record RunningPage(List<Running> deliveries, int next, int slots, long nowMillis) {
    /**
     * One unsettled delivery.
     *
     * @param sinceMillis when this leader made it, or granted its claim; {@link #UNKNOWN} unless the queue is elastic
     * @param member null unless a consumer of an elastic queue has it
     * @param consumerTag null if it was fetched
     */
    public record Running(
            Message message,
            long position,
            int attempt,
            long sinceMillis,
            boolean isExtended,
            @Nullable String member,
            @Nullable String consumerTag) {
        public static final long UNKNOWN = Long.MIN_VALUE;

        /** Orders deliveries as they were made. Attempt numbers wrap around at 2^31. */
        public int compareAge(Running other) {
            return sinceMillis != other.sinceMillis
                    ? Long.compare(sinceMillis, other.sinceMillis)
                    : Integer.signum((attempt - other.attempt) << 1);
        }
    }
}
