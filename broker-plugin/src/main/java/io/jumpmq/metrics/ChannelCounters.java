package io.jumpmq.metrics;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The counters of one channel, or the totals of an event loop's channels: of all, or of those in one virtual host. Each
 * count also goes to the enclosing totals, which therefore include closed channels. The values only grow.
 */
public final class ChannelCounters {
    /** The upper bounds of the message size histogram, in bytes. The last bucket has no bound. */
    public static final List<Long> SIZE_BOUNDS =
            List.of(100L, 1_000L, 10_000L, 100_000L, 1_000_000L, 10_000_000L, 50_000_000L, 100_000_000L);

    private static final long[] BOUNDS =
            SIZE_BOUNDS.stream().mapToLong(Long::longValue).toArray();

    private final @Nullable ChannelCounters total;
    private final DeliveryCounters classic = new DeliveryCounters();
    private final DeliveryCounters quorum = new DeliveryCounters();
    private long published;
    private long publishedToConfirm;
    private long routed;
    private long confirmed;
    private long returned;
    private long dropped;
    private final long[] sizes;
    private long bytes;
    private long channelsOpened;
    private long channelsClosed;

    private ChannelCounters(@Nullable ChannelCounters total, int sizeClasses) {
        this.total = total;
        this.sizes = new long[sizeClasses];
    }

    /** Creates the totals of a loop. */
    public static ChannelCounters ofLoop() {
        return new ChannelCounters(null, BOUNDS.length + 1);
    }

    /** Creates counters that also count in these totals. */
    public static ChannelCounters within(ChannelCounters total) {
        return new ChannelCounters(total, 0);
    }

    /** Counts a published message. */
    public void published(boolean toConfirm, int bodyBytes) {
        published++;
        if (toConfirm) {
            publishedToConfirm++;
        }
        if (total != null) {
            total.published(toConfirm, bodyBytes);
            return;
        }
        int size = 0;
        while (size < BOUNDS.length && bodyBytes > BOUNDS[size]) {
            size++;
        }
        sizes[size]++;
        bytes += bodyBytes;
    }

    /** Counts a message that was routed to at least one queue. */
    public void routed() {
        routed++;
        if (total != null) {
            total.routed();
        }
    }

    /** Counts an unroutable message, which was returned to its publisher or dropped. */
    public void unroutable(boolean wasReturned) {
        if (wasReturned) {
            returned++;
        } else {
            dropped++;
        }
        if (total != null) {
            total.unroutable(wasReturned);
        }
    }

    /** Counts confirmed messages. */
    public void confirmed(long count) {
        confirmed += count;
        if (total != null) {
            total.confirmed(count);
        }
    }

    /** Counts a delivery to a consumer. */
    public void delivered(boolean isQuorum, boolean noAck, boolean again) {
        of(isQuorum).delivered(noAck, again);
        if (total != null) {
            total.delivered(isQuorum, noAck, again);
        }
    }

    /** Counts a basic.get that returned a message. */
    public void got(boolean isQuorum, boolean noAck, boolean again) {
        of(isQuorum).got(noAck, again);
        if (total != null) {
            total.got(isQuorum, noAck, again);
        }
    }

    /** Counts a basic.get on an empty queue. */
    public void gotNothing(boolean isQuorum) {
        of(isQuorum).gotNothing();
        if (total != null) {
            total.gotNothing(isQuorum);
        }
    }

    /** Counts an acknowledged message. */
    public void acknowledged(boolean isQuorum) {
        of(isQuorum).acknowledged();
        if (total != null) {
            total.acknowledged(isQuorum);
        }
    }

    public void channelOpened() {
        channelsOpened++;
    }

    public void channelClosed() {
        channelsClosed++;
    }

    /** The delivery counters for one queue type. */
    public DeliveryCounters of(boolean isQuorum) {
        return isQuorum ? quorum : classic;
    }

    public long published() {
        return published;
    }

    /** The number of messages published in confirm mode. */
    public long publishedToConfirm() {
        return publishedToConfirm;
    }

    /** The number of messages that were routed to at least one queue. */
    public long messagesRouted() {
        return routed;
    }

    public long confirmed() {
        return confirmed;
    }

    /** The number of unroutable messages that were returned. */
    public long returned() {
        return returned;
    }

    /** The number of unroutable messages that were dropped. */
    public long dropped() {
        return dropped;
    }

    /**
     * The number of published messages in one bucket of {@link #SIZE_BOUNDS}, or in the extra bucket for larger ones.
     * Only a loop's totals count this.
     */
    public long ofSize(int sizeClass) {
        return sizes[sizeClass];
    }

    /** The total size of all published bodies. Only a loop's totals count this. */
    public long bytes() {
        return bytes;
    }

    /** Counted only in a loop's totals, not for a single channel. */
    public long channelsOpened() {
        return channelsOpened;
    }

    /** Counted only in a loop's totals, not for a single channel. */
    public long channelsClosed() {
        return channelsClosed;
    }
}
