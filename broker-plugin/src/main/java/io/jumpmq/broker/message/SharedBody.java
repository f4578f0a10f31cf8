package io.jumpmq.broker.message;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the holders of a body that several queues share, so that the node counts its memory once: from the first
 * holder until the last one lets go. Any thread may use it.
 *
 * <p>The body counts as the memory of deliveries while any delivery holds it. So a shortage first makes the queues drop
 * it from their unsettled deliveries, as they would a body of their own.
 */
public final class SharedBody {
    /** How a body is held. */
    public enum Use {
        /** By a message in memory, whatever its state. */
        RESIDENT(1),
        /** By an unsettled delivery whose queue can drop the body from memory. */
        DELIVERED(1L << 32);

        /** What one such holder adds to {@link #holders}. */
        private final long unit;

        Use(long unit) {
            this.unit = unit;
        }
    }

    /** Receives the changes of the node's memory. */
    public interface Account {
        /**
         * Adds memory; negative amounts release it.
         *
         * @param bytes the change outside unsettled deliveries
         */
        void add(long bytes, long forDeliveries);
    }

    private final long bytes;
    private final boolean includesHeader;

    /** The number of holders for each {@link Use}, in the two halves of one value. */
    private final AtomicLong holders = new AtomicLong();

    SharedBody(long bytes, boolean includesHeader) {
        this.bytes = bytes;
        this.includesHeader = includesHeader;
    }

    /** Whether the message's header is large, and is counted with the body. */
    boolean includesHeader() {
        return includesHeader;
    }

    /** The memory that the body takes, with the header if that is large. */
    public long bytes() {
        return bytes;
    }

    public void hold(Use use, Account account) {
        change(use.unit, account);
    }

    /** Undoes one call of {@link #hold}. */
    public void release(Use use, Account account) {
        change(-use.unit, account);
    }

    private void change(long amount, Account account) {
        long after = holders.addAndGet(amount);
        long before = after - amount;
        long otherChange = otherBytes(after) - otherBytes(before);
        long deliveryChange = deliveryBytes(after) - deliveryBytes(before);
        if (otherChange != 0 || deliveryChange != 0) {
            account.add(otherChange, deliveryChange);
        }
    }

    private long otherBytes(long count) {
        return count > 0 && count < Use.DELIVERED.unit ? bytes : 0;
    }

    private long deliveryBytes(long count) {
        return count >= Use.DELIVERED.unit ? bytes : 0;
    }
}
