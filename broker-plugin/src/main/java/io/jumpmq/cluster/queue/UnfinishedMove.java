package io.jumpmq.cluster.queue;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueMove.Step;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.cluster.failover.FailoverQueue;
import java.util.List;
import java.util.TreeMap;

/**
 * Finishes a {@link QueueMove} that a release before 0.2.0 began. It runs on the node that has the rest of the
 * messages, as their only consumer: it publishes each one to the queue's new leader, and acknowledges it after the
 * confirm. A lost confirm causes a duplicate. It runs on the queue's loop.
 */
final class UnfinishedMove implements Subscriber {
    private static final Subscription TERMS = new Subscription("move", false, false, 1_024, false, Integer.MAX_VALUE);
    private static final long TICK_MILLIS = 100;

    private final QueueContext node;
    private final Loop loop;
    private final FailoverQueue target;
    private final long sourceId;
    private final QueueLeader source;

    /**
     * The deliveries to publish after a publish has failed, by position. They wait until no other publish is in flight.
     */
    private final TreeMap<Long, Delivery> waiting = new TreeMap<>();

    private long consumer;
    private int inFlight;
    private boolean isServed;
    private boolean hasFailed;
    private boolean isProposing;
    private boolean isClosed;

    UnfinishedMove(QueueContext node, FailoverQueue target, long sourceId, QueueLeader source) {
        this.node = node;
        this.loop = node.queues().loopOf(target.record());
        this.target = target;
        this.sourceId = sourceId;
        this.source = source;
    }

    /** Subscribes to the source and starts to forward its messages. Any thread may call it. */
    void start() {
        loop.submit(
                terms -> {
                    consumer = source.subscribe(loop, terms, this);
                    tick();
                },
                TERMS);
    }

    private void tick() {
        QueueRecord queue = target.record();
        QueueMove move = queue.move();
        if (queue.isDeleted() || move == null || move.from().id() != sourceId) {
            stop();
            return;
        }
        if (hasFailed && inFlight == 0 && !waiting.isEmpty()) {
            // After a failure, send the oldest message alone, so that no later one overtakes it.
            send(waiting.pollFirstEntry().getValue());
        }
        if (!isClosed && move.isLastStep() && isEmpty()) {
            isClosed = true;
            // The source is about to be deleted, so it must not accept and confirm publishes from a node with an
            // outdated catalog.
            source.resign();
        }
        if (!isProposing && (isClosed || !move.isLastStep())) {
            isProposing = true;
            Step step = move.isLastStep() ? Step.END : Step.HOLD;
            node.commands().stepMove(loop, queue, step, outcome -> isProposing = false);
        }
        loop.schedule(this::tick, TICK_MILLIS);
    }

    /** Whether the source has no messages left. Its statistics are valid only once it has accepted the subscription. */
    private boolean isEmpty() {
        QueueFigures rest = source.figures();
        return isServed && rest.ready() == 0 && rest.unacknowledged() == 0 && rest.dead() == 0;
    }

    @Override
    public void subscribed(ConsumeOutcome outcome) {
        isServed = outcome == ConsumeOutcome.ACCEPTED;
    }

    @Override
    public void delivered(Delivery delivery) {
        if (isClosed) {
            source.settle(loop, Settlement.RELEASE, delivery);
        } else if (hasFailed) {
            waiting.put(delivery.position(), delivery);
        } else {
            send(delivery);
        }
    }

    private void send(Delivery delivery) {
        inFlight++;
        target.publishMoved(
                loop, new Publication(delivery.message(), 0, 1, loop, (sent, outcome) -> answered(delivery, outcome)));
    }

    private void answered(Delivery delivery, PublishOutcome outcome) {
        inFlight--;
        if (isClosed) {
            source.settle(loop, Settlement.RELEASE, delivery);
        } else if (outcome == PublishOutcome.ACCEPTED) {
            source.settle(loop, Settlement.ACK, delivery);
            source.written(loop, consumer, delivery.message().footprint());
        } else {
            hasFailed = true;
            waiting.put(delivery.position(), delivery);
        }
        if (hasFailed && inFlight == 0 && outcome == PublishOutcome.ACCEPTED) {
            hasFailed = false;
            waiting.values().forEach(this::send);
            waiting.clear();
        }
    }

    /** Stops forwarding. If the move was abandoned, the source keeps the messages that the target has not confirmed. */
    private void stop() {
        isClosed = true;
        source.close(loop, List.of(consumer), List.of(), ConsumerExit.INTERRUPTED, closed -> {});
        source.settle(loop, Settlement.RELEASE, List.copyOf(waiting.values()));
        waiting.clear();
    }

    @Override
    public void cancelled(Cancellation why) {
        isServed = false;
    }

    @Override
    public void wantsCredit() {
        // This consumer needs no credit.
    }

    @Override
    public void creditReturned(int count) {
        // This consumer needs no credit.
    }

    @Override
    public void creditRequired(boolean required) {
        // This consumer needs no credit.
    }
}
