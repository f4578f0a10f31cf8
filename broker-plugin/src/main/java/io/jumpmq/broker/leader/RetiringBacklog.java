package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.queue.MessageQueue;
import org.jspecify.annotations.Nullable;

/**
 * Chooses how a retiring queue's messages leave it. Normally a {@link BacklogMove} appends them to other queues. That
 * would break their order while a ring wait protects them, because other queues then hold newer messages of their keys.
 * So the queue's own consumers process those messages, or those of the ring's other queues if it has none ({@link
 * BacklogRelay}). The queue's own consumers also get its messages while the ring is empty. This class runs on the
 * queue's loop.
 */
final class RetiringBacklog {
    private enum Way {
        CONSUMERS,
        RELAY,
        MOVE
    }

    private final LeaderContext leader;
    private final VirtualHost vhost;
    private final MessageQueue core;
    private final RingGate gate;
    private final Forwarder forwarder;

    /** The queue's consumers are paused exactly while this exists. */
    private @Nullable BacklogDrain drain;

    /** How many messages the drains that have ended took out of the queue. */
    private long movedBefore;

    RetiringBacklog(LeaderContext leader, VirtualHost vhost, MessageQueue core, RingGate gate, Forwarder forwarder) {
        this.leader = leader;
        this.vhost = vhost;
        this.core = core;
        this.gate = gate;
        this.forwarder = forwarder;
    }

    /**
     * Starts, continues or stops the drain that the queue needs now. Call it periodically.
     *
     * @param retirement null if the queue is not retiring
     */
    void follow(@Nullable Retirement retirement) {
        ConsistentHashRouter ring = retirement == null ? null : ringOf(retirement);
        Way way = retirement == null || ring == null ? Way.CONSUMERS : wayOf(retirement, ring);
        if (drain != null) {
            if (drain instanceof BacklogRelay relay && way == Way.MOVE) {
                relay.finish();
            } else if (way != (isMoving() ? Way.MOVE : Way.RELAY)) {
                drain.cancel();
            }
            drain.retry();
            if (drain.hasEnded()) {
                movedBefore += drain.moved();
                drain = null;
            }
        }
        if (drain == null && ring != null && way != Way.CONSUMERS) {
            drain = way == Way.MOVE
                    ? new BacklogMove(leader, core, forwarder, vhost, ring)
                    : new BacklogRelay(leader, core, forwarder, vhost, ring);
        }
        core.pauseConsumers(drain != null, leader.loop().nowMillis());
    }

    private @Nullable ConsistentHashRouter ringOf(Retirement retirement) {
        ExchangeRecord exchange = vhost.exchange(retirement.exchange());
        return exchange != null && exchange.router() instanceof ConsistentHashRouter ring ? ring : null;
    }

    private Way wayOf(Retirement retirement, ConsistentHashRouter ring) {
        if (isAwaited()) {
            return core.figures().consumers() == 0 ? Way.RELAY : Way.CONSUMERS;
        }
        // A queue that has left the emptied ring with a wait may still have moved messages, which must be processed
        // first.
        boolean hasNoTarget = ring.state().bucketCount() == 0
                && vhost.ringWaits().of(retirement.exchange()).isEmpty();
        return hasNoTarget ? Way.CONSUMERS : Way.MOVE;
    }

    /** Whether other queues wait for messages of this one. */
    private boolean isAwaited() {
        return vhost.ringWaits().awaitedOf(leader.queue().id()).stream()
                .mapToLong(wait -> gate.barrierOf(wait.epoch()))
                .max()
                .stream()
                .anyMatch(barrier -> barrier > core.oldestPosition());
    }

    /** See {@link BacklogDrain#fetch}. */
    void fetch() {
        if (drain != null) {
            drain.fetch();
        }
    }

    void cancel() {
        if (drain != null) {
            drain.cancel();
        }
    }

    /** See {@link BacklogDrain#purge}. */
    int purge() {
        return drain == null ? 0 : drain.purge();
    }

    boolean isDraining() {
        return drain != null;
    }

    boolean isMoving() {
        return drain instanceof BacklogMove;
    }

    /**
     * How many messages have left the queue since the last {@link #resetCount}, apart from those that its own consumers
     * got.
     */
    long moved() {
        return movedBefore + (drain == null ? 0 : drain.moved());
    }

    void resetCount() {
        movedBefore -= moved();
    }

    long size() {
        return (long) core.ready() + core.unacknowledged();
    }

    /** Why the next message cannot leave; null if this class does not know. */
    @Nullable String obstacle() {
        if (drain != null) {
            return drain.obstacle();
        }
        if (!isAwaited()) {
            return "the ring has no queue; bind one";
        }
        return core.figures().consumers() > 0
                ? "other queues wait for its older messages, and its consumers have not settled them;"
                        + " close the connection of a consumer that hangs"
                : "an earlier change of the ordered ring has not finished";
    }
}
