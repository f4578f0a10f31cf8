package io.jumpmq.broker.fence;

import io.jumpmq.broker.fence.Route.Target;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * Keeps the messages of one publisher to one exchange in order, and routes a message again if its route was outdated.
 *
 * <p>A message is sent at once, with a {@link RouteVersion}. Its queue refuses it as {@link PublishOutcome#STALE} if
 * the route is outdated. The fence then holds the message, and waits until the local copy of the catalog is up to date
 * (a <i>catch-up</i>). New messages are held too while they could overtake an earlier one of their key. They could
 * after a refusal, and also when a catalog change gives a message in flight another route, because that message may
 * still be refused.
 *
 * <p>A route is <i>current</i> if the local catalog was up to date when the message arrived. On a node that is always
 * assumed; on a router it is known only after a catch-up. A queue refuses a current route only if an ordered ring has
 * changed since. An unroutable message reaches no node that could check its route, so the fence holds it until the
 * route is current.
 */
public final class RouteFence {
    private enum State {
        /** New messages are sent, as long as the routes have not changed. */
        OPEN,
        /**
         * The routes have changed, and it has not yet been checked whether a message in flight would now be routed
         * differently.
         */
        CHANGED,
        /** Nothing is sent until all messages in flight are answered. */
        FLUSHING,
        /**
         * A queue has refused a route. Nothing is sent until all messages in flight are answered and the local catalog
         * has caught up. Then the refused messages are sent again.
         */
        REFUSED
    }

    private final Loop loop;
    private final RouteSource catalog;
    private final Function<Message, Route> router;
    private final LongConsumer heldBytes;
    private final UnackedDeliveries<Forward> unanswered = new UnackedDeliveries<>();

    /** The unanswered messages that are not in flight. */
    private List<Forward> held = new ArrayList<>();

    private State state = State.OPEN;

    /**
     * The latest catalog version that is known to give all messages in flight the same routes by which they were sent.
     */
    private long version = RouteSource.CHANGING;

    private long round;
    private RouteVersion lastSent = RouteVersion.NONE;
    private boolean isCatchingUp;
    private boolean awaitsChange;

    /**
     * The messages below this sequence number arrived before the last completed catch-up began, so their routes are
     * current.
     */
    private long caughtUpBelow;

    /** Whether a queue has refused a route, and no catch-up that began after that refusal has finished yet. */
    private boolean isOutdated;

    /**
     * Creates a fence.
     *
     * @param router finds a message's route by the current catalog
     * @param heldBytes receives each change of the footprint of the held messages
     */
    public RouteFence(Loop loop, RouteSource catalog, Function<Message, Route> router, LongConsumer heldBytes) {
        this.loop = loop;
        this.catalog = catalog;
        this.router = router;
        this.heldBytes = heldBytes;
        this.round = nextRound();
    }

    /** Only a router needs its publishes refused as a series. On a node, each queue's epoch has that effect. */
    private long nextRound() {
        return catalog.mayLag() ? catalog.nextRound() : RouteVersion.NO_ROUND;
    }

    /** Whether all its messages are answered. */
    public boolean isIdle() {
        return unanswered.size() == 0;
    }

    /**
     * Sends a message, and later reports its outcome to its {@link Publication}. The outcome is never {@link
     * PublishOutcome#STALE}, because such a message is routed again.
     */
    public void send(Publication publication, Route route) {
        version = isIdle() ? route.version() : version;
        Forward forward = new Forward(this, unanswered.nextTag(), publication);
        unanswered.add(forward);
        long index = catalog.index();
        if (state != State.OPEN) {
            hold(forward);
        } else if (route.version() != version || catalog.version() != version) {
            hold(forward);
            state = State.CHANGED;
            advance();
        } else {
            dispatch(forward, route.targets(), index);
        }
    }

    private void dispatch(Forward forward, Target[] targets, long index) {
        boolean isCurrent = !catalog.mayLag() || forward.number < caughtUpBelow;
        if (!isCurrent && targets.length == 0) {
            hold(forward);
            catchUp();
        } else if (targets.length == 0) {
            finish(forward);
        } else {
            forward.sendTo(targets, isCurrent ? RouteVersion.CURRENT : index, loop);
        }
    }

    /** The version for a message that is sent to a target now. Most messages share it with the one before. */
    RouteVersion versionOf(Target target, long routedAt) {
        if (lastSent.epoch() != target.epoch() || lastSent.routedAt() != routedAt || lastSent.round() != round) {
            lastSent = new RouteVersion(target.epoch(), routedAt, round);
        }
        return lastSent;
    }

    /** Called when all queues of a message have given their final answer. */
    void answered(Forward forward) {
        unanswered.take(forward.number);
        if (state != State.OPEN) {
            advance();
        }
        forward.finish();
    }

    /** Called when a queue has refused a message because of its outdated route. */
    void refusalArrived() {
        if (state != State.REFUSED) {
            state = State.REFUSED;
            round = nextRound();
            isOutdated = true;
            unanswered.forEach((number, forward) -> forward.markStale());
            catchUp();
        }
    }

    /** Called when all queues of a message have answered, and some have refused its route. */
    void refused(Forward forward) {
        hold(forward);
        advance();
    }

    /** Sends the held messages that may go now. */
    private void advance() {
        boolean isFlushed = unanswered.size() == held.size();
        if (!isFlushed && (state == State.FLUSHING || state == State.REFUSED)) {
            return;
        } else if (isOutdated && !held.isEmpty()) {
            catchUp();
            return;
        }
        long index = catalog.index();
        long now = catalog.version();
        if (now == RouteSource.CHANGING) {
            advanceLater();
        } else if (!isFlushed && now != version && isAnyMisrouted()) {
            state = State.FLUSHING;
        } else {
            release(now, index);
        }
    }

    private void advanceLater() {
        if (!awaitsChange) {
            awaitsChange = true;
            catalog.afterChange(loop, () -> {
                awaitsChange = false;
                advance();
            });
        }
    }

    private boolean isAnyMisrouted() {
        boolean[] isFound = {false};
        unanswered.forEach((number, forward) -> isFound[0] = isFound[0] || forward.isMisrouted(router));
        return isFound[0];
    }

    private void release(long newVersion, long index) {
        held.sort(Comparator.comparingLong(forward -> forward.number));
        List<Route> routes = held.stream().map(Forward::message).map(router).toList();
        if (catalog.version() != newVersion) {
            advanceLater();
            return;
        }
        state = State.OPEN;
        version = newVersion;
        isOutdated = false;
        List<Forward> released = takeHeld();
        for (int i = 0; i < released.size(); i++) {
            dispatch(released.get(i), released.get(i).remaining(routes.get(i)), index);
        }
    }

    private void hold(Forward forward) {
        held.add(forward);
        heldBytes.accept(forward.message().footprint());
    }

    private List<Forward> takeHeld() {
        List<Forward> taken = held;
        held = new ArrayList<>();
        taken.forEach(forward -> heldBytes.accept(-forward.message().footprint()));
        return taken;
    }

    private void catchUp() {
        if (!isCatchingUp) {
            isCatchingUp = true;
            long covered = unanswered.nextTag();
            boolean followsRefusal = isOutdated;
            catalog.catchUp(loop, version, isDone -> caughtUp(covered, followsRefusal, isDone));
        }
    }

    private void caughtUp(long covered, boolean followsRefusal, boolean isDone) {
        isCatchingUp = false;
        if (isDone) {
            caughtUpBelow = covered;
            isOutdated &= !followsRefusal;
        } else {
            for (Forward failed : takeHeld()) {
                failed.note(PublishOutcome.UNREACHABLE);
                finish(failed);
            }
        }
        advance();
    }

    /** Answers the publisher in a separate call, since the publisher may react by publishing again. */
    private void finish(Forward forward) {
        unanswered.take(forward.number);
        loop.send(loop, Forward::finish, forward);
    }
}
