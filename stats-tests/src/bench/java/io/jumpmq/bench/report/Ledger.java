package io.jumpmq.bench.report;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Records when each message of a run was due and when a worker first finished it, and finds the messages that were lost
 * or overtaken. Times are in nanoseconds. Any thread may call it.
 */
public final class Ledger {
    private static final long UNFINISHED = Long.MAX_VALUE;
    private static final double LATE_MILLIS = 1_000;

    private final List<Message> messages = new ArrayList<>();
    private final Map<String, Key> keys = new HashMap<>();
    private int finished;
    private int outOfOrder;

    private static final class Key {
        int newestFinished = -1;
    }

    private static final class Message {
        final Key key;
        final long due;
        final boolean isTimed;
        long finished = UNFINISHED;

        Message(Key key, long due, boolean isTimed) {
            this.key = key;
            this.due = due;
            this.isTimed = isTimed;
        }
    }

    /**
     * Enters a message before it is sent, and returns its number. A key's messages must be sent in this order.
     *
     * @param due when the message should be sent, so that a publisher's delay counts towards its latency
     * @param isTimed whether it counts towards the {@link #latencies}
     */
    public synchronized int publish(String key, long due, boolean isTimed) {
        messages.add(new Message(keys.computeIfAbsent(key, unused -> new Key()), due, isTimed));
        return messages.size() - 1;
    }

    /** Notes that a worker has finished a message. Returns false for a repetition, which changes nothing. */
    public synchronized boolean finish(int number, long now) {
        Message message = messages.get(number);
        if (message.finished != UNFINISHED) {
            return false;
        }
        message.finished = now;
        finished++;
        if (number < message.key.newestFinished) {
            outOfOrder++;
        } else {
            message.key.newestFinished = number;
        }
        return true;
    }

    /** When a message was due to be sent. */
    public synchronized long due(int number) {
        return messages.get(number).due;
    }

    public synchronized int finished() {
        return finished;
    }

    /** The messages that no worker has finished. Once the queues are drained, these are the lost ones. */
    public synchronized int unfinished() {
        return messages.size() - finished;
    }

    /** The messages that were first finished after a later one of their key. */
    public synchronized int outOfOrder() {
        return outOfOrder;
    }

    /**
     * The timed messages' 99th percentile, and the share of them that took more than a second. A message that was not
     * finished by the run's end counts with the time that it had waited until then.
     */
    public synchronized Map<Figure, Double> latencies(long end) {
        List<Double> millis = messages.stream()
                .filter(message -> message.isTimed)
                .map(message -> (Math.min(message.finished, end) - message.due) / 1e6)
                .toList();
        long late = millis.stream().filter(each -> each > LATE_MILLIS).count();
        return Map.of(Figure.HEALTHY_P99, Numbers.quantile(millis, 0.99), Figure.LATE, 100.0 * late / millis.size());
    }
}
