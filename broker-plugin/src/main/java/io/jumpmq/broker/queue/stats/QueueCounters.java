package io.jumpmq.broker.queue.stats;

import io.jumpmq.broker.queue.stored.DeathReason;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A queue's cumulative counters. The queue's loop writes them. Any thread may read them, and may see slightly stale
 * values.
 */
public final class QueueCounters {
    private static final int NUMBERS = 17;

    private @Nullable QueueCounters total;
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

    // Only the queue's leader has these.
    private long skipped;
    private long droppedFailures;

    public QueueCounters() {}

    /** Restores the counters from another node's {@link #numbers}. An older node may send fewer. */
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

    /** The counters as an array for {@link #of} on another node. A counter's index never changes. */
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

    /** Counts the accepted messages also in a loop's totals, which outlive the queue. */
    public void countPublishesIn(QueueCounters loop) {
        total = loop;
    }

    public void countPublish() {
        published++;
        if (total != null) {
            total.published++;
        }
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

    /**
     * Records how many ids the deduplication window holds, and its effective duration. Unlike the counters, these two
     * numbers can fall.
     */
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

    /** Notes that one of the rejected messages was skipped by an operator. */
    public void countSkip() {
        skipped++;
    }

    public void countDroppedFailure() {
        droppedFailures++;
    }

    /** The messages that consumers have rejected without requeue. */
    long rejectedByConsumers() {
        return rejected - skipped;
    }

    /**
     * The messages that were dropped after a reject or at the delivery limit, and the dead letters that found no queue
     * with room.
     */
    long droppedFailures() {
        return droppedFailures;
    }

    /** The messages that the queue has accepted. */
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

    /** The messages fetched by {@code basic.get} with acknowledgement. */
    public long got() {
        return got;
    }

    /** The messages fetched by {@code basic.get} without acknowledgement. */
    public long gotNoAck() {
        return gotNoAck;
    }

    /** The {@code basic.get} requests that found no message. */
    public long getEmpty() {
        return getEmpty;
    }

    /** The deliveries and fetches that were redeliveries. */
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
