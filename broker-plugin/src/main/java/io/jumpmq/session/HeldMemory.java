package io.jumpmq.session;

import io.jumpmq.broker.flow.ConnectionMemory;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** One connection's buffers: message contents, partial frames and unwritten output. */
public final class HeldMemory {
    private final ConnectionMemory all;
    private final ConnectionMemory.Share share;

    /** Partial messages, uncommitted messages, and deliveries that wait to be written. */
    private long contentBytes;

    /** Partial frames. */
    private int unreadBytes;

    public HeldMemory(ConnectionMemory all) {
        this.all = all;
        this.share = all.open();
    }

    /** The most that one connection may hold. */
    public long maxBytes() {
        return all.maxBytes();
    }

    /**
     * Counts received content; a negative amount releases it.
     *
     * @throws AmqpException CONTENT_TOO_LARGE, without counting it, above the connection's limit
     */
    public void hold(long bytes) {
        long max = maxBytes();
        if (bytes > 0 && contentBytes + bytes > max) {
            throw new AmqpException(
                    ReplyCode.CONTENT_TOO_LARGE,
                    "partially received and uncommitted messages of this connection would use " + (contentBytes + bytes)
                            + " bytes of memory, more than the limit of " + max + " per connection");
        }
        contentBytes += bytes;
    }

    /** Counts content that waits to be written; a negative amount releases it. */
    public void keep(long bytes) {
        contentBytes += bytes;
    }

    /** Sets the size of the partial frames. */
    public void unread(int bytes) {
        unreadBytes = bytes;
    }

    /** Reports the usage, and returns whether it has grown while all connections together exceed their limit. */
    public boolean tell(long unwrittenBytes) {
        long before = share.bytes();
        share.hold(contentBytes + unreadBytes + unwrittenBytes);
        return share.bytes() > before && share.isBeyond();
    }

    public void release() {
        share.hold(0);
        share.park(0);
    }

    /** {@link ConnectionMemory.Share#park}. */
    void park(long bytes) {
        share.park(bytes);
    }

    /** {@link ConnectionMemory#mayPark}. */
    boolean mayPark() {
        return all.mayPark();
    }

    /** Whether a buffer may be allocated in advance. Unreported content counts too. */
    public boolean hasToSpare(long bytes) {
        return all.hasToSpare(contentBytes + bytes);
    }

    /** {@link ConnectionMemory.Share#mayTake}. */
    public boolean mayTake(long bytes) {
        return share.mayTake(bytes);
    }

    /** {@link ConnectionMemory.Share#stalls}. */
    public boolean stalls() {
        return share.stalls();
    }

    /** {@link ConnectionMemory.Share#excuse}. */
    void excuse() {
        share.excuse();
    }

    /** The end of the error text for a connection that is closed at the shared limit. */
    public String beyond() {
        return "and all connections together exceed their limit of " + all.limitBytes() + " bytes";
    }

    @Override
    public String toString() {
        return "this connection holds " + share.bytes()
                + " bytes of memory in partially received, uncommitted or unread messages";
    }
}
