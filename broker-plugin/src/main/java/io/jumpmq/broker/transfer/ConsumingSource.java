package io.jumpmq.broker.transfer;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a {@link Transfer} by consuming from a queue, until the transfer stops or the queue cancels the consumer.
 * Apart from the messages that the transfer has in flight, it holds at most {@link QueuePort#WINDOW_BYTES}, whatever
 * its prefetch limit is. It is {@linkplain #open opened} first, and receives messages once the transfer starts.
 */
public final class ConsumingSource implements Transfer.Source, Subscriber {
    private static final long RETRY_MILLIS = 100;

    private final Loop loop;
    private final QueueRecord queue;
    private final QueuePort port;
    private final Subscription terms;

    /** The transfer that receives the deliveries; null before the start and after the stop. */
    private @Nullable Transfer transfer;

    /** The consumer's number; 0 while there is none. */
    private long consumer;

    private boolean isCounting;

    // What open() has asked for.
    private long giveUpMillis;
    private Runnable onOpened = () -> {};
    private Consumer<AmqpException> onLost = problem -> {};
    private Timer retry = Timer.NONE;

    /**
     * The memory size of the deliveries received since this consumer last returned byte credit to the queue. The queue
     * counts them against {@link QueuePort#WINDOW_BYTES}.
     */
    private int receivedBytes;

    /** @param terms must ask for credit, so that nothing is delivered before the transfer starts */
    public ConsumingSource(Loop loop, QueueRecord queue, Subscription terms) {
        this.loop = loop;
        this.queue = queue;
        this.port = queue.port();
        this.terms = terms;
    }

    /**
     * Subscribes to the queue.
     *
     * @param waitMillis how long to keep trying while another consumer excludes this one
     * @param lost receives the failure if the subscription is refused, or ends before the transfer starts
     */
    public void open(long waitMillis, Runnable opened, Consumer<AmqpException> lost) {
        giveUpMillis = loop.nowMillis() + waitMillis;
        onOpened = opened;
        onLost = lost;
        subscribe();
    }

    private void subscribe() {
        consumer = port.subscribe(loop, terms, this);
    }

    /** Ends the subscription, unless the transfer has done that. */
    public void close() {
        if (consumer != 0) {
            stop(List.of(), () -> {});
        }
        retry.cancel();
    }

    /**
     * Runs an action later if the queue has no ready message, and the running transfer holds none. Does nothing while an
     * earlier call waits for the queue.
     */
    public void ifEmpty(Runnable action) {
        if (!isCounting) {
            isCounting = true;
            port.stat(loop, reply -> {
                isCounting = false;
                if (transfer != null
                        && transfer.held() == 0
                        && reply instanceof QueueReply.Answered<QueueStat> stat
                        && stat.value().ready() == 0) {
                    action.run();
                }
            });
        }
    }

    @Override
    public void start(Transfer started) {
        transfer = started;
        port.requireCredit(loop, consumer, false);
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
        port.settle(loop, Settlement.ACK, delivery);
    }

    @Override
    public void stop(List<Delivery> kept, Runnable stopped) {
        transfer = null;
        port.close(loop, List.of(consumer), kept, ConsumerExit.INTERRUPTED, requeued -> stopped.run());
        consumer = 0;
    }

    @Override
    public void subscribed(ConsumeOutcome outcome) {
        if (consumer == 0) {
            return;
        }
        switch (outcome) {
            case ACCEPTED -> onOpened.run();
            case EXCLUSIVE_USE -> excluded();
            case QUEUE_DELETED -> cancelled(Cancellation.QUEUE_DELETED);
            case QUEUE_UNREACHABLE -> cancelled(Cancellation.QUEUE_UNREACHABLE);
        }
    }

    private void excluded() {
        consumer = 0;
        if (loop.nowMillis() < giveUpMillis) {
            retry = loop.schedule(this::subscribe, RETRY_MILLIS);
        } else {
            onLost.accept(new AmqpException(ReplyCode.ACCESS_REFUSED, queue + " is in exclusive use"));
        }
    }

    @Override
    public void delivered(Delivery delivery) {
        if (transfer != null) {
            receivedBytes += delivery.message().footprint();
            transfer.offer(delivery);
        } else {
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
        } else if (consumer != 0) {
            onLost.accept(problem);
        }
    }

    // This consumer gives no link credit.

    @Override
    public void wantsCredit() {}

    @Override
    public void creditReturned(int count) {}

    @Override
    public void creditRequired(boolean required) {}
}
