package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.cluster.link.Links;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One loop's lane to the queues of another node; the lane is reopened after a loss. Operations wait for the lane to
 * open if it is the first one, or if the node has just come back. At other times they fail at once if there is no open
 * lane.
 */
final class LeaderLink {
    /** How long work waits for a lane to open. */
    private static final int OPENING_MILLIS = Links.SILENCE_MILLIS;

    private final LeaderNode peer;
    private final Links links;
    private final Loop loop;
    private @Nullable OriginLane lane;
    private volatile boolean isConnecting;
    private boolean hasTried;
    private volatile boolean isDown;
    private volatile Map<Long, QueueLag> lags = Map.of();
    private volatile QueueLag unreceived = QueueLag.NONE;

    // The alarm that the node has reported over the current lane. It is reset when the lane closes.
    private volatile String alarm = "";

    LeaderLink(LeaderNode peer, Links links, Loop loop) {
        this.peer = peer;
        this.links = links;
        this.loop = loop;
    }

    LeaderNode peer() {
        return peer;
    }

    Loop loop() {
        return loop;
    }

    /** The lane, which may still be opening; null if the node is unreachable. */
    @Nullable OriginLane lane() {
        if (!hasTried && peer.isUsed()) {
            connect(); // A client may use the node's first queue before this loop has connected.
        }
        return lane;
    }

    /** Whether a lane is needed, and the last one was lost or could not be opened. Any thread may call it. */
    boolean isDown() {
        return isDown;
    }

    /** Whether no lane is open or opening. Any thread may call it. */
    boolean isIdle() {
        return !isConnecting;
    }

    /** Opens a lane, unless one is open or opening. */
    void connect() {
        if (isConnecting) {
            return;
        }
        isConnecting = true;
        OriginLane next = new OriginLane(this, peer.nextLane());
        if (!hasTried) {
            hasTried = true;
            awaitOpening(next);
        }
        links.open(peer.node(), Links.Service.QUEUES, loop.index(), loop, next);
    }

    /** Lets operations be queued in a lane that is not open yet, up to a timeout. */
    void awaitOpening(OriginLane pending) {
        if (lane == null && !pending.isGivenUp()) {
            lane = pending;
            loop.schedule(() -> timeOut(pending), OPENING_MILLIS);
        }
    }

    private void timeOut(OriginLane pending) {
        if (lane == pending && !pending.isOpen()) {
            lane = null;
            isDown = true;
            pending.giveUp();
        }
    }

    /**
     * Starts to use a lane that has opened. Returns false if it opened after its timeout, since its operations have
     * failed.
     */
    boolean opened(OriginLane which) {
        if (which.isGivenUp()) {
            return false;
        }
        lane = which;
        isDown = false;
        loop.schedule(() -> updateStatistics(which), 0);
        return true;
    }

    /**
     * Periodically updates the statistics of unanswered publishes. On the first loop, it also updates which queues the
     * other node reports statistics for.
     */
    private void updateStatistics(OriginLane current) {
        if (lane != current) {
            return;
        }
        lags = current.lags();
        unreceived = current.unreceived();
        if (loop.index() == 0) {
            current.watchQueues();
        }
        loop.schedule(
                () -> updateStatistics(current),
                Math.max(WatchedFigures.INTERVAL_MILLIS, peer.queues().size()));
    }

    /**
     * The unanswered publishes to each queue, by the id under which the leader's store keeps the queue. Any thread may
     * call it.
     */
    Map<Long, QueueLag> lags() {
        return lags;
    }

    /** The publishes whose receipt the node has not reported. Any thread may call it. */
    QueueLag unreceived() {
        return unreceived;
    }

    /** The text of the node's resource alarm, or empty. Any thread may call it. */
    String alarm() {
        return alarm;
    }

    void onAlarm(String why) {
        alarm = why;
        peer.alarmChanged();
    }

    /** Handles a lane that has closed or failed to open, and reconnects if a queue needs one. */
    void lost() {
        boolean wasOpen = lane != null && lane.isOpen();
        lane = null;
        if (wasOpen) {
            peer.laneLost(loop);
        }
        lags = Map.of();
        unreceived = QueueLag.NONE;
        onAlarm("");
        isConnecting = false;
        isDown = peer.isUsed();
        if (isDown) {
            connect();
        } else {
            hasTried = false;
            peer.linkIdle();
        }
    }
}
