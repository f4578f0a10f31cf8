package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.BucketBacklog;
import io.jumpmq.broker.queue.elastic.KeyLookup;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.HungMessage;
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

/** Finds the hangs of an elastic queue by the ages of its deliveries. */
final class ElasticHangs implements HangDetector {
    private final BucketBacklog ready;
    private final UnackedMessages unacked;
    private final Retries retries;

    private volatile long expectedWaitMillis;
    private volatile Hangs hangs = Hangs.NONE;

    ElasticHangs(BucketBacklog ready, UnackedMessages unacked, Retries retries, QueueSettings settings) {
        this.ready = ready;
        this.unacked = unacked;
        this.retries = retries;
        adopt(settings);
    }

    @Override
    public void adopt(QueueSettings settings) {
        expectedWaitMillis = settings.expectedWaitMillis();
    }

    @Override
    public long expectedWaitMillis() {
        return expectedWaitMillis;
    }

    @Override
    public void review(long nowMillis) {
        retries.review(nowMillis);
        List<QueueEntry> overdue = find(KeyOperations.OVERDUE_MILLIS, nowMillis);
        hangs = overdue.isEmpty()
                ? Hangs.NONE
                : new Hangs(
                        overdue.size(),
                        nowMillis - ageMillis(overdue.get(0), nowMillis),
                        expectedWaitMillis == 0 && overdue.stream().allMatch(new KeyLookup(ready)::delaysNothing),
                        firstToBlame(overdue, nowMillis));
    }

    @Override
    public Hangs hangs() {
        return hangs;
    }

    private @Nullable HungMessage firstToBlame(List<QueueEntry> overdue, long nowMillis) {
        return overdue.stream()
                .filter(QueueEntry::redelivered)
                .filter(mayBeBlameless(nowMillis).negate())
                .findFirst()
                .map(entry -> new HungMessage(ready.keyOf(entry.message()), entry.position()))
                .orElse(null);
    }

    @Override
    public List<QueueEntry> find(long minAgeMillis, long nowMillis) {
        Set<Long> seen = new HashSet<>();
        return heldFor(Math.max(minAgeMillis, expectedWaitMillis), nowMillis)
                .sorted(orderOfDelivery(nowMillis))
                .filter(entry -> {
                    long id = ready.keyId(entry.message(), entry.position());
                    return retries.stuckKey(id) == null && seen.add(id);
                })
                .toList();
    }

    private Stream<QueueEntry> heldFor(long minAgeMillis, long nowMillis) {
        Set<QueueConsumer> extended = unacked.extendedConsumers();
        return unacked.entries()
                .filter(entry -> ageMillis(entry, nowMillis) >= minAgeMillis)
                .filter(entry -> !unacked.isExtended(entry))
                .filter(entry -> !extended.contains(entry.consumer()) || ElasticMember.isPassed(entry))
                .filter(entry -> !KeyLookup.waitsInPrefetch(entry, minAgeMillis, nowMillis))
                .filter(entry -> !HangDetector.waitsInLine(entry, minAgeMillis, nowMillis));
    }

    private Comparator<QueueEntry> orderOfDelivery(long nowMillis) {
        return Comparator.comparingLong((QueueEntry entry) -> -ageMillis(entry, nowMillis))
                .thenComparingInt(entry -> unacked.attemptAt(entry.position()));
    }

    /**
     * The message is to blame if its consumer has passed it. So is a consumer's first, unless the consumer may hang on a message
     * that is gone, or another consumer has stalled too, which points to their service.
     */
    @Override
    public Predicate<QueueEntry> mayBeBlameless(long nowMillis) {
        Set<QueueConsumer> stalled = heldFor(Math.max(STALL_MILLIS, expectedWaitMillis / 2), nowMillis)
                .filter(entry -> !ElasticMember.isPassed(entry))
                .flatMap(entry -> Stream.ofNullable(entry.consumer()))
                .collect(Collectors.toSet());
        Map<QueueConsumer, QueueEntry> firsts = new HashMap<>();
        BinaryOperator<QueueEntry> earlier = BinaryOperator.minBy(orderOfDelivery(nowMillis));
        unacked.entries().forEach(entry -> {
            QueueConsumer consumer = entry.consumer();
            if (consumer != null
                    && !consumer.mayHangOnSkipped()
                    && !consumer.channel().hasReachedNone(nowMillis)
                    && stalled.stream().allMatch(consumer::equals)) {
                firsts.merge(consumer, entry, earlier);
            }
        });
        return entry -> entry.consumer() != null
                && !entry.equals(firsts.get(entry.consumer()))
                && !ElasticMember.isPassed(entry);
    }

    @Override
    public long ageMillis(QueueEntry entry, long nowMillis) {
        return entry.unsettledMillis(nowMillis);
    }
}
