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
 * Keeps the messages of one publisher to one exchange in order, and routes those again whose route was outdated.
 *
 * <p>A message is sent at once, with a {@link RouteVersion}. Its queue refuses it as {@link PublishOutcome#STALE} if the
 * route is outdated. The fence then holds it, and <i>catches up</i> with the catalog. New messages are held too while
 * they could overtake an earlier one of their key: after a refusal, and when a change gives a message in flight another
 * route, since its refusal may be on the way.
 *
 * <p>A route is <i>current</i> if it is no older than its message: always on a node, and on a router after a catch-up.
 * Only an ordered ring refuses a current route. A message whose route no node would check waits until it is current.
 */
public final class RouteFence {
    private static final long POLL_MILLIS = 1;

    private enum State {
        /** New messages are sent, as long as the routes have not changed. */
        OPEN,
        /** The routes have changed, and the messages in flight have yet to be compared with them. */
        CHANGED,
        /** Nothing is sent until all messages in flight are answered. */
        FLUSHING,
        /** As {@link #FLUSHING}; then the refused ones are sent, once the catalog has caught up. */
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
     * The latest catalog version that is known to route the messages in flight to the queues that they were sent to.
     */
    private long version = RouteSource.CHANGING;

    private long round;
    private boolean isCatchingUp;
    private boolean isPolling;

    /** The messages below this number arrived before the last catch-up began. */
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
        this.round = catalog.nextRound();
    }

    /** Whether all its messages are answered. */
    public boolean isIdle() {
        return unanswered.size() == 0;
    }

    /** Sends a message, and settles its publication later; never with {@link PublishOutcome#STALE}. */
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
            RouteVersion stamp =
                    new RouteVersion(RouteVersion.CURRENT, isCurrent ? RouteVersion.CURRENT : index, round);
            forward.sendTo(targets, stamp, loop);
        }
    }

    /** All queues have given their final answer. */
    void answered(Forward forward) {
        unanswered.take(forward.number);
        if (state != State.OPEN) {
            advance();
        }
        forward.finish();
    }

    /** One queue has refused a message. */
    void refusalArrived() {
        if (state != State.REFUSED) {
            state = State.REFUSED;
            round = catalog.nextRound();
            isOutdated = true;
            unanswered.forEach((number, forward) -> forward.markStale());
            catchUp();
        }
    }

    /** All queues have answered, and some have refused the message. */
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
        if (!isPolling) {
            isPolling = true;
            loop.schedule(
                    () -> {
                        isPolling = false;
                        advance();
                    },
                    POLL_MILLIS);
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
