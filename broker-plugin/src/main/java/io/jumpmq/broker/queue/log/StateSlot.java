package io.jumpmq.broker.queue.log;

/** The kinds of state that a queue keeps in its {@link StateRecords}. */
public enum StateSlot {
    PAUSES(1),
    BARRIERS(2),
    ASSIGNMENTS(3),
    /** The ids in the deduplication window. Unlike the others, they take many records. */
    IDS(4);

    /** It is stored, so it must not change. */
    final byte number;

    StateSlot(int number) {
        this.number = (byte) number;
    }
}
