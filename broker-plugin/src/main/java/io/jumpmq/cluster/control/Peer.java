package io.jumpmq.cluster.control;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;

/**
 * The state of one other node, as its heartbeats show it. The node can count as failed in three ways:
 *
 * <ul>
 * <li><i>Lost</i>: the incarnation that the catalog has recorded is silent, or its lane has closed. This leads to a
 *     failover. A closed lane is enough, so that the queues of a killed node fail over at once.
 * <li><i>Unresponsive</i>: heartbeats have timed out in either direction, whichever incarnation runs. Queue leaders on
 *     this node then stop counting on the peer. A closed lane is not enough, so that a lane that reopens at once stops
 *     no queue.
 * <li><i>Vanished</i>: it is lost because its heartbeats ended while its lane was open, so it may still be running
 *     behind a partition. A process that stops or is killed closes its lane first.
 * </ul>
 */
final class Peer {
    private static final long TIMEOUT_MILLIS = 2_000;

    /** How long a heartbeat's content counts as current. */
    private static final long CURRENT_MILLIS = 1_000;

    private final Incarnation self;
    private final Incarnation recorded;
    private Heartbeat last = Heartbeat.NONE;

    private boolean wasHeard;
    private boolean isLost;
    private long absentMillis;

    /** Whether the lane has closed after the last heartbeat, and before a timeout could be the reason. */
    private boolean hasHungUp;

    private boolean isUnresponsive;
    private long silentMillis;
    private long connectedMillis;

    /** For how long the peer has reported this node as lost. */
    private long deafMillis;

    Peer(Incarnation self, Incarnation recorded) {
        this.self = self;
        this.recorded = recorded;
    }

    /** Adds elapsed time to the peer's silence, and checks the timeouts: see {@link FailureDetector#advance}. */
    void advance(long stepMillis, long extensionMillis, boolean isExpected) {
        absentMillis += wasHeard || isExpected ? stepMillis : 0;
        silentMillis += stepMillis;
        connectedMillis += stepMillis;
        deafMillis = hasLost(self) ? deafMillis + stepMillis : 0;
        long timeoutMillis = TIMEOUT_MILLIS + Math.max(extensionMillis, last.extensionMillis());
        isLost |= absentMillis >= timeoutMillis;
        isUnresponsive |=
                silentMillis >= timeoutMillis || (isDeaf(extensionMillis) && connectedMillis >= CURRENT_MILLIS);
    }

    void heard(Incarnation from, Heartbeat heartbeat) {
        last = heartbeat;
        silentMillis = 0;
        hasHungUp = false;
        isUnresponsive &= hasLost(self);
        if (from.equals(recorded)) {
            wasHeard = true;
            isLost = false;
            absentMillis = 0;
        }
    }

    void disconnected() {
        isLost |= wasHeard;
        hasHungUp |= silentMillis < TIMEOUT_MILLIS;
        connectedMillis = 0;
    }

    Incarnation recorded() {
        return recorded;
    }

    NodeId node() {
        return recorded.node();
    }

    Heartbeat last() {
        return last;
    }

    boolean isCurrent() {
        return silentMillis < CURRENT_MILLIS;
    }

    boolean isLost() {
        return isLost;
    }

    boolean isUnresponsive() {
        return isUnresponsive;
    }

    /** Whether the peer has vanished, and its heartbeat timeout ended at least this long ago. */
    boolean hasVanishedFor(long millis) {
        return wasHeard && isLost && !hasHungUp && silentMillis >= TIMEOUT_MILLIS + millis;
    }

    /** The time since the last heartbeat from the peer's incarnation that the catalog has recorded. */
    long absentMillis() {
        return absentMillis;
    }

    boolean hasLost(Incarnation other) {
        return last.lost().contains(other);
    }

    /**
     * Whether the peer reports that it does not hear this node. If this node has just stalled, the peer first gets time
     * to hear it again.
     */
    private boolean isDeaf(long extensionMillis) {
        return hasLost(self) && deafMillis >= Math.min(extensionMillis, TIMEOUT_MILLIS);
    }

    /**
     * Whether the catalog should list the peer as down. A peer that was down stays down until it and this node hear
     * each other.
     */
    boolean isDown(boolean wasDown, long extensionMillis) {
        return isLost || !last.followsLog() || isDeaf(extensionMillis) || (wasDown && (!wasHeard || hasLost(self)));
    }
}
