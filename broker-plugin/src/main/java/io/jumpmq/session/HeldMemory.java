package io.jumpmq.session;

import io.jumpmq.broker.flow.ConnectionMemory;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** What one connection holds in memory: contents of its channels, halves of frames, output that its client has not read yet. */
public final class HeldMemory {
    private final ConnectionMemory all;
    private final ConnectionMemory.Share share;

    /** What the channels hold of contents: unfinished ones, those of transactions, those that wait to be written. */
    private long contentBytes;

    /** Of frames that are not whole. */
    private int unreadBytes;

    /** Of a connection that holds nothing yet. */
    public HeldMemory(ConnectionMemory all) {
        this.all = all;
        this.share = all.open();
    }

    /** The most that one connection may hold. */
    public long maxBytes() {
        return all.maxBytes();
    }

    /**
     * A channel holds so much more of contents that came, or less.
     *
     * @throws AmqpException CONTENT_TOO_LARGE when that is more than a connection may hold; then it does not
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

    /** A channel holds so much more of contents that wait to be written, or less. */
    public void keep(long bytes) {
        contentBytes += bytes;
    }

    /** So much of frames waits for the rest of them. */
    public void unread(int bytes) {
        unreadBytes = bytes;
    }

    /**
     * Tells what is held, output included.
     *
     * @return whether it has grown, and all connections together hold more than they may
     */
    public boolean tell(long unwrittenBytes) {
        long before = share.bytes();
        share.hold(contentBytes + unreadBytes + unwrittenBytes);
        return share.bytes() > before && share.isBeyond();
    }

    /** It holds nothing any more. */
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

    /** Whether it may take so much before it needs it. What it holds counts here, for it may not have told of it yet. */
    public boolean hasToSpare(long bytes) {
        return all.hasToSpare(contentBytes + bytes);
    }

    /** Whether it may take so much more now. */
    public boolean mayTake(long bytes) {
        return share.mayTake(bytes);
    }

    /** To be asked every second: whether it holds much, and has not got on for a while. */
    public boolean stalls() {
        return share.stalls();
    }

    /** {@link ConnectionMemory.Share#excuse}. */
    void excuse() {
        share.excuse();
    }

    /** Why it ends its connection. */
    public String beyond() {
        return "and all connections together exceed their limit of " + all.limitBytes() + " bytes";
    }

    @Override
    public String toString() {
        return "this connection holds " + share.bytes()
                + " bytes of memory in partially received, uncommitted or unread messages";
    }
}
