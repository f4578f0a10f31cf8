package io.jumpmq.broker.queue.stats;

import io.jumpmq.broker.queue.stored.DeathReason;
import java.util.Arrays;

/**
 * What a queue has done since it was created. Each number only grows. Written on the queue's loop; another thread may
 * read at any time and sees each number as it was a moment ago.
 */
public final class QueueCounters {
    private static final int NUMBERS = 17;

    private long published;
    private long refused;
    private long delivered;
    private long deliveredNoAck;
    private long got;
    private long gotNoAck;
    private long getEmpty;
    private long redelivered;
    private long acknowledged;
    private long rejected;
    private long expired;
    private long tooMany;
    private long deliveredTooOften;
    private long duplicates;
    private long evictedIds;
    private long ids;
    private long windowMillis;

    /** Of a queue that has done nothing yet. */
    public QueueCounters() {}

    /** All {@link #numbers} of a queue elsewhere; some may be missing if its node knows fewer. */
    public static QueueCounters of(long[] numbers) {
        long[] all = Arrays.copyOf(numbers, NUMBERS);
        QueueCounters counters = new QueueCounters();
        counters.published = all[0];
        counters.refused = all[1];
        counters.delivered = all[2];
        counters.deliveredNoAck = all[3];
        counters.got = all[4];
        counters.gotNoAck = all[5];
        counters.getEmpty = all[6];
        counters.redelivered = all[7];
        counters.acknowledged = all[8];
        counters.rejected = all[9];
        counters.expired = all[10];
        counters.tooMany = all[11];
        counters.deliveredTooOften = all[12];
        counters.duplicates = all[13];
        counters.evictedIds = all[14];
        counters.ids = all[15];
        counters.windowMillis = all[16];
        return counters;
    }

    /** All of them, for another node to {@linkplain #of know}: each has its place for good. */
    public long[] numbers() {
        return new long[] {
            published,
            refused,
            delivered,
            deliveredNoAck,
            got,
            gotNoAck,
            getEmpty,
            redelivered,
            acknowledged,
            rejected,
            expired,
            tooMany,
            deliveredTooOften,
            duplicates,
            evictedIds,
            ids,
            windowMillis
        };
    }

    public void countPublish() {
        published++;
    }

    public void countRefusal() {
        refused++;
    }

    public void countDelivery(boolean noAck) {
        if (noAck) {
            deliveredNoAck++;
        } else {
            delivered++;
        }
    }

    public void countGet(boolean noAck) {
        if (noAck) {
            gotNoAck++;
        } else {
            got++;
        }
    }

    public void countEmptyGet() {
        getEmpty++;
    }

    public void countRedelivery() {
        redelivered++;
    }

    public void countAcknowledgement() {
        acknowledged++;
    }

    public void countDuplicate() {
        duplicates++;
    }

    public void countEvictedId() {
        evictedIds++;
    }

    /** Records how many ids the deduplication window holds, and its length in effect. These two numbers can fall. */
    public void recordWindow(long idCount, long millis) {
        ids = idCount;
        windowMillis = millis;
    }

    public void died(DeathReason reason) {
        switch (reason) {
            case REJECTED -> rejected++;
            case EXPIRED -> expired++;
            case MAXLEN -> tooMany++;
            case DELIVERY_LIMIT -> deliveredTooOften++;
        }
    }

    /** Messages that came in, those refused not counted. */
    public long published() {
        return published;
    }

    /** Messages that were refused because the queue was full. */
    public long refused() {
        return refused;
    }

    /** Deliveries to consumers that acknowledge. */
    public long delivered() {
        return delivered;
    }

    /** Deliveries to consumers that do not acknowledge. */
    public long deliveredNoAck() {
        return deliveredNoAck;
    }

    /** Messages fetched one by one, to be acknowledged. */
    public long got() {
        return got;
    }

    /** Messages fetched one by one, not to be acknowledged. */
    public long gotNoAck() {
        return gotNoAck;
    }

    /** Attempts to fetch one when there was none. */
    public long getEmpty() {
        return getEmpty;
    }

    /** How many of all deliveries and fetches were not the message's first. */
    public long redelivered() {
        return redelivered;
    }

    public long acknowledged() {
        return acknowledged;
    }

    /** Messages that the deduplication window has discarded. */
    public long duplicates() {
        return duplicates;
    }

    /** Ids that have left the window early, for lack of memory. */
    public long evictedIds() {
        return evictedIds;
    }

    public long ids() {
        return ids;
    }

    public long windowMillis() {
        return windowMillis;
    }

    /** Messages that were dropped or dead-lettered for this reason. */
    public long deaths(DeathReason reason) {
        return switch (reason) {
            case REJECTED -> rejected;
            case EXPIRED -> expired;
            case MAXLEN -> tooMany;
            case DELIVERY_LIMIT -> deliveredTooOften;
        };
    }
}
