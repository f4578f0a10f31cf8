package io.jumpmq.store.messages;

import io.jumpmq.broker.queue.DeathReason;
import io.jumpmq.broker.queue.Priorities;
import org.jspecify.annotations.Nullable;

/**
 * A message's delivery state in four bytes. The lower three count how often it was requeued. The upper one says why it died,
 * while it waits to be dead-lettered. The two highest bits, the mark, say whether its priority is high for a quorum queue, so that
 * a start need not read the message. They are zero in records of a requeue, and in messages that earlier releases wrote.
 */
public final class DeliveryState {
    private static final int REASON_SHIFT = 24;
    private static final int MAX_COUNT = (1 << REASON_SHIFT) - 1;

    private static final int URGENCY_SHIFT = 30;

    /** The marks. Both known ones set the sign bit, with which earlier releases ignore a fate. */
    static final int UNMARKED = 0;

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
        return Math.min(count, MAX_COUNT) | number(reason) << REASON_SHIFT;
    }

    public static int count(int fate) {
        return fate & MAX_COUNT;
    }

    /** Null: it did not die. */
    public static @Nullable DeathReason reason(int fate) {
        int number = withMark(fate, UNMARKED) >>> REASON_SHIFT;
        for (DeathReason reason : DeathReason.values()) {
            if (number(reason) == number) {
                return reason;
            }
        }
        return null;
    }

    private static int number(@Nullable DeathReason reason) {
        return reason == null
                ? 0
                : switch (reason) {
                    case REJECTED -> 1;
                    case EXPIRED -> 2;
                    case MAXLEN -> 3;
                    case DELIVERY_LIMIT -> 4;
                };
    }
}
