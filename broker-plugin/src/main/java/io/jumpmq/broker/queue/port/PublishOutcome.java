package io.jumpmq.broker.queue.port;

import io.jumpmq.metrics.DropReason;
import org.jspecify.annotations.Nullable;

/** The result of a publish. The constants are ordered from best to worst. */
public enum PublishOutcome {
    /** The message was routed to no queue. Only a publication without queues gets this. */
    UNROUTABLE,
    /** The queue has the message, and has stored it if it must. */
    ACCEPTED,
    /** A queue was deleted after the message was routed to it, and does not have the message. */
    DELETED,
    /** A queue is full and refuses new messages. */
    REFUSED,
    /** A queue cannot be reached, and does not have the message. */
    UNREACHABLE,

    /**
     * The queue does not have the message, because its route has changed since it was sent, or it follows a refused
     * message of its round. The publisher's fence or transfer sends it again.
     */
    STALE,
    /**
     * The queue may or may not have the message: the link to it was lost before it answered, or its leader stopped
     * leading before the message was safe.
     */
    UNKNOWN;

    /**
     * The reason under which the message is counted as dropped if its publisher does not learn of this outcome; null if
     * it was not dropped.
     */
    public @Nullable DropReason dropReason() {
        return switch (this) {
            case ACCEPTED -> null;
            case UNROUTABLE -> DropReason.UNROUTABLE;
            case DELETED -> DropReason.QUEUE_DELETED;
            case REFUSED -> DropReason.MAXLEN;
            case UNREACHABLE, STALE -> DropReason.UNREACHABLE;
            case UNKNOWN -> DropReason.LINK_LOST;
        };
    }
}
