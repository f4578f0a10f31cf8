package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.cluster.link.Links;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How one loop reaches the queues of another node: by a lane, and when that is lost by the next. Work waits for the first lane, and
 * for one to a node that has returned. At other times without a lane it fails at once.
 */
final class HomeLink {
    /** How long work waits for a lane to open. */
    private static final int OPENING_MILLIS = Links.SILENCE_MILLIS;

    private final Home home;
    private final Links links;
    private final Loop loop;
    private @Nullable HomeLane lane;
    private boolean isConnecting;
    private boolean hasTried;
    private volatile boolean isDown;
    private long lanes;
    private volatile Map<Long, QueueLag> lags = Map.of();
    private volatile QueueLag unreceived = QueueLag.NONE;

    // What the home has said by this lane. It ends with the lane, for nobody will say when it is over.
    private volatile String alarm = "";
    private final Map<Long, RemoteQueue> throttled = new HashMap<>();

    /** That of the last delivery that came by any lane: those of earlier ones must not be taken for it. */
    private int lastAttempt;

    HomeLink(Home home, Links links, Loop loop) {
        this.home = home;
        this.links = links;
        this.loop = loop;
    }

    Home home() {
        return home;
    }

    Loop loop() {
        return loop;
    }

    int lastAttempt() {
        return lastAttempt;
    }

    int nextAttempt() {
        return ++lastAttempt;
    }

    /** The lane to use; null: the home cannot be reached. */
    @Nullable HomeLane lane() {
        if (!hasTried && home.isUsed()) {
            connect(); // A client may know of the first queue before this loop is told.
        }
        return lane;
    }

    /** Whether a lane is needed, and the last one was lost or could not be opened. Any thread. */
    boolean isDown() {
        return isDown;
    }

    /** Has it connect, if it does not. */
    void connect() {
        if (isConnecting) {
            return;
        }
        isConnecting = true;
        HomeLane next = new HomeLane(this, ++lanes);
        if (!hasTried) {
            hasTried = true;
            awaitOpening(next);
        }
        links.open(home.node(), Links.Service.QUEUES, loop.index(), loop, next);
    }

    /** Lets work wait in a lane that is not open yet. */
    void awaitOpening(HomeLane pending) {
        if (lane == null && !pending.isGivenUp()) {
            lane = pending;
            loop.schedule(() -> timeOut(pending), OPENING_MILLIS);
        }
    }

    private void timeOut(HomeLane pending) {
        if (lane == pending && !pending.isOpen()) {
            lane = null;
            isDown = true;
            pending.giveUp();
        }
    }

    /** A lane is there. Returns whether it is to be used: not if those who waited for it have been told that it will not come. */
    boolean opened(HomeLane which) {
        if (which.isGivenUp()) {
            return false;
        }
        lane = which;
        isDown = false;
        home.laneOpened();
        loop.schedule(() -> look(which), 0);
        return true;
    }

    /** For operators, from time to time: how queues stand there, and what is on its way to them from here. */
    private void look(HomeLane by) {
        if (lane != by) {
            return;
        }
        lags = by.lags();
        unreceived = by.unreceived();
        if (loop.index() == 0) {
            by.watch(home.queues());
        }
        loop.schedule(
                () -> look(by),
                Math.max(WatchedFigures.INTERVAL_MILLIS, home.queues().size()));
    }

    /** By queue. Any thread. */
    Map<Long, QueueLag> lags() {
        return lags;
    }

    /** What is not known to have arrived. Any thread. */
    QueueLag unreceived() {
        return unreceived;
    }

    /** The home's alarm, in its own words; empty: it has none. Any thread. */
    String alarm() {
        return alarm;
    }

    void onAlarm(String why) {
        alarm = why;
        home.alarmChanged();
    }

    /** Whether publishers to a queue should pause for its consumers. */
    void onThrottle(long id, boolean on) {
        RemoteQueue queue = on ? home.queue(id) : throttled.remove(id);
        if (queue == null) {
            return;
        }
        if (!on) {
            queue.throttle(-1);
        } else if (throttled.putIfAbsent(id, queue) == null) {
            queue.throttle(1);
        }
    }

    /** A lane is lost, or could not be had. */
    void lost() {
        boolean wasOpen = lane != null && lane.isOpen();
        lane = null;
        if (wasOpen) {
            home.laneLost(loop);
        }
        lags = Map.of();
        unreceived = QueueLag.NONE;
        onAlarm("");
        throttled.values().forEach(queue -> queue.throttle(-1));
        throttled.clear();
        isConnecting = false;
        isDown = home.isUsed();
        if (isDown) {
            connect();
        } else {
            hasTried = false;
        }
    }
}
