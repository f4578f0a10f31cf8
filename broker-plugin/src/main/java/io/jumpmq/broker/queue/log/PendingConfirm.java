package io.jumpmq.broker.queue.log;

import org.jspecify.annotations.Nullable;

/**
 * A publisher confirm that waits until its message is durable. Once it is sent, it no longer refers to the message,
 * although this object stays queued behind earlier confirms.
 */
public final class PendingConfirm {
    /** The position of a confirm that has been answered. */
    public static final long NOTHING = -1;

    private long position;
    private @Nullable PublishTicket ticket;

    public PendingConfirm(long position, PublishTicket ticket) {
        this.position = position;
        this.ticket = ticket;
    }

    /** The position up to which the log must be durable. */
    public long position() {
        return position;
    }

    /** How many confirms the publisher was waiting for at this publish; see {@code Publication.unconfirmed}. */
    int unconfirmed() {
        return ticket == null ? 0 : ticket.unconfirmed();
    }

    public boolean isWaiting() {
        return ticket != null;
    }

    /** Answers that the outcome is unknown, unless it has already answered. */
    public void abandon() {
        if (ticket != null) {
            ticket.abandoned();
            ticket = null;
        }
    }

    /** Confirms the publish, unless it has already answered. */
    public void accept() {
        PublishTicket waiting = ticket;
        ticket = null;
        position = NOTHING;
        PublishTicket.accept(waiting);
    }
}
