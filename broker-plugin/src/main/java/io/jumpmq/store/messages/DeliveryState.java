package io.jumpmq.store.messages;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.DeathReason;
import io.jumpmq.broker.queue.Urgency;
import org.jspecify.annotations.Nullable;

/**
 * What the log tells of a message's life, in four bytes: in the upper one why it died, if it is kept until its dead letter
 * is safe, and in the lower three how often it came back. The two highest bits are its {@link Urgency}, so that a start knows it
 * without reading the message. They are zero in notes of a return, and in messages that earlier releases wrote.
 */
public final class DeliveryState {
    private static final int REASON_SHIFT = 24;
    private static final int MAX_COUNT = (1 << REASON_SHIFT) - 1;

    private static final int URGENCY_SHIFT = 30;

    /** The marks of urgency. Both known ones set the sign bit, with which earlier releases ignore a fate. */
    static final int UNMARKED = 0;

    static final int NORMAL = 2;
    static final int HIGH = 3;

    private DeliveryState() {}

    static int markOf(Message message) {
        return Urgency.of(message) == Urgency.HIGH ? HIGH : NORMAL;
    }

    static int mark(int fate) {
        return fate >>> URGENCY_SHIFT;
    }

    static int withMark(int fate, int mark) {
        return (fate & ((1 << URGENCY_SHIFT) - 1)) | (mark << URGENCY_SHIFT);
    }

    /** Whether a message with this mark is selected; an unmarked one counts as normal. */
    static boolean selects(Urgency urgency, int mark) {
        return urgency.selects(mark == HIGH ? Urgency.HIGH : Urgency.NORMAL);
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
