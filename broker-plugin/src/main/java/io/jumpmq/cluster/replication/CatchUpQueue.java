package io.jumpmq.cluster.replication;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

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
    private final Set<CatchUp> waitingForDisk = new LinkedHashSet<>();
    private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();
    private long inFlightBytes;
    private int reads;
    private boolean isPaused;

    CatchUpQueue(ReplicaLoop shared, LeaderLane lane) {
        this.shared = shared;
        this.lane = lane;
    }

    /**
     * Queues a replica's next read. It goes first if confirms wait for that replica, except during the follower's disk alarm,
     * when one that does not fit would go first again and again.
     */
    void add(CatchUp catchUp) {
        if (catchUp.isUrgent() && !lane.isFull()) {
            waiting.addFirst(catchUp);
        } else {
            waiting.addLast(catchUp);
        }
        shared.loop.send(shared.loop, CatchUpQueue::advance, this);
    }

    /** Queues a catch-up again that waits for the follower's disk, unless it still has to. */
    void review(CatchUp catchUp) {
        if (waitingForDisk.contains(catchUp) && !waitsForDisk(catchUp)) {
            waitingForDisk.remove(catchUp);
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
        assert inFlight.isEmpty() == (inFlightBytes == 0) : inFlightBytes + " bytes are counted for " + inFlight;
        advance();
    }

    void advance() {
        if (!lane.isFull() && !waitingForDisk.isEmpty()) {
            List.copyOf(waitingForDisk).forEach(this::review);
        }
        while (!waiting.isEmpty() && reads < MAX_READS && inFlightBytes < shared.limits.catchUpBytes()) {
            CatchUp next = waiting.element();
            if (next.isOver()) {
                waiting.remove();
            } else if (waitsForDisk(next)) {
                waitingForDisk.add(waiting.remove());
            } else if (!lane.isBelowLimit() || (!next.isUrgent() && mustPause())) {
                return;
            } else {
                waiting.remove();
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
        assert reads > 0 : "a read of " + bytes + " bytes ends although none is in progress";
        reads--;
        if (bytes > 0) {
            shared.catchUpRate.sent(bytes, growthBytes, readNanos, shared.loop.nowMillis());
            inFlight.add(new Sent(lane.requestFlush(), bytes));
            inFlightBytes += bytes;
        }
        advance();
    }
}
