package io.jumpmq.broker.transfer;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a {@link Transfer} by consuming from a queue, until the transfer stops or the queue cancels the consumer.
 * Apart from the messages that the transfer has in flight, it holds at most {@link QueuePort#WINDOW_BYTES}, whatever
 * its prefetch limit is.
 */
public final class ConsumingSource implements Transfer.Source, Subscriber {
    private final Loop loop;
    private final QueueRecord queue;
    private final QueuePort port;
    private final Subscription terms;

    /** The transfer that receives the deliveries; null before the start and after the stop. */
    private @Nullable Transfer transfer;

    private long consumer;

    /**
     * The memory size of the deliveries received since this consumer last returned byte credit to the queue. The queue
     * counts them against {@link QueuePort#WINDOW_BYTES}.
     */
    private int receivedBytes;

    public ConsumingSource(Loop loop, QueueRecord queue, Subscription terms) {
        this.loop = loop;
        this.queue = queue;
        this.port = queue.port();
        this.terms = terms;
    }

    @Override
    public void start(Transfer started) {
        transfer = started;
        consumer = port.subscribe(loop, terms, this);
    }

    @Override
    public void request() {
        if (receivedBytes >= QueuePort.WINDOW_BYTES / 4) {
            port.written(loop, consumer, receivedBytes);
            receivedBytes = 0;
        }
    }

    @Override
    public void acknowledge(Delivery delivery) {
        if (!terms.noAck()) {
            port.settle(loop, Settlement.ACK, delivery);
        }
    }

    @Override
    public void stop(List<Delivery> kept, Runnable stopped) {
        transfer = null;
        port.close(
                loop,
                List.of(consumer),
                terms.noAck() ? List.of() : kept,
                ConsumerExit.INTERRUPTED,
                requeued -> stopped.run());
    }

    @Override
    public void subscribed(ConsumeOutcome outcome) {
        switch (outcome) {
            case ACCEPTED -> {}
            case EXCLUSIVE_USE -> end(new AmqpException(ReplyCode.ACCESS_REFUSED, queue + " is in exclusive use"));
            case QUEUE_DELETED -> cancelled(Cancellation.QUEUE_DELETED);
            case QUEUE_UNREACHABLE -> cancelled(Cancellation.QUEUE_UNREACHABLE);
        }
    }

    @Override
    public void delivered(Delivery delivery) {
        if (transfer != null) {
            receivedBytes += delivery.message().footprint();
            transfer.offer(delivery);
        } else if (!terms.noAck()) {
            port.settle(loop, Settlement.RELEASE, delivery);
        }
    }

    @Override
    public void cancelled(Cancellation why) {
        end(
                why == Cancellation.QUEUE_DELETED
                        ? new AmqpException(ReplyCode.NOT_FOUND, queue + " was deleted")
                        : new QueueUnreachableException(queue));
    }

    private void end(AmqpException problem) {
        if (transfer != null) {
            transfer.sourceEnded(problem);
        }
    }

    // This consumer uses no link credit.

    @Override
    public void wantsCredit() {}

    @Override
    public void creditReturned(int count) {}

    @Override
    public void creditRequired(boolean required) {}
}
