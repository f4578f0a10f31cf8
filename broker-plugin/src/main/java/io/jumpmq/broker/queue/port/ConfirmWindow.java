package io.jumpmq.broker.queue.port;

import java.util.Arrays;

/**
 * Tracks the publisher confirms of one channel, by sequence number. A number is <i>open</i> until its outcome is known,
 * and then <i>settled</i>. It leaves the window once it and all earlier confirms are sent to the client.
 *
 * <p>Consecutive settled numbers from the oldest onwards are sent as one basic.ack with {@code multiple}. Those beyond
 * a number that is still open are sent one by one, so that a slow queue delays no other queue's confirms.
 */
public final class ConfirmWindow {
    /** Sends confirms to the client, as basic.ack and basic.nack. */
    public interface Output {
        void ack(long sequenceNumber, boolean multiple);

        void nack(long sequenceNumber);
    }

    private static final byte OPEN = 0;
    private static final byte ACKED = 1;
    private static final byte NACKED = 2;
    private static final byte TOLD = 3;

    /**
     * The states, indexed by sequence number modulo the array's length, which is a power of two. Slots outside the
     * window are OPEN.
     */
    private byte[] states = new byte[16];

    private long oldest = 1;
    private long next = 1;

    /** The settled numbers beyond an open one that have not been sent yet, in the order of arrival. */
    private long[] early = new long[8];

    private int earlyCount;

    /** A window whose first number is 1. */
    public ConfirmWindow() {}

    /** Opens the next sequence number. The first is 1. */
    public long open() {
        if (next - oldest == states.length) {
            grow();
        }
        return next++;
    }

    /** The oldest number that is open or whose confirm is unsent; the next one if there is none. */
    public long oldest() {
        return oldest;
    }

    /**
     * The size of the window: the count of numbers from {@link #oldest} on. It includes later numbers whose confirms
     * were already sent.
     */
    public int size() {
        return (int) (next - oldest);
    }

    public void settle(long sequenceNumber, boolean accepted) {
        int slot = slot(sequenceNumber);
        if (sequenceNumber < oldest || sequenceNumber >= next || states[slot] != OPEN) {
            throw new IllegalStateException(
                    "sequence number " + sequenceNumber + " was settled before, or never opened");
        }
        states[slot] = accepted ? ACKED : NACKED;
        if (sequenceNumber != oldest) {
            if (earlyCount == early.length) {
                early = Arrays.copyOf(early, earlyCount * 2);
            }
            early[earlyCount++] = sequenceNumber;
        }
    }

    /** Sends all confirms that are due. */
    public void flush(Output output) {
        flushInOrder(output);
        for (int i = 0; i < earlyCount; i++) {
            int slot = slot(early[i]);
            if (states[slot] == ACKED) {
                output.ack(early[i], false);
            } else {
                output.nack(early[i]);
            }
            states[slot] = TOLD;
        }
        earlyCount = 0;
    }

    /**
     * Sends the confirms up to the first open number.
     *
     * @return how many later numbers are settled but unsent
     */
    public int flushInOrder(Output output) {
        long lastAcked = 0;
        int acked = 0;
        for (; oldest < next && states[slot(oldest)] != OPEN; oldest++) {
            byte state = states[slot(oldest)];
            states[slot(oldest)] = OPEN;
            if (state == ACKED) {
                lastAcked = oldest;
                acked++;
            } else if (state == NACKED) {
                tellRun(lastAcked, acked, output);
                acked = 0;
                output.nack(oldest);
            }
        }
        tellRun(lastAcked, acked, output);
        int kept = 0;
        for (int i = 0; i < earlyCount; i++) {
            if (early[i] >= oldest) {
                early[kept++] = early[i];
            }
        }
        earlyCount = kept;
        return kept;
    }

    /**
     * Sends one basic.ack for {@code count} consecutive confirms. The range may span confirms that were already sent,
     * since {@code multiple} covers only outstanding numbers.
     */
    private static void tellRun(long last, int count, Output output) {
        if (count > 0) {
            output.ack(last, count > 1);
        }
    }

    private int slot(long sequenceNumber) {
        return (int) sequenceNumber & states.length - 1;
    }

    private void grow() {
        byte[] larger = new byte[states.length * 2];
        for (long number = oldest; number < next; number++) {
            larger[(int) number & larger.length - 1] = states[slot(number)];
        }
        states = larger;
    }
}
