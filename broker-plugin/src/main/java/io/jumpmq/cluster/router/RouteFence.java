package io.jumpmq.cluster.router;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import io.jumpmq.cluster.queue.RouteVersion;
import io.jumpmq.cluster.router.CatalogFollower.Progress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/**
 * Gives each publish of a router a route that is no older than the publish, and keeps each key in order. Belongs to one loop.
 *
 * <p>A message is sent at once by the router's catalog, and its queue's node refuses it as {@link PublishOutcome#STALE} if
 * the route is outdated. A refused message is held, and so is one without a queue, which no node would check. The router
 * then <i>catches up</i>: it fetches the catalog from a node. That makes the route of every message received before
 * <i>current</i>, so no message is refused twice, however fast bindings change.
 *
 * <p>New messages are held too while they could overtake an earlier one of their key: after a refusal, and when a change
 * gives a message in flight another route, since its refusal may be on the way.
 */
final class RouteFence implements RouteVersion {
    /** Publishers wait while more than this is unanswered. */
    private static final long MAX_BYTES = 16 << 20;

    private static final long POLL_MILLIS = 1;

    /** The router's catalog. */
    interface Source {
        /** Any thread. */
        Progress progress();

        /** Fetches what a node has applied by now. The loop receives false if the router is cut off. */
        void catchUp(Loop from, Receiver<Boolean> done);
    }

    private enum State {
        /** New messages are sent, as long as the routes have not changed. */
        OPEN,
        /** The routes have changed, and those in flight have yet to be compared. */
        CHANGED,
        /** Nothing is sent until all in flight are answered. */
        DRAINING,
        /** As {@link #DRAINING}; then the refused ones are sent, once their routes are current. */
        REFUSED
    }

    private final Loop loop;
    private final Source catalog;
    private final UnackedDeliveries<Forward> unanswered = new UnackedDeliveries<>();

    /** The unanswered messages that are not in flight. */
    private List<Forward> held = new ArrayList<>();

    private State state = State.OPEN;
    private long routeChanges;
    private long routedAt;
    private long round;
    private long bytes;
    private volatile boolean isFull;
    private boolean isCatchingUp;
    private boolean isPolling;

    /** The messages below this number have a current route. */
    private long currentBelow;

    /** The messages below this number may have been refused. */
    private long refusedBelow;

    RouteFence(Loop loop, Source catalog) {
        this.loop = loop;
        this.catalog = catalog;
    }

    /**
     * Sends a message, and settles its publication later; never with {@link PublishOutcome#STALE}.
     *
     * @param queues may be none
     * @param route finds a message's queues by the current catalog
     */
    void send(Publication publication, QueuePort[] queues, Function<Message, QueuePort[]> route) {
        Forward forward = new Forward(this, unanswered.nextTag(), publication, route);
        unanswered.add(forward);
        count(forward.footprint());
        Progress progress =
                catalog.progress(); // After the routing: if nothing has changed by now, it used this catalog.
        if (state != State.OPEN) {
            held.add(forward);
        } else if (progress.routeChanges() != routeChanges) {
            held.add(forward);
            state = State.CHANGED;
            advance();
        } else if (queues.length == 0) {
            held.add(forward);
            catchUp();
        } else {
            routedAt = progress.index();
            forward.sendTo(queues, loop);
        }
    }

    /** All queues have given their final answer. */
    void answered(Forward forward) {
        finish(forward);
        if (state != State.OPEN) {
            advance();
        }
    }

    /** All queues have answered, and some have refused the message. */
    void refused(Forward forward) {
        held.add(forward);
        if (state != State.REFUSED) {
            state = State.REFUSED;
            routedAt = STALE;
            refusedBelow = unanswered.nextTag();
            catchUp();
        }
        advance();
    }

    /** Sends the held messages that may go now. */
    private void advance() {
        boolean isDrained = unanswered.size() == held.size();
        if (!isDrained && (state == State.DRAINING || state == State.REFUSED)) {
            return;
        } else if (state == State.REFUSED && currentBelow < refusedBelow) {
            catchUp();
            return;
        }
        Progress before = catalog.progress();
        if (before.isChangingRoutes()) {
            advanceLater();
        } else if (!isDrained && before.routeChanges() != routeChanges && isAnyMisrouted()) {
            state = State.DRAINING;
        } else {
            held.sort(Comparator.comparingLong(forward -> forward.number));
            List<QueuePort[]> routes =
                    held.stream().map(Forward::remainingRoute).toList();
            if (catalog.progress().routeChanges() == before.routeChanges()) {
                release(routes, before);
            } else {
                advanceLater();
            }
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
        unanswered.forEach((number, forward) -> isFound[0] = isFound[0] || forward.isMisrouted());
        return isFound[0];
    }

    /** After a refusal, the messages with a current route go first and alone, because a lane has one version at a time. */
    private void release(List<QueuePort[]> routes, Progress by) {
        boolean isResend = state == State.REFUSED;
        state = isResend ? State.DRAINING : State.OPEN;
        round += isResend ? 1 : 0;
        routedAt = isResend ? CURRENT : by.index();
        routeChanges = by.routeChanges();
        List<Forward> released = held;
        List<Forward> unroutable = new ArrayList<>();
        held = new ArrayList<>();
        for (int i = 0; i < released.size(); i++) {
            Forward forward = released.get(i);
            QueuePort[] queues = routes.get(i);
            if (forward.number >= currentBelow && (isResend || queues.length == 0)) {
                held.add(forward);
            } else if (queues.length == 0) {
                unroutable.add(forward);
            } else {
                forward.sendTo(queues, loop);
            }
        }
        boolean needsCatchUp = !isResend && !held.isEmpty();
        unroutable.forEach(this::finish);
        if (needsCatchUp) {
            catchUp();
        } else if (isResend) {
            advance();
        }
    }

    private void catchUp() {
        if (!isCatchingUp) {
            isCatchingUp = true;
            long covered = unanswered.nextTag();
            catalog.catchUp(loop, isDone -> caughtUp(covered, isDone));
        }
    }

    private void caughtUp(long covered, boolean isDone) {
        isCatchingUp = false;
        if (isDone) {
            currentBelow = covered;
        } else {
            List<Forward> failed = held;
            held = new ArrayList<>();
            failed.forEach(forward -> forward.note(PublishOutcome.UNREACHABLE));
            failed.forEach(this::finish);
        }
        advance();
    }

    /** The publisher gets its answer in a call of its own, since it may publish again. */
    private void finish(Forward forward) {
        unanswered.take(forward.number);
        count(-forward.footprint());
        loop.send(loop, Forward::finish, forward);
    }

    private void count(long more) {
        bytes += more;
        if (isFull != bytes > MAX_BYTES) {
            isFull = bytes > MAX_BYTES;
        }
    }

    /** Any thread. */
    boolean isFull() {
        return isFull;
    }

    @Override
    public long routedAt() {
        return routedAt;
    }

    @Override
    public long round() {
        return round;
    }
}
