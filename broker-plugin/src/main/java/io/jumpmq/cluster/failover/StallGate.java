package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.port.QueueReply;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the deliveries from one queue leader after this process has {@linkplain Stalls stalled}, because they may
 * no longer be valid. They may have waited in a socket while the leader requeued them, or they may come from a leader
 * on this node that has since been replaced. The deliveries wait until the leader has answered a request that was sent
 * after the stall. For a quorum queue, that request is one that the leader cannot answer without its followers.
 */
final class StallGate {
    private final OriginQueue owner;
    private final Attachment leader;
    private final Loop loop;

    /** The held deliveries, and the events that the leader has sent after them. */
    private final ArrayDeque<Runnable> held = new ArrayDeque<>(0);

    /** The send time of the last request that the leader has answered. */
    private long verifiedMillis = Stalls.NEVER;

    /** Ends the wait for the request in flight; null if there is none. */
    private @Nullable Timer timeout;

    StallGate(OriginQueue owner, Attachment leader) {
        this.owner = owner;
        this.leader = leader;
        this.loop = owner.loop;
    }

    /** Whether deliveries are being held back now, so that a new one must go through {@link #deliver}. */
    boolean isClosed() {
        return !held.isEmpty() || isInDoubt();
    }

    /**
     * Whether the leader has answered no request since the last stall. A classic queue on this node is never in doubt,
     * because no other node can take it over.
     */
    private boolean isInDoubt() {
        return verifiedMillis < owner.queue.origins().stalls().outdatedBefore(loop.nowMillis())
                && !leader.hasEnded()
                && (!leader.route.isHere() || owner.queue.failsOver());
    }

    /**
     * Runs a delivery once the leader has answered a request that was sent after the last stall, or once the {@link
     * Attachment} to that leader has ended.
     */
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
        // Release the held deliveries at the timeout. A leader that has been neither replaced nor cut off by then is
        // still valid and merely cannot write, so its consumers should get their messages.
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

    /** Releases the held events, because the {@link Attachment} has ended. Each runs later, in a task of its own. */
    void end() {
        endRequest();
        held.forEach(event -> loop.send(loop, Runnable::run, event));
        held.clear();
    }
}
