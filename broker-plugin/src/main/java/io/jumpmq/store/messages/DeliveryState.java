package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import org.jspecify.annotations.Nullable;

/**
 * A message's state in four bytes. The lower bits are its {@linkplain Inventory#state delivery count and death}; one more says that
 * it was annotated. The two highest bits, the mark, say whether its priority is high for a quorum queue, so that a start need not
 * read the message. They are zero in records of a requeue, and in messages that earlier releases wrote.
 */
public final class DeliveryState {
    static final int ANNOTATED = 1 << 29;

    private static final int URGENCY_SHIFT = 30;

    /** The marks. Both known ones set the sign bit, with which earlier releases ignore a fate. */
    static final int UNMARKED = 0;

    /** Marks a state record. */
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

    /** The state in a message's record. */
    static int of(Stored message) {
        int state = of(message.deliveryCount(), message.death()) | (message.annotated() ? ANNOTATED : 0);
        return withMark(state, markOf(message.message().header().priority()));
    }

    /** Only the delivery count and the death. */
    static int deliveries(int fate) {
        return fate & (ANNOTATED - 1);
    }

    public static int count(int fate) {
        return Inventory.count(fate);
    }

    /** Null: it did not die. */
    public static @Nullable DeathReason reason(int fate) {
        return Inventory.death(deliveries(fate));
    }

    public static boolean isAnnotated(int fate) {
        return (fate & ANNOTATED) != 0;
    }
}
