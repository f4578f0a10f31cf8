package io.jumpmq.broker.fence;

import io.jumpmq.broker.fence.Route.Target;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.RouteVersion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * One published message in a {@link RouteFence}, until each of its queues has given a final answer. It may be routed
 * and sent several times.
 */
final class Forward implements Publication.Settlement {
    private static final Publication[] NO_COPIES = {};

    private final RouteFence fence;
    private final Publication publication;

    /** The message's sequence number in its fence. */
    final long number;

    /** The targets that have given their final answer in an earlier attempt, and must not get the message again. */
    private List<Target> answered = List.of();

    // The target queues of the current attempt, and the publication that was sent to each. A first attempt with one
    // target sends the publisher's own publication, and has no copies.
    private Target[] targets = Route.NO_TARGETS;
    private Publication[] copies = NO_COPIES;

    /** The current targets that have refused the message's route or are deleted. The next route replaces them. */
    private List<Target> lacking = List.of();

    private boolean isRefused;
    private int open;
    private boolean isInSomeQueue;
    private PublishOutcome worst = PublishOutcome.UNROUTABLE;

    Forward(RouteFence fence, long number, Publication publication) {
        this.fence = fence;
        this.number = number;
        this.publication = publication;
    }

    Message message() {
        return publication.message();
    }

    /** The targets of a route that still need the message. */
    Target[] remaining(Route route) {
        return answered.isEmpty()
                ? route.targets()
                : Arrays.stream(route.targets())
                        .filter(target -> answered.stream().noneMatch(earlier -> earlier.covers(target)))
                        .toArray(Target[]::new);
    }

    /**
     * Whether the message is in flight by an outdated route: the current catalog would choose other queues, or an
     * ordered ring has moved keys to or from one of its queues since it was sent.
     */
    boolean isMisrouted(Function<Message, Route> router) {
        return open > 0 && !Arrays.equals(targets, remaining(router.apply(message())));
    }

    /**
     * Sends the message to these targets, of which there is at least one.
     *
     * @param routedAt see {@link RouteVersion#routedAt}
     */
    void sendTo(Target[] newTargets, long routedAt, Loop loop) {
        boolean isFirstAttempt = targets.length == 0;
        targets = newTargets;
        open = targets.length;
        if (isFirstAttempt && open == 1) {
            publication.divertTo(this);
            targets[0].queue().publish(loop, publication.routedBy(fence.versionOf(targets[0], routedAt)));
            return;
        }
        copies = new Publication[open];
        for (int i = 0; i < copies.length; i++) {
            copies[i] = new Publication(message(), i, publication.unconfirmed(), publication.source(), 1, loop, this);
            copies[i].routedBy(fence.versionOf(targets[i], routedAt));
            if (publication.isResent()) {
                copies[i].markResent();
            }
            targets[i].queue().publish(loop, copies[i]);
        }
    }

    /**
     * Marks the publications in flight so that a queue refuses them if they are resent, because an earlier message of this
     * fence was refused. See {@link RouteVersion#STALE}.
     */
    void markStale() {
        for (Publication attempt : copies.length == 0 ? new Publication[] {publication} : copies) {
            RouteVersion stamp = attempt.route();
            if (stamp.round() != RouteVersion.NO_ROUND) {
                attempt.routedBy(stamp.asStale());
            }
        }
    }

    @Override
    public void settled(Publication attempt, PublishOutcome outcome) {
        if (outcome == PublishOutcome.STALE || outcome == PublishOutcome.DELETED) {
            lacking = lacking.isEmpty() ? new ArrayList<>() : lacking;
            lacking.add(targets[copies.length == 0 ? 0 : (int) attempt.sequenceNumber()]);
            if (attempt.isResent()) {
                publication.markResent();
            }
        }
        if (outcome == PublishOutcome.STALE) {
            isRefused = true;
            fence.refusalArrived();
        } else {
            note(outcome);
        }
        if (--open > 0) {
            return;
        } else if (!isRefused) {
            fence.answered(this);
            return;
        }
        answered = new ArrayList<>(answered);
        Arrays.stream(targets).filter(target -> !lacking.contains(target)).forEach(answered::add);
        lacking = List.of();
        isRefused = false;
        if (worst == PublishOutcome.DELETED) {
            worst = isInSomeQueue ? PublishOutcome.ACCEPTED : PublishOutcome.UNROUTABLE;
        }
        fence.refused(this);
    }

    void note(PublishOutcome outcome) {
        isInSomeQueue |= outcome == PublishOutcome.ACCEPTED;
        worst = outcome.compareTo(worst) > 0 ? outcome : worst;
    }

    /**
     * Answers the publisher. A message that once had queues, but became unroutable when it was routed again, is not
     * confirmed.
     */
    void finish() {
        boolean hasLostItsQueues =
                worst == PublishOutcome.UNROUTABLE && (targets.length > 0 || publication.hasQueues());
        publication.settle(hasLostItsQueues ? PublishOutcome.DELETED : worst, isInSomeQueue);
    }
}
