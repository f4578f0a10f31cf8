package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;

/** The two priorities that a quorum queue tells apart, and by which a {@link MessageLog} can select what it loads. */
public enum Urgency {
    /** Priority 0 to 4, or none. */
    NORMAL,
    /** Priority 5 and above. */
    HIGH,
    /** Selects both. */
    ANY;

    private static final int HIGHEST_NORMAL_PRIORITY = 4;

    /** {@link #NORMAL} or {@link #HIGH}. */
    public static Urgency of(Message message) {
        return message.header().priority() > HIGHEST_NORMAL_PRIORITY ? HIGH : NORMAL;
    }

    /** The priorities that this selects. */
    public Priorities priorities() {
        return new Priorities(
                this == HIGH ? Priorities.QUORUM_HIGH : 0, this == NORMAL ? HIGHEST_NORMAL_PRIORITY : 255);
    }
}
