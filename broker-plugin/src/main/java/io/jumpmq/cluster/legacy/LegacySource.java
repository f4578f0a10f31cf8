package io.jumpmq.cluster.legacy;

import io.jumpmq.broker.catalog.replica.QueueMove.Step;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.stats.QueueFigures;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Empties the source of a {@link LegacyMove} as its only consumer: publishes each message to the target, and acknowledges it after the
 * confirm. A lost confirm makes a duplicate. On the queue's loop.
 */
final class LegacySource implements Subscriber {
    private static final Subscription TERMS = new Subscription("move", false, false, 1_024, false, Integer.MAX_VALUE);
    private static final long RETRY_MILLIS = 500;

    /** With no more than this left, publishers can wait for the rest. */
    private static final int REST_MESSAGES = 2_000;

    private static final int REST_BYTES = 1 << 20;

    /** Publishers wait no longer for a node that is behind, and then publish for at least as long. */
    private static final long LAST_STEP_MILLIS = 2_000;

    private final Loop loop;
    private final QueueLeader source;
    private final QueuePort target;

    /** Deliveries that are to be published, by position. After a failure they wait until none is in flight. */
    private final TreeMap<Long, Delivery> waiting = new TreeMap<>();

    private long consumer;
    private int inFlight;
    private boolean isServed;
    private boolean hasFailed;
    private boolean hasResumed;
    private boolean isClosed;

    LegacySource(Loop loop, QueueLeader source, QueuePort target) {
        this.loop = loop;
        this.source = source;
        this.target = target;
        loop.submit(LegacySource::subscribe, this);
    }

    private void subscribe() {
        if (!isClosed) {
            source.dismissConsumers();
            consumer = source.subscribe(loop, TERMS, this);
        }
    }

    @Override
    public void subscribed(ConsumeOutcome outcome) {
        isServed = outcome == ConsumeOutcome.ACCEPTED;
        if (!isServed) {
            loop.schedule(this::subscribe, RETRY_MILLIS);
        }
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
        target.publish(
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
        if (hasFailed && inFlight == 0) {
            retry(outcome == PublishOutcome.ACCEPTED);
        }
    }

    /** After a failure, one message must arrive before the others follow. */
    private void retry(boolean hasArrived) {
        if (hasArrived) {
            hasFailed = false;
            waiting.values().forEach(this::send);
            waiting.clear();
        } else {
            loop.schedule(
                    () -> {
                        if (!waiting.isEmpty()) {
                            send(waiting.pollFirstEntry().getValue());
                        }
                    },
                    RETRY_MILLIS);
        }
    }

    /** The step that the move is ready for, if any. */
    @Nullable Step nextStep(boolean isLastStep, boolean haveAllLeft, long ageMillis) {
        if (isClosed) {
            return isLastStep ? Step.END : Step.HOLD;
        } else if (!isServed) {
            return null; // Its figures count only once it has started.
        }
        QueueFigures rest = source.figures();
        if (!isLastStep) {
            boolean isEndNear = rest.ready() <= REST_MESSAGES && rest.readyBytes() <= REST_BYTES && rest.dead() == 0;
            return isEndNear && !hasFailed && (!hasResumed || ageMillis > LAST_STEP_MILLIS) ? Step.HOLD : null;
        } else if (haveAllLeft && rest.ready() == 0 && rest.unacknowledged() == 0 && rest.dead() == 0) {
            isClosed = true;
            source.resign(); // A node that connects late must not get a confirm from a source that is about to be
            // deleted.
            return Step.END;
        }
        hasResumed |= ageMillis > LAST_STEP_MILLIS;
        return ageMillis > LAST_STEP_MILLIS ? Step.RESUME : null;
    }

    /** The move is over, or was given up: then the source keeps what the target has not confirmed. */
    void stop() {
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
        // It needs no credit.
    }

    @Override
    public void creditReturned(int count) {
        // As above.
    }

    @Override
    public void creditRequired(boolean required) {
        // As above.
    }
}
