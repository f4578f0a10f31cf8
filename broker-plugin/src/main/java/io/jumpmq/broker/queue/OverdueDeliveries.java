package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.BucketBacklog;
import io.jumpmq.broker.queue.elastic.KeyLookup;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.stats.HungMessage;
import io.jumpmq.broker.queue.stats.StuckFigures;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds deliveries that stay unacknowledged, by a periodic review. A plain queue keeps no delivery times, so only its
 * head (the oldest unacknowledged message) has an age, which counts from the first review that saw it.
 */
final class OverdueDeliveries {
    /** Workers that wait for one service stop at different times, so one counts as stalled before it is listed. */
    private static final long STALL_MILLIS = KeyOperations.OVERDUE_MILLIS / 2;

    private final Backlog ready;
    private final UnackedMessages unacked;
    private final Retries retries;

    // The position of a plain queue's head at the last review.
    private long headPosition = -1;
    private int headAttempt;
    private long headSinceMillis;

    // The number of overdue keys at the last review, in an elastic queue or a ring's plain queue.
    private volatile int keys;
    private volatile @Nullable HungMessage hangsAgain;
    private volatile long oldestSinceMillis = QueueEntry.NEVER;

    OverdueDeliveries(Backlog ready, UnackedMessages unacked, Retries retries) {
        this.ready = ready;
        this.unacked = unacked;
        this.retries = retries;
    }

    void review(long nowMillis) {
        retries.review(nowMillis);
        if (ready instanceof BucketBacklog) {
            List<QueueEntry> overdue = find(KeyOperations.OVERDUE_MILLIS, nowMillis);
            oldestSinceMillis = overdue.isEmpty() ? QueueEntry.NEVER : nowMillis - ageMillis(overdue.get(0), nowMillis);
            keys = overdue.size();
            hangsAgain = overdue.isEmpty() ? null : firstToBlame(overdue, nowMillis);
        } else if (!isHeadHeld()) {
            headPosition =
                    unacked.entries().mapToLong(QueueEntry::position).min().orElse(-1);
            headAttempt = unacked.attemptAt(headPosition);
            headSinceMillis = nowMillis;
        }
    }

    /** Takes over the result of {@link HungDeliveries}: the number of hung messages that are not failing too, and the oldest hang. */
    void setUnlisted(int count, long sinceMillis) {
        oldestSinceMillis = sinceMillis;
        keys = count;
    }

    private @Nullable HungMessage firstToBlame(List<QueueEntry> overdue, long nowMillis) {
        return overdue.stream()
                .filter(QueueEntry::redelivered)
                .filter(mayBeBlameless(nowMillis).negate())
                .findFirst()
                .map(entry -> new HungMessage(ready.keyOf(entry.message()), entry.position()))
                .orElse(null);
    }

    private boolean isHeadHeld() {
        return headPosition >= 0 && unacked.attemptAt(headPosition) == headAttempt;
    }

    /** A plain queue's head, if its consumer has held it since the last review. */
    Stream<QueueEntry> head() {
        return isHeadHeld() ? unacked.entries().filter(entry -> entry.position() == headPosition) : Stream.empty();
    }

    /**
     * Returns one unsettled delivery of at least this age for each key that is not failing or paused. It omits the
     * deliveries that are extended, or only wait in the prefetch of a consumer that is working.
     *
     * <p>They are in the order of delivery, also within a millisecond. A consumer with one handler hangs on the first,
     * and has not begun the others.
     */
    List<QueueEntry> find(long minAgeMillis, long nowMillis) {
        Set<Long> seen = new HashSet<>();
        return heldFor(minAgeMillis, nowMillis)
                .sorted(orderOfDelivery(nowMillis))
                .filter(entry -> {
                    long id = ready.keyId(entry.message(), entry.position());
                    return retries.stuckKey(id) == null && seen.add(id);
                })
                .toList();
    }

    private Stream<QueueEntry> heldFor(long minAgeMillis, long nowMillis) {
        Set<QueueConsumer> extended = unacked.extendedConsumers();
        return (ready instanceof BucketBacklog ? unacked.entries() : head())
                .filter(entry -> ageMillis(entry, nowMillis) >= minAgeMillis)
                .filter(entry -> !unacked.isExtended(entry))
                .filter(entry -> !extended.contains(entry.consumer()) || ElasticMember.isPassed(entry))
                .filter(entry -> !KeyLookup.waitsInPrefetch(entry, minAgeMillis, nowMillis));
    }

    private Comparator<QueueEntry> orderOfDelivery(long nowMillis) {
        return Comparator.comparingLong((QueueEntry entry) -> -ageMillis(entry, nowMillis))
                .thenComparingInt(entry -> unacked.attemptAt(entry.position()));
    }

    /**
     * Returns a test of whether something else than its message may keep a delivery unsettled. The message is to blame
     * if its consumer has passed it. So is a consumer's first, unless the consumer may hang on a message that is gone, or
     * another consumer has stalled too, which points to their service.
     */
    Predicate<QueueEntry> mayBeBlameless(long nowMillis) {
        Set<QueueConsumer> stalled = heldFor(STALL_MILLIS, nowMillis)
                .filter(entry -> !ElasticMember.isPassed(entry))
                .flatMap(entry -> Stream.ofNullable(entry.consumer()))
                .collect(Collectors.toSet());
        Map<QueueConsumer, QueueEntry> firsts = new HashMap<>();
        BinaryOperator<QueueEntry> earlier = BinaryOperator.minBy(orderOfDelivery(nowMillis));
        unacked.entries().forEach(entry -> {
            QueueConsumer consumer = entry.consumer();
            if (consumer != null
                    && !consumer.mayHangOnSkipped()
                    && stalled.stream().allMatch(consumer::equals)) {
                firsts.merge(consumer, entry, earlier);
            }
        });
        return entry -> entry.consumer() != null
                && !entry.equals(firsts.get(entry.consumer()))
                && !ElasticMember.isPassed(entry);
    }

    long ageMillis(QueueEntry entry, long nowMillis) {
        return ready instanceof BucketBacklog ? entry.unsettledMillis(nowMillis) : nowMillis - headSinceMillis;
    }

    /**
     * Adds the keys with an overdue delivery to the statistics of failing keys. Any thread may call it. A plain queue's
     * deliveries count only on a ring, because other queues promise no order of keys.
     */
    StuckFigures addTo(StuckFigures failing) {
        int overdue = keys;
        return new StuckFigures(
                failing.stuckKeys() + overdue,
                overdue,
                hangsAgain,
                failing.crashingKeys(),
                failing.parkedKeys(),
                failing.pausedKeys(),
                failing.postponedKeys(),
                failing.parkedMessages(),
                failing.heldBuckets(),
                Math.min(failing.oldestSinceMillis(), oldestSinceMillis));
    }
}
