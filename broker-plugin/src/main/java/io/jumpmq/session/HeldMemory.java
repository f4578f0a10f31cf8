package io.jumpmq.session;

import io.jumpmq.broker.flow.BufferPool;
import io.jumpmq.broker.flow.ConnectionMemory;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import org.jspecify.annotations.Nullable;

/**
 * Counts one connection's buffered input and output against two memory pools, one for each direction, that all
 * connections of the node share.
 */
public final class HeldMemory {
    /** The most bytes that one read from the socket can add to the buffered input. */
    private static final int READ_BYTES = 64 << 10;

    private final ConnectionMemory all;
    private final BufferPool.Account input;
    private final BufferPool.Account output;

    /** The bytes of partly received and uncommitted messages. */
    private long contentBytes;

    /** The bytes of partly received frames. */
    private int unreadBytes;

    /** The input memory that the connection waits for; 0 if it does not wait. */
    private long wantedBytes;

    /**
     * Input memory that the connection waited for and was granted, but has not filled yet. It counts as used, so that
     * the same free memory is not granted to every waiting connection.
     */
    private long reservedBytes;

    /** The input memory in use at the last {@link #report}. */
    private long reportedInputBytes;

    /** The bytes of deliveries that wait to be written. */
    private long keptBytes;

    private long unwrittenBytes;

    public HeldMemory(ConnectionMemory all) {
        this.all = all;
        this.input = all.input().open();
        this.output = all.output().open();
    }

    // Input.

    /** The most input memory that one connection may hold. */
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
        if (bytes < 0) {
            wantedBytes = 0;
            reservedBytes = 0;
        } else {
            reservedBytes = Math.max(0, reservedBytes - bytes);
        }
        if (bytes > READ_BYTES) {
            input.hold(inputBytes()); // Report to the pool now, before other loops ask it for memory.
        }
    }

    /** Whether there is memory for the rest of a message. If not, the socket is not read again until there is. */
    public boolean mayReceive(long restBytes) {
        long more = restBytes - reservedBytes;
        boolean may = more <= 0 || input.mayTake(inputBytes() - input.bytes() + more);
        wantedBytes = may ? 0 : more;
        return may;
    }

    /**
     * Whether there is enough input memory to read the socket. No more is needed while the connection fills a buffer
     * that was already granted.
     */
    boolean mayRead() {
        if (wantedBytes == 0) {
            if (!input.exceedsGrant() || input.mayTake(READ_BYTES)) {
                return true;
            }
            wantedBytes = READ_BYTES;
        }
        if (!input.mayTake(wantedBytes)) {
            input.excuse();
            return false;
        }
        reservedBytes += wantedBytes;
        wantedBytes = 0;
        input.hold(inputBytes());
        return true;
    }

    /** Whether the connection may leave this much input undecoded, although it could decode it. */
    boolean mayPostpone(int bytes) {
        return input.canSpare(contentBytes + bytes);
    }

    /** Whether the connection is waiting for input memory. */
    boolean awaitsInputMemory() {
        return wantedBytes > 0;
    }

    /** Notes how many bytes were decoded, and how many remain in partial frames. */
    void decoded(int bytes, int remainingBytes) {
        input.progressed(bytes);
        unreadBytes = remainingBytes;
    }

    /**
     * Records that the broker itself has stopped reading the connection, for a reason other than memory, so that {@link
     * #checkProgress} does not blame the client for sending nothing.
     */
    void excuseInput() {
        input.excuse();
    }

    private long inputBytes() {
        return contentBytes + unreadBytes + reservedBytes;
    }

    // Output.

    /** Counts content that waits to be written; a negative amount releases it. */
    public void keep(long bytes) {
        keptBytes += bytes;
    }

    /** Whether there is memory to write this much. */
    boolean mayWrite(int bytes) {
        boolean may = output.mayTake(bytes);
        if (!may && unwrittenBytes == 0) {
            output.excuse();
        }
        return may;
    }

    /** Counts a large write at once, because other connections may ask for memory before the next {@link #report}. */
    void willWrite(int bytes) {
        if (bytes > READ_BYTES) {
            output.hold(output.bytes() + bytes);
        }
    }

    // Input and output.

    /**
     * Reports the connection's memory usage to the pools. Returns a reason to close the connection if its usage has
     * grown while a pool is beyond its hard limit, and otherwise null.
     */
    @Nullable String report(long newUnwrittenBytes) {
        output.progressed(Math.max(0, unwrittenBytes - newUnwrittenBytes));
        unwrittenBytes = newUnwrittenBytes;
        boolean hasInputGrown = inputBytes() > reportedInputBytes;
        boolean hasOutputGrown = keptBytes + unwrittenBytes > output.bytes();
        reportedInputBytes = inputBytes();
        input.hold(reportedInputBytes);
        output.hold(keptBytes + unwrittenBytes);
        if (hasInputGrown && input.isBeyondLimit()) {
            return describeInput() + beyond(all.input());
        }
        return hasOutputGrown && output.isBeyondLimit() ? describeOutput() + beyond(all.output()) : null;
    }

    /**
     * Called every second. Returns a reason to close the connection if its client has {@linkplain
     * BufferPool.Account#stalls stalled}: it has almost stopped sending or reading, while the connection holds memory
     * that others wait for. Otherwise returns null.
     */
    @Nullable String checkProgress() {
        if (contentBytes == 0) {
            reservedBytes = 0;
        }
        if (input.stalls()) {
            return describeInput() + stalled("sent", all.input());
        }
        return output.stalls() ? describeOutput() + stalled("read", all.output()) : null;
    }

    private String describeInput() {
        return "this connection holds " + input.bytes()
                + " bytes of memory in partially received or uncommitted messages";
    }

    private String describeOutput() {
        return "this connection holds " + output.bytes() + " bytes of memory in output that its client has not read";
    }

    private static String beyond(BufferPool pool) {
        return ", and all connections together exceed their limit of " + pool.hardLimitBytes() + " bytes";
    }

    private static String stalled(String verb, BufferPool pool) {
        return ", and has " + verb + " less than " + BufferPool.MIN_PROGRESS_BYTES + " bytes in " + pool.stallSeconds()
                + " s while other connections wait for memory";
    }

    /** Stops counting the buffers, which the caller is about to free. */
    public void release() {
        wantedBytes = 0;
        reservedBytes = 0;
        input.release();
        output.release();
    }
}
