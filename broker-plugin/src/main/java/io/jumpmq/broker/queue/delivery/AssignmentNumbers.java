package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.log.StateSlot;
import java.nio.ByteBuffer;

/**
 * Generates the values of the {@code x-assignment} header, which rise across all leaders of a queue. A leader writes a
 * limit to the log, and uses numbers below that limit only once the write is safe. The next leader starts at the limit.
 */
public final class AssignmentNumbers {
    public static final String HEADER = "x-assignment";

    /**
     * The first number after a gap is at least the current time in milliseconds multiplied by this factor, so that numbers also
     * rise after a queue is redeclared or restored. The factor is small enough for the numbers to stay exact in
     * JavaScript.
     */
    private static final long NUMBERS_PER_MILLI = 1_000;

    private final QueueStorage storage;
    private final long block;
    private final Runnable wake;
    private long next;
    private long recordedLimit;
    private long safeLimit;

    /**
     * @param block this many numbers are reserved at once. The next block is due when half of them are left
     * @param wake called when numbers have become available, or {@link #reserve} has something to do
     */
    public AssignmentNumbers(QueueStorage storage, long block, Runnable wake) {
        this.storage = storage;
        this.block = block;
        this.wake = wake;
    }

    /** Reserves more numbers if few are left. */
    public void reserve(long nowMillis) {
        if (recordedLimit - next > block / 2) {
            return;
        } else if (next == recordedLimit) {
            byte[] saved = storage.states().get(StateSlot.ASSIGNMENTS);
            next = Math.max(saved.length == 0 ? 0 : ByteBuffer.wrap(saved).getLong(), nowMillis * NUMBERS_PER_MILLI);
        }
        long limit = next + block;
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

    public boolean hasNext() {
        return next < safeLimit;
    }

    /** Gives up the reserved numbers, so that the next one is not older than this call. */
    void discard() {
        next = recordedLimit;
    }

    public long next() {
        long number = next++;
        if (recordedLimit - next == block / 2) {
            wake.run();
        }
        return number;
    }
}
