package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a stored message's state in four bytes. The lower bits hold its {@linkplain Inventory#state delivery count
 * and dead-letter reason}, and one more bit says that a consumer has changed its annotations. The two highest bits are
 * called the <i>mark</i>. They say whether a quorum queue treats the message's priority as normal or high, so that
 * startup need not read the message to sort it. The mark is zero in the records of requeues, and in messages that
 * earlier releases wrote.
 */
public final class DeliveryState {
    static final int ANNOTATED = 1 << 29;

    private static final int URGENCY_SHIFT = 30;

    /**
     * The values of the mark. {@link #NORMAL} and {@link #HIGH} both set the sign bit, and earlier releases ignore a
     * negative state.
     */
    static final int UNMARKED = 0;

    /** The mark of a state record, which holds a queue's own state instead of a client's message. */
    static final int STATE = 1;

    static final int NORMAL = 2;
    static final int HIGH = 3;

    private DeliveryState() {}

    static int markOf(int priority) {
        return priority >= Priorities.QUORUM_HIGH ? HIGH : NORMAL;
    }

    static int mark(int fate) {
        return fate >>> URGENCY_SHIFT;
    }

    static int withMark(int fate, int mark) {
        return (fate & ((1 << URGENCY_SHIFT) - 1)) | (mark << URGENCY_SHIFT);
    }

    public static int of(int count, @Nullable DeathReason reason) {
        return Inventory.state(count, reason);
    }

    /** Returns the state to store in a message's record. */
    static int of(Stored message) {
        int state = of(message.deliveryCount(), message.death()) | (message.annotated() ? ANNOTATED : 0);
        return withMark(state, markOf(message.message().header().priority()));
    }

    /** Returns a state without its mark and flags: only the delivery count and the dead-letter reason. */
    static int deliveries(int fate) {
        return fate & (ANNOTATED - 1);
    }

    public static int count(int fate) {
        return Inventory.count(fate);
    }

    /** The reason why the message awaits dead-lettering; null if it does not. */
    public static @Nullable DeathReason reason(int fate) {
        return Inventory.death(deliveries(fate));
    }

    public static boolean isAnnotated(int fate) {
        return (fate & ANNOTATED) != 0;
    }
}
