package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.stored.LogListener;

/** The kinds of state that a queue keeps in its {@link StateRecords}. */
public enum StateSlot {
    /** One record for each pause of a key. */
    PAUSES(1),
    BARRIERS(2),
    ASSIGNMENTS(3),
    /** The ids in the deduplication window, which are spread over many records. */
    IDS(4),

    /** An operator's pause of the whole queue. */
    QUEUE_PAUSE(5),

    /** One record for each pause of a key that has a duration. */
    TIMED_PAUSES(6),

    /** The names of an elastic queue's tenants, which are spread over many records. */
    TENANTS(7),

    /** The stamps by which a new leader recognizes publishes that other nodes resend. */
    STAMPS(9),

    /** The position of an ordered ring's gate, and when it released which messages. */
    GATE(8),
    /** From which position on the messages were stored under the current key and tenant. */
    KEY_CHANGE(10),
    /** One record for each back-off of a tenant or of the whole queue. */
    BACK_OFFS(11),

    /** The positions of the latest messages that an operator has skipped while a consumer had them. */
    SKIPPED(12);

    /** The slot's number in stored records. It must not change. */
    final byte number;

    StateSlot(int number) {
        this.number = (byte) number;
    }

    /** Whether a state record belongs to this slot. */
    public boolean has(LogListener.Stored record) {
        return StateFormat.kindOf(record.message()) == number;
    }
}
