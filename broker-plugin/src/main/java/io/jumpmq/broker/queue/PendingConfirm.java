package io.jumpmq.broker.queue;

import org.jspecify.annotations.Nullable;

/** A publisher that waits for the log. Once it is answered it keeps no message in memory, however long those before it wait. */
final class PendingConfirm {
    /** The position of one that is answered. */
    static final long NOTHING = -1;

    private long position;
    private @Nullable PublishTicket ticket;

    PendingConfirm(long position, PublishTicket ticket) {
        this.position = position;
        this.ticket = ticket;
    }

    /** Up to where the log has to be durable. */
    long position() {
        return position;
    }

    /** {@link Publication#unconfirmed}. */
    int unconfirmed() {
        return ticket == null ? 0 : ticket.unconfirmed();
    }

    boolean isWaiting() {
        return ticket != null;
    }

    /** Answers that the outcome is unknown, if it has not answered. */
    void abandon() {
        if (ticket != null) {
            ticket.abandoned();
            ticket = null;
        }
    }

    /** Answers, if it has not. */
    void accept() {
        PublishTicket waiting = ticket;
        ticket = null;
        position = NOTHING;
        PublishTicket.accept(waiting);
    }
}
