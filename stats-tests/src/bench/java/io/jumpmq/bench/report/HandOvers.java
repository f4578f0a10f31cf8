package io.jumpmq.bench.report;

import static java.util.Comparator.comparingLong;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the hand-overs of queues with a single active consumer in what their workers receive, and measures how long
 * each one pauses its queue. Any object can stand for a worker. Times are in nanoseconds. Any thread may call it.
 */
public final class HandOvers {
    private final Map<String, Turn> turns = new HashMap<>();
    private final Set<Object> stopped = new HashSet<>();
    private final List<Pause> pauses = new ArrayList<>();

    /** The time in which one worker gets a queue's messages. */
    private static final class Turn {
        final Object worker;
        long lastDelivery;
        long lastSettlement;

        Turn(Object worker, long now) {
            this.worker = worker;
            lastSettlement = now;
        }
    }

    /** The old worker still had prefetched messages from the start until {@code settled}. */
    private record Pause(long start, long settled, long end) {
        long length() {
            return end - start;
        }

        long prefetchedWork() {
            return settled - start;
        }

        long extra() {
            return end - settled;
        }
    }

    /**
     * Notes that a message has arrived at a worker.
     *
     * @param published when it was sent. A pause starts no earlier, because the queue had nothing to deliver before
     */
    public synchronized void deliver(String queue, Object worker, long published, long now) {
        if (stopped.contains(worker)) {
            return;
        }
        Turn turn = turns.get(queue);
        if (turn == null || !turn.worker.equals(worker)) {
            if (turn != null && !stopped.contains(turn.worker)) {
                long start = Math.max(turn.lastDelivery, published);
                pauses.add(new Pause(start, Math.max(start, turn.lastSettlement), now));
            }
            turn = new Turn(worker, now);
            turns.put(queue, turn);
        }
        turn.lastDelivery = now;
    }

    /** Notes that a worker is about to acknowledge a message. */
    public synchronized void settle(String queue, Object worker, long now) {
        Turn turn = turns.get(queue);
        if (turn != null && turn.worker.equals(worker)) {
            turn.lastSettlement = now;
        }
    }

    /** Notes that a worker stops. Other workers then take its queues over, which is no hand-over. */
    public synchronized void stop(Object worker) {
        stopped.add(worker);
    }

    /** The number of the hand-overs that ended before this time and, if there are any, their longest pauses. */
    public synchronized Map<Figure, Double> figures(long end) {
        List<Pause> measured = pauses.stream().filter(pause -> pause.end < end).toList();
        if (measured.isEmpty()) {
            return Map.of(Figure.HAND_OVERS, 0.0);
        }
        Pause longest = Collections.max(measured, comparingLong(Pause::length));
        Pause mostExtra = Collections.max(measured, comparingLong(Pause::extra));
        return Map.of(
                Figure.HAND_OVERS, (double) measured.size(),
                Figure.LONGEST_PAUSE, longest.length() / 1e6,
                Figure.PREFETCHED_WORK, longest.prefetchedWork() / 1e6,
                Figure.EXTRA_PAUSE, mostExtra.extra() / 1e6);
    }
}
