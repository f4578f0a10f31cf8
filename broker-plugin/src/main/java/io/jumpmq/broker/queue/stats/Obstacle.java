package io.jumpmq.broker.queue.stats;

import java.util.Locale;

/** What keeps a ready message of an elastic queue from leaving. If several things do, the first applies. */
public enum Obstacle {
    /** It has not been read from the log since a restart or a change, so its bucket or its wait is not known. */
    SORTING,

    /** Its tenant is paused, limited, or held back for an outage or a trial. */
    TENANT,

    /** It is newer than a change of a ring, for which the queue waits. */
    GATE,

    /** A parked key stops its line, because the node had no memory to park that key apart. */
    MEMORY,

    /** Its key is parked, or unsettled deliveries of its key or bucket must be settled first. */
    ORDER,

    /** The whole queue is paused or limited. */
    QUEUE,

    /** No consumer that may get it has room. */
    CONSUMER,

    /** It is paged out, and has not been read yet or cannot be read; or the assignment numbers for it are not stored yet. */
    DISK,

    NONE;

    /** Whether it also applies to the newer messages of the same tenant. */
    public boolean stopsLaterMessages() {
        return this == TENANT || this == GATE || this == QUEUE;
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
