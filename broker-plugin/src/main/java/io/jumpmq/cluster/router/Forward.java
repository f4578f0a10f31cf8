package io.jumpmq.cluster.router;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/** One message on a router, until each of its queues has given a final answer. It may take several attempts. */
final class Forward implements Publication.Settlement {
    private static final QueuePort[] NO_QUEUES = {};

    private final RouteFence fence;
    private final Publication publication;
    private final Function<Message, QueuePort[]> route;

    /** Its place in the order of the fence's messages. */
    final long number;

    /** The queues that have given their final answer in an earlier attempt, and must not get the message again. */
    private List<QueuePort> answered = List.of();

    /** Those of the current attempt. The publisher shares the array. */
    private QueuePort[] targets = NO_QUEUES;

    private List<QueuePort> refusing = List.of();
    private int open;
    private boolean isInSomeQueue;
    private PublishOutcome worst = PublishOutcome.UNROUTABLE;

    Forward(RouteFence fence, long number, Publication publication, Function<Message, QueuePort[]> route) {
        this.fence = fence;
        this.number = number;
        this.publication = publication;
        this.route = route;
    }

    int footprint() {
        return publication.footprint();
    }

    /** Its queues by the current catalog, without those that have answered. */
    QueuePort[] remainingRoute() {
        QueuePort[] queues = route.apply(publication.message());
        return answered.isEmpty()
                ? queues
                : Arrays.stream(queues)
                        .filter(queue -> !answered.contains(queue))
                        .toArray(QueuePort[]::new);
    }

    /** Whether it is in flight to other queues than the current catalog gives. */
    boolean isMisrouted() {
        return open > 0 && !Arrays.equals(targets, remainingRoute());
    }

    void sendTo(QueuePort[] queues, Loop loop) {
        targets = queues;
        open = queues.length;
        for (int i = 0; i < queues.length; i++) {
            queues[i].publish(
                    loop, new Publication(publication.message(), i, publication.unconfirmed(), 1, loop, this));
        }
    }

    @Override
    public void settled(Publication attempt, PublishOutcome outcome) {
        if (outcome == PublishOutcome.STALE) {
            refusing = refusing.isEmpty() ? new ArrayList<>() : refusing;
            refusing.add(targets[(int) attempt.sequenceNumber()]);
        } else {
            note(outcome);
        }
        if (--open > 0) {
            return;
        } else if (refusing.isEmpty()) {
            fence.answered(this);
            return;
        }
        answered = new ArrayList<>(answered);
        Arrays.stream(targets).filter(queue -> !refusing.contains(queue)).forEach(answered::add);
        refusing = List.of();
        if (worst == PublishOutcome.DELETED) { // The next route replaces the deleted queue.
            worst = isInSomeQueue ? PublishOutcome.ACCEPTED : PublishOutcome.UNROUTABLE;
        }
        fence.refused(this);
    }

    void note(PublishOutcome outcome) {
        isInSomeQueue |= outcome == PublishOutcome.ACCEPTED;
        worst = outcome.compareTo(worst) > 0 ? outcome : worst;
    }

    /** Answers the publisher. A message that has lost all its queues is not confirmed. */
    void finish() {
        boolean hasLostItsQueues = worst == PublishOutcome.UNROUTABLE && targets.length > 0;
        publication.settle(hasLostItsQueues ? PublishOutcome.DELETED : worst, isInSomeQueue);
    }
}
