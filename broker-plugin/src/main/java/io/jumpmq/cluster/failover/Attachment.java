package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.port.LeaderPort;

/**
 * The state of one event loop's dealings with one leader of a queue. An attachment begins when the loop sends a
 * resumption, and ends when that leader or the lane to it is lost. Answers that belong to an earlier attachment are
 * ignored.
 *
 * <pre>
 * RESUMING -> OPEN -> FINISHING -> ENDED
 * OPEN     -> REFRESHING -> OPEN
 * RESUMING or REFRESHING -> FINISHING     the leader resigned meanwhile
 * any      -> ENDED     the lane broke, the leader failed, or the wait timed out
 * </pre>
 */
final class Attachment {
    enum Phase {

        /** The resumption is in flight. */
        RESUMING,
        OPEN,
        /** The loop has asked the leader for the queue's next position, which it needs before the next publish. */
        REFRESHING,

        /**
         * The leader has resigned, that is, it accepts no more work. Its last confirms and deliveries may be in flight.
         */
        FINISHING,
        ENDED
    }

    final LeaderPort port;
    final LeaderLocation route;
    final StallGate gate;
    Phase phase = Phase.RESUMING;

    /** Whether the leader is known to accept no more publishes or requests. */
    boolean hasResigned;

    /** Whether the leader has answered a request that this loop sent after learning that the leader had resigned. */
    boolean hasAnsweredAll;

    /** Limits the wait for the leader's last answers. It is set only after a leader transfer or a queue deletion. */
    Timer finishTimeout = Timer.NONE;

    Attachment(OriginQueue owner, LeaderLocation route) {
        this.port = route.port();
        this.route = route;
        this.gate = new StallGate(owner, this);
    }

    /** Whether publishes, requests and new subscriptions may be sent. */
    boolean takesWork() {
        return phase == Phase.OPEN;
    }

    /** Whether credit and settlements may be sent. */
    boolean servesConsumers() {
        return takesWork() || phase == Phase.REFRESHING;
    }

    /** Whether the leader knows this loop's consumers and deliveries. */
    boolean hasConsumers() {
        return servesConsumers() || phase == Phase.FINISHING;
    }

    /** Whether the catalog has moved the replicated queue to another leader. */
    boolean isReplacedIn(LeaderLocation current) {
        return current.isReplicated() && !current.leadsTo(route.site());
    }

    boolean hasEnded() {
        return phase == Phase.ENDED;
    }
}
