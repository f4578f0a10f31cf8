package io.jumpmq.broker.queue.elastic.members;

import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.log.StateSlot;
import java.nio.ByteBuffer;

/**
 * Generates the values of the {@code x-assignment} header, which rise across all leaders of a queue. A leader writes a
 * limit to the log, and uses numbers below that limit only once the write is safe. The next leader starts at the limit.
 */
final class AssignmentNumbers {
    /** This many numbers are reserved at once. The next block is reserved when half of them are left. */
    private static final long BLOCK = 1 << 20;

    /**
     * The first number is at least the current time in milliseconds multiplied by this factor, so that numbers also
     * rise after a queue is redeclared or restored. The factor is small enough for the numbers to stay exact in
     * JavaScript.
     */
    private static final long NUMBERS_PER_MILLI = 1_000;

    private final QueueStorage storage;
    private final Runnable wake;
    private long next;
    private long recordedLimit;
    private long safeLimit;

    /** @param wake called when numbers have become available, or {@link #reserve} has something to do */
    AssignmentNumbers(QueueStorage storage, Runnable wake) {
        this.storage = storage;
        this.wake = wake;
    }

    /** Reserves more numbers if few are left. */
    void reserve(long nowMillis) {
        if (recordedLimit - next > BLOCK / 2) {
            return;
        } else if (recordedLimit == 0) {
            byte[] saved = storage.states().get(StateSlot.ASSIGNMENTS);
            next = Math.max(saved.length == 0 ? 0 : ByteBuffer.wrap(saved).getLong(), nowMillis * NUMBERS_PER_MILLI);
        }
        long limit = next + BLOCK;
        recordedLimit = limit;
        storage.states()
                .save(
                        StateSlot.ASSIGNMENTS,
                        ByteBuffer.allocate(Long.BYTES).putLong(limit).array());
        storage.log().whenSafe(() -> {
            safeLimit = Math.max(safeLimit, limit);
            wake.run();
        });
    }

    boolean hasNext() {
        return next < safeLimit;
    }

    long next() {
        long number = next++;
        if (recordedLimit - next == BLOCK / 2) {
            wake.run();
        }
        return number;
    }
}
