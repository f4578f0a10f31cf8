package io.jumpmq.cluster.replication;

import java.util.ArrayDeque;

/**
 * Schedules the catch-ups of all replicas that share one lane, so that they take turns. It keeps little catch-up data
 * in flight, so that the new records of other queues on the lane are hardly delayed.
 */
final class CatchUpQueue {

    private static final int MAX_READS = 4;

    /**
     * Catch-up data that the follower has not flushed yet.
     *
     * @param offset the lane's byte offset after this data
     */
    private record Sent(long offset, long bytes) {}

    private final ReplicaLoop shared;
    private final LeaderLane lane;
    private final ArrayDeque<CatchUp> waiting = new ArrayDeque<>();
    private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();
    private long inFlightBytes;
    private int reads;
    private boolean isPaused;

    CatchUpQueue(ReplicaLoop shared, LeaderLane lane) {
        this.shared = shared;
        this.lane = lane;
    }

    /** Queues a replica's next read. It goes first if confirms wait for that replica. */
    void add(CatchUp catchUp) {
        if (catchUp.isUrgent() && !waitsForDisk(catchUp)) {
            waiting.addFirst(catchUp);
        } else {
            waiting.addLast(catchUp);
        }
        shared.loop.send(shared.loop, CatchUpQueue::advance, this);
    }

    /** Lets a waiting catch-up pass those that wait for the follower's disk, unless it has to wait too. */
    void review(CatchUp catchUp) {
        if (!waitsForDisk(catchUp) && waiting.remove(catchUp)) {
            add(catchUp);
        }
    }

    private boolean waitsForDisk(CatchUp catchUp) {
        return lane.isFull() && !catchUp.continuesDuringAlarm(shared.limits);
    }

    void flushed(long offset) {
        while (!inFlight.isEmpty() && inFlight.element().offset <= offset) {
            inFlightBytes -= inFlight.remove().bytes;
        }
        advance();
    }

    void advance() {
        while (!waiting.isEmpty() && reads < MAX_READS && inFlightBytes < shared.limits.catchUpBytes()) {
            CatchUp next = waiting.element();
            if (!next.isOver() && (waitsForDisk(next) || !lane.isBelowLimit() || (!next.isUrgent() && mustPause()))) {
                return;
            }
            waiting.remove();
            if (!next.isOver()) {
                reads++;
                long began = shared.loop.nanoTime();
                next.step(shared.limits, bytes -> sent(bytes, next.takeGrowthBytes(), shared.loop.nanoTime() - began));
            }
        }
    }

    private boolean mustPause() {
        long delay = shared.catchUpRate.delayMillis(shared.loop.nowMillis());
        if (delay > 0 && !isPaused) {
            isPaused = true;
            shared.loop.schedule(
                    () -> {
                        isPaused = false;
                        advance();
                    },
                    delay);
        }
        return delay > 0;
    }

    private void sent(long bytes, long growthBytes, long readNanos) {
        reads--;
        if (bytes > 0) {
            shared.catchUpRate.sent(bytes, growthBytes, readNanos, shared.loop.nowMillis());
            inFlight.add(new Sent(lane.requestFlush(), bytes));
            inFlightBytes += bytes;
        }
        advance();
    }
}
