package io.jumpmq.cluster.replication;

import io.jumpmq.broker.loop.Loop;

/** Tells whether a follower has been heard from lately. It counts ticks, so a pause of this node is not taken for silence. */
final class Reach {
    private static final long TICK_MILLIS = 500;
    private static final int MAX_SILENT_TICKS = 3;

    private final Loop loop;
    private final LeaderLane lane;
    private int silentTicks;
    private boolean isTicking;

    Reach(Loop loop, LeaderLane lane) {
        this.loop = loop;
        this.lane = lane;
    }

    boolean isInReach() {
        return silentTicks <= MAX_SILENT_TICKS;
    }

    /** Watches for as long as the lane has queues. */
    void watch() {
        if (!isTicking) {
            isTicking = true;
            loop.scheduleTick(this::tick, TICK_MILLIS);
        }
    }

    void heard() {
        boolean wasInReach = isInReach();
        silentTicks = 0;
        if (!wasInReach) {
            lane.changed();
        }
    }

    private void tick() {
        isTicking = false;
        if (!lane.isUsed()) {
            silentTicks = 0;
            return;
        }
        watch();
        if (isInReach() && ++silentTicks > 1) {
            lane.ping();
            if (!isInReach()) {
                lane.changed();
            }
        }
    }
}
