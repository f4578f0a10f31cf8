package io.jumpmq.broker.queue.log;

import org.jspecify.annotations.Nullable;

/** A publisher that waits for the log. Once it is answered it keeps no message in memory, however long those before it wait. */
public final class PendingConfirm {
    /** The position of one that is answered. */
    public static final long NOTHING = -1;

    private long position;
    private @Nullable PublishTicket ticket;

    public PendingConfirm(long position, PublishTicket ticket) {
        this.position = position;
        this.ticket = ticket;
    }

    /** Up to where the log has to be durable. */
    public long position() {
        return position;
    }

    /** {@code Publication.unconfirmed}. */
    int unconfirmed() {
        return ticket == null ? 0 : ticket.unconfirmed();
    }

    public boolean isWaiting() {
        return ticket != null;
    }

    /** Answers that the outcome is unknown, if it has not answered. */
    public void abandon() {
        if (ticket != null) {
            ticket.abandoned();
            ticket = null;
        }
    }

    /** Answers, if it has not. */
    public void accept() {
        PublishTicket waiting = ticket;
        ticket = null;
        position = NOTHING;
        PublishTicket.accept(waiting);
    }
}
