package io.jumpmq.broker.transfer;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.value.AmqpException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a {@link Transfer} by fetching a queue's messages as {@code basic.get} does, one whenever the transfer can
 * send another. It is not a consumer, so it works beside exclusive consumers, is assigned no buckets of an elastic
 * queue, and does not trigger auto-delete. It ends when it can fetch no message.
 */
public final class FetchingSource implements Transfer.Source {
    private final Loop loop;
    private final QueueRecord queue;
    private final QueuePort port;
    private final Receiver<QueueReply<Fetched>> replies = this::fetched;

    /** The transfer that receives the messages; null before the start and after the stop. */
    private @Nullable Transfer transfer;

    private boolean isFetching;

    /**
     * Whether the transfer held no message at the last fetch. Only then does an empty answer mean an empty queue,
     * because an elastic queue withholds the messages of a key that has one in flight.
     */
    private boolean wasIdle;

    private boolean isRequestedAgain;
    private int withheld;

    private Runnable onStopped = () -> {};

    /** @param port the queue's current port, or one of its leaders if the source must end with that leader */
    public FetchingSource(Loop loop, QueueRecord queue, QueuePort port) {
        this.loop = loop;
        this.queue = queue;
        this.port = port;
    }

    @Override
    public void start(Transfer started) {
        transfer = started;
    }

    @Override
    public void request() {
        isRequestedAgain = isFetching;
        if (!isFetching) {
            isFetching = true;
            wasIdle = Objects.requireNonNull(transfer).held() == 0;
            port.getForMove(loop, replies);
        }
    }

    private void fetched(QueueReply<Fetched> reply) {
        isFetching = false;
        Delivery delivery = reply instanceof QueueReply.Answered<Fetched> answered
                ? answered.value().delivery()
                : null;
        if (transfer == null) {
            stop(delivery == null ? List.of() : List.of(delivery), onStopped);
        } else if (delivery != null) {
            transfer.offer(delivery);
        } else if (wasIdle || !(reply instanceof QueueReply.Answered<Fetched>)) {
            if (reply instanceof QueueReply.Answered<Fetched> answered) {
                withheld = answered.value().left();
            }
            transfer.sourceEnded(problem(reply));
        } else if (isRequestedAgain) {
            request();
        }
    }

    /** Positive if the source has ended although the queue has this many ready messages, such as those of parked keys. */
    public int withheld() {
        return withheld;
    }

    private @Nullable AmqpException problem(QueueReply<Fetched> reply) {
        try {
            reply.orThrow(queue).requireMemory(queue);
            return null;
        } catch (AmqpException e) {
            return e;
        }
    }

    @Override
    public void acknowledge(Delivery delivery) {
        port.settle(loop, Settlement.ACK, delivery);
    }

    @Override
    public void stop(List<Delivery> kept, Runnable stopped) {
        transfer = null;
        onStopped = stopped;
        if (!kept.isEmpty()) {
            port.settle(loop, Settlement.RELEASE, kept);
        }
        if (!isFetching) {
            port.stat(loop, stat -> stopped.run());
        }
    }
}
