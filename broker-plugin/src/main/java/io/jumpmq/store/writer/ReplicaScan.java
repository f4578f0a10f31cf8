package io.jumpmq.store.writer;

import io.jumpmq.store.messages.MessageSegments.Slot;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Reads all messages of this node's replicas once a day, so that damage is found while another replica can still repair
 * it. Runs on the writing thread.
 */
final class ReplicaScan {
    /**
     * The delay before the first scan. It is much less than a day, so that a node that is restarted daily is scanned
     * too.
     */
    private static final long FIRST_AFTER_NANOS = TimeUnit.HOURS.toNanos(1);

    private static final long PERIOD_NANOS = TimeUnit.DAYS.toNanos(1);
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int STEP_BYTES = 4 << 20;
    private static final int STEP_MESSAGES = 4096;

    private final OpenQueues queues;
    private final ReadThreads reading;

    private final ArrayDeque<QueueLog> remaining = new ArrayDeque<>();

    /** The position at which the scan of the current queue continues. */
    private long from;

    private long nextPassAt;
    private long nextStepAt;
    private volatile boolean isReading;

    ReplicaScan(OpenQueues queues, ReadThreads reading, long nowNanos) {
        this.queues = queues;
        this.reading = reading;
        this.nextPassAt = nowNanos + FIRST_AFTER_NANOS;
        this.nextStepAt = nowNanos;
    }

    /** Starts reading the next batch of messages, if that is due. */
    void run(long nowNanos) {
        if (remaining.isEmpty() && nowNanos - nextPassAt >= 0) {
            nextPassAt = nowNanos + PERIOD_NANOS;
            remaining.addAll(queues.replicas());
        }
        if (!remaining.isEmpty() && !isReading && nowNanos - nextStepAt >= 0) {
            nextStepAt = nowNanos + STEP_NANOS;
            step();
        }
    }

    private void step() {
        isReading = true;
        int bytes = STEP_BYTES;
        int messages = STEP_MESSAGES;
        while (!remaining.isEmpty() && bytes > 0 && messages > 0) {
            QueueLog log = remaining.element();
            assert log.reader.segments().isWritten() : "the scan of queue " + log.queue + " may read unwritten records";
            List<Slot> slots = log.reader.segments().findAll(log.queue, from, messages, bytes);
            long end = slots.isEmpty() ? 0 : slots.get(slots.size() - 1).position() + 1;
            if (!slots.isEmpty()) {
                log.reader.thread().execute(log.reader.verify(slots));
                messages -= slots.size();
                bytes -= (int) slots.stream().mapToLong(Slot::readBytes).sum();
            } else {
                remaining.remove();
            }
            from = end;
        }
        reading.afterAll(() -> isReading = false);
    }
}
