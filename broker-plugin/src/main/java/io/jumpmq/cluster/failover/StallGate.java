package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.port.QueueReply;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Holds the deliveries of one {@link Attachment} after a {@linkplain Stalls stall}. They may have waited in a socket while
 * their leader took them back, or come from a leader on this node that has been replaced. So they wait until the leader has
 * answered a request that was sent after the stall. For a quorum queue that is a checkpoint, which needs its followers.
 */
final class StallGate {
    private final OriginQueue owner;
    private final Attachment leader;
    private final Loop loop;

    /** The held deliveries, and all that the leader has sent behind them. */
    private final ArrayDeque<Runnable> held = new ArrayDeque<>(0);

    /** When the last request was sent that the leader has answered. */
    private long verifiedMillis = Stalls.NEVER;

    /** Ends the wait for the request in flight; null if there is none. */
    private @Nullable Timer timeout;

    StallGate(OriginQueue owner, Attachment leader) {
        this.owner = owner;
        this.leader = leader;
        this.loop = owner.loop;
    }

    /** Whether a delivery has to go through {@link #deliver}. */
    boolean isClosed() {
        return !held.isEmpty() || isInDoubt();
    }

    /** No other node can take over a classic queue of this one. */
    private boolean isInDoubt() {
        return verifiedMillis < owner.queue.origins().stalls().outdatedBefore(loop.nowMillis())
                && !leader.hasEnded()
                && (!leader.route.isHere() || owner.queue.failsOver());
    }

    /** Runs a delivery once the leader has answered, or the attachment has ended. */
    void deliver(Runnable delivery) {
        if (!isClosed()) {
            delivery.run();
            return;
        }
        held.add(delivery);
        if (timeout == null) {
            verify();
        }
    }

    /** Runs an event that must not overtake the held deliveries. */
    void inOrder(Runnable event) {
        if (held.isEmpty()) {
            event.run();
        } else {
            held.add(event);
        }
    }

    private void verify() {
        long sentMillis = loop.nowMillis();
        // A leader that is neither replaced nor cut off in this time only has trouble writing, and needs its consumers.
        Timer started =
                loop.schedule(() -> verified(sentMillis + FailoverQueue.TIMEOUT_MILLIS), FailoverQueue.TIMEOUT_MILLIS);
        timeout = started;
        if (owner.queue.failsOver()) {
            leader.port.checkpoint(loop, reply -> answered(started, sentMillis, reply));
        } else {
            leader.port.stat(loop, reply -> answered(started, sentMillis, reply));
        }
    }

    private void answered(Timer request, long sentMillis, QueueReply<?> reply) {
        if (timeout != request) {
            return;
        } else if (reply instanceof QueueReply.Answered<?>) {
            verified(sentMillis);
        } else {
            owner.retry(leader);
        }
    }

    private void verified(long sentMillis) {
        endRequest();
        verifiedMillis = sentMillis;
        if (isInDoubt()) {
            verify(); // The process has stalled again.
            return;
        }
        while (!held.isEmpty()) {
            held.remove().run();
        }
    }

    private void endRequest() {
        if (timeout != null) {
            timeout.cancel();
            timeout = null;
        }
    }

    /** The attachment has ended. The held events follow as late ones, each in a call of its own. */
    void end() {
        endRequest();
        held.forEach(event -> loop.send(loop, Runnable::run, event));
        held.clear();
    }
}
