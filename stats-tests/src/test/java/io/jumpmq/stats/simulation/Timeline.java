package io.jumpmq.stats.simulation;

import io.jumpmq.broker.queue.MessageQueue;
import java.util.PriorityQueue;

/**
 * Runs scheduled actions in simulated time, together with a queue's timers and its periodic review of consumers. Times
 * are in milliseconds since the start.
 */
public final class Timeline {
    private static final int REVIEW_MILLIS = 2_000;

    private record Event(double millis, long number, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return millis == other.millis ? Long.compare(number, other.number) : Double.compare(millis, other.millis);
        }
    }

    private final MessageQueue queue;
    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private long scheduled;
    private double now;

    public Timeline(MessageQueue queue) {
        this.queue = queue;
        after(REVIEW_MILLIS, this::review);
    }

    private void review() {
        queue.reviewConsumers(millis());
        after(REVIEW_MILLIS, this::review);
    }

    public double now() {
        return now;
    }

    /** The time as the queue's clock shows it. */
    public long millis() {
        return (long) now;
    }

    public void after(double delayMillis, Runnable action) {
        events.add(new Event(now + delayMillis, scheduled++, action));
    }

    public void runUntil(double second) {
        double end = 1_000 * second;
        while (now < end) {
            double timer = Math.max(now, (double) queue.nextDeadline());
            now = Math.min(Math.min(timer, events.element().millis()), end);
            if (now == timer) {
                queue.tick(millis());
            } else if (now == events.element().millis()) {
                events.remove().action().run();
            }
        }
    }
}
