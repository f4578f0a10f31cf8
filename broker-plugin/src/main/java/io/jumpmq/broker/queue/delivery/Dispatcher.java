package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Chooses the consumer for each message of one queue. */
public interface Dispatcher {
    void add(QueueConsumer consumer);

    /** Removes consumers that were added. */
    void remove(List<QueueConsumer> leaving);

    /**
     * Called before the queue delivers its ready messages. Only now is it certain which deliveries each consumer holds,
     * because the consumers that resume at a new leader are added first, and claim their deliveries afterwards.
     */
    default void prepareDeliveries(long nowMillis) {}

    /** The consumer that should get this message; null if none can take it now. */
    @Nullable QueueConsumer next(QueueEntry entry);

    /** The consumer got the message for which it was chosen. */
    void served(QueueConsumer consumer, long nowMillis);

    /**
     * Notes that a consumer may have capacity again. The consumer is null if the settled delivery counted against no
     * prefetch limit, as after a get.
     */
    void resume(@Nullable QueueConsumer consumer);

    /** The only consumer that is served; null if all are. */
    @Nullable QueueConsumer active();
}
