package io.jumpmq.broker.queue.log;

import io.jumpmq.broker.queue.port.PublishSource;
import org.jspecify.annotations.Nullable;

/**
 * Receives a queue's answer to one publish, from which the publisher confirm is derived. The queue calls exactly one
 * method, once, on its loop.
 */
public interface PublishTicket {
    /** The queue has accepted the message: it is stored if it must be, or has already been consumed. */
    void accepted();

    /** The queue is full and refuses new messages. */
    void refused();

    /** The queue stopped leading before the message was safe. Its successor may or may not have it. */
    void abandoned();

    /** How many confirms the publisher was waiting for at this publish; see {@code Publication.unconfirmed}. */
    default int unconfirmed() {
        return 0;
    }

    default PublishSource source() {
        return PublishSource.CLIENT;
    }

    /** Accepts the publish, if it has a ticket. */
    static void accept(@Nullable PublishTicket ticket) {
        if (ticket != null) {
            ticket.accepted();
        }
    }
}
