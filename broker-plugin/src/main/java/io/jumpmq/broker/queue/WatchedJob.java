package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.consumer.ChannelReport;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.stats.LateMessage;
import org.jspecify.annotations.Nullable;

/**
 * A message that the reviews of {@link ConsumerJobs} have found in a handler. A plain queue is not told of a consumer timeout, which
 * looks like a requeue. So this follows the message through all deliveries that <i>last</i>: those that two reviews have seen.
 *
 * <p>A delivery's time does not run while it waits behind the deliveries of its channel's other consumers. It hangs there only while
 * that channel is stalled, and that leaves no trace.
 */
final class WatchedJob {
    /** A deployment may interrupt a long job once, so the times of a message's deliveries add up only from this one on. */
    private static final int REPEATED = 3;

    /** The reviews may miss this much of a delivery's time, at its beginning and its end together. */
    private static final long UNSEEN_MILLIS = 5_000;

    final long position;
    final byte[] key;
    private final long firstSeenMillis;

    private int deliveries;
    private long earlierMillis;

    // The times are kept instead of a verdict, because a policy may change what the queue allows.
    private long longestMillis;
    private long longestRedeliveryMillis;

    // Its latest delivery.
    private int attempt;
    private boolean isRedelivery;
    private @Nullable String consumerTag;
    private long deliveredMillis;
    private long heldMillis;
    private boolean isHeld;

    // When a review first saw that delivery, and whether it waits in its channel's line.
    private long seenMillis;
    private boolean isInLine;

    // Since when its channel has been stalled ahead of it, for how long, and the longest such time.
    private long stalledSinceMillis;
    private long stalledMillis;
    private long longestStallMillis;

    // How many deliveries its consumer had settled at the last review, and since when it owes one of its others.
    private int settled;
    private boolean wasPassed;
    private long owesSinceMillis;

    WatchedJob(long position, byte[] key, long nowMillis) {
        this.position = position;
        this.key = key;
        this.firstSeenMillis = nowMillis;
    }

    /** Whether a delivery continues this job. After one that has ended quickly, the message fails instead of hanging. */
    boolean isContinuedBy(int newAttempt) {
        return newAttempt == attempt || heldMillis > 0;
    }

    /** @param timeoutMillis the queue's own consumer timeout, or 0 */
    void seen(DeliveryScan.Held held, long timeoutMillis, long nowMillis) {
        QueueConsumer consumer = held.entry().consumer();
        int settledNow = consumer == null ? 0 : consumer.delivered() - consumer.unacknowledged();
        if (held.attempt() != attempt) {
            returned(timeoutMillis);
            attempt = held.attempt();
            isRedelivery = held.entry().redelivered();
            consumerTag = consumer == null ? null : consumer.tag();
            deliveries++;
            earlierMillis += heldMillis;
            deliveredMillis = nowMillis;
            seenMillis = nowMillis;
            longestStallMillis = 0;
            settled = settledNow;
            wasPassed = false;
        }
        if (settledNow != settled
                || (consumer != null
                        && (consumer.unacknowledged() == 1 || consumer.channel().isBusyElsewhere(nowMillis)))) {
            owesSinceMillis = nowMillis;
        }
        wasPassed |= settledNow != settled;
        settled = settledNow;
        isHeld = true;
        if (consumer != null && consumer.channel().hasReachedNone(nowMillis)) {
            waitsInLine(consumer.channel(), nowMillis);
        } else {
            leaveLine();
            lasted(nowMillis - deliveredMillis);
        }
    }

    private void waitsInLine(ChannelReport channel, long nowMillis) {
        isInLine = true;
        deliveredMillis = Math.max(deliveredMillis, channel.waitedMillis());
        heldMillis = 0;
        stalledMillis = Math.min(channel.stalledMillis(nowMillis), nowMillis - seenMillis);
        stalledSinceMillis = nowMillis - stalledMillis;
        longestStallMillis = Math.max(longestStallMillis, stalledMillis);
    }

    private void leaveLine() {
        isInLine = false;
        stalledMillis = 0;
    }

    private void lasted(long millis) {
        heldMillis = millis;
        boolean addsUp = deliveries >= REPEATED && millis > 0; // A delivery that one review has seen may end at once.
        longestMillis = Math.max(longestMillis, millis + (addsUp ? earlierMillis : 0));
        longestRedeliveryMillis = Math.max(longestRedeliveryMillis, isRedelivery ? millis : 0);
    }

    /**
     * Notes that it waits for its next delivery, or behind another one. A delivery that has ended at about the consumer timeout has
     * lasted for all of it. Returns whether the job is still worth watching.
     */
    boolean returned(long timeoutMillis) {
        if (heldMillis > 0 && heldMillis < timeoutMillis && heldMillis + UNSEEN_MILLIS >= timeoutMillis) {
            lasted(timeoutMillis);
        }
        isHeld = false;
        leaveLine();
        return heldMillis > 0;
    }

    boolean hangs(long allowedMillis) {
        return Math.max(longestMillis, stalledMillis) >= allowedMillis;
    }

    /** Whether it hangs only because its channel is stalled at a delivery of another consumer. */
    boolean isBlocked(long allowedMillis) {
        return isInLine && longestMillis < allowedMillis;
    }

    /** Whether a redelivery has had all its time. Shorter ones may end because the consumer keeps crashing or being restarted. */
    boolean hangsAgain(long allowedMillis) {
        return longestRedeliveryMillis >= allowedMillis;
    }

    /** Whether its consumer has settled later deliveries, and keeps doing so if it has any. */
    boolean isPassed(long nowMillis) {
        return isHeld && wasPassed && nowMillis - owesSinceMillis < LateMessage.LATE_MILLIS;
    }

    boolean isHeld() {
        return isHeld;
    }

    int deliveries() {
        return deliveries;
    }

    /** The time of its latest delivery in a handler, or of the longest job ahead of it in its channel's line. */
    long neededMillis(long nowMillis) {
        return Math.max(nowMillis - deliveredMillis, longestStallMillis);
    }

    /** When its hang began. The time in a channel's line that moved does not count. */
    long sinceMillis() {
        return deliveries > 1 ? firstSeenMillis : isInLine ? stalledSinceMillis : deliveredMillis;
    }

    @Nullable String consumerTag() {
        return consumerTag;
    }
}
