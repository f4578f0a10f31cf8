package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What the {@link ElasticFeed} does for a queue with tenants: it counts each tenant's deliveries and their cost, and adjusts
 * each consumer's {@link DeliveryWindow}. Reasons: {@code docs/decisions/0026-tenants.md}.
 */
final class TenantDispatch {
    private static final long REVIEW_MILLIS = 1_000;

    final TenantRestraints restraints;
    private final Buckets buckets;
    private final TenantTurns turns;
    private final ElasticMembers members;
    private final UnsortedLine common;
    private long tenantCount;
    private int usualConcurrency;
    private long reviewMillis = QueueEntry.NEVER;

    TenantDispatch(Buckets buckets, ElasticMembers members) {
        this.restraints = new TenantRestraints(buckets);
        this.buckets = buckets;
        this.turns = buckets.ranks.tenantTurns;
        this.members = members;
        this.common = Objects.requireNonNull(buckets.tenantLines).common;
    }

    TenantBacklog newTenant(String name) {
        return new TenantBacklog(name, tenantCount++, common, restraints);
    }

    void held(TenantEntry entry, @Nullable QueueConsumer consumer, long nowMillis) {
        entry.tenant().held();
        DeliveryWindow window = windowOf(consumer);
        if (consumer != null && window != null) {
            entry.deliveryNumber = consumer.delivered();
            entry.depth = consumer.unacknowledged();
            window.delivered(nowMillis);
        }
    }

    /** Call it after the {@link LagMeter} has counted the acknowledgement. */
    void acknowledged(TenantEntry entry, long nowMillis) {
        ElasticMember member = ElasticMember.of(entry.consumer());
        DeliveryWindow window = windowOf(entry.consumer());
        if (member != null && window != null) {
            long latencyMillis = entry.unsettledMillis(nowMillis);
            if (member.pace.isKnown()) { // Until then, a thread pool would seem to need next to no time.
                turns.took(
                        entry.tenant(),
                        member.pace.isConcurrent() ? latencyMillis : member.pace.lastMillisSinceFailure());
            }
            window.acknowledged(entry.deliveryNumber, entry.depth, latencyMillis, nowMillis);
            usualConcurrency = window.concurrency();
        }
    }

    /** Charges a tenant for the time of a failed attempt, so that its retries use only its own share. */
    void failed(TenantEntry entry, long nowMillis) {
        ElasticMember member = ElasticMember.of(entry.consumer());
        if (member != null) {
            long latencyMillis = entry.unsettledMillis(nowMillis);
            long sinceSettled = member.pace.failed(nowMillis - latencyMillis, nowMillis);
            if (member.pace.isKnown()) {
                turns.took(entry.tenant(), member.pace.isConcurrent() ? latencyMillis : sinceSettled);
            }
        }
    }

    /** Null unless the consumer is its member's active one. */
    private static @Nullable DeliveryWindow windowOf(@Nullable QueueConsumer consumer) {
        ElasticMember member = ElasticMember.of(consumer);
        return member != null && member.active == consumer ? member.window : null;
    }

    /** Does the periodic work, if it is due. */
    void review(long nowMillis) {
        if (reviewMillis <= nowMillis) {
            reviewMillis = QueueEntry.NEVER;
            restraints.review(nowMillis);
            turns.review(buckets::place);
            for (ElasticMember member : members.present()) {
                if (member.window != null && member.window.widenIfSilent(usualConcurrency, nowMillis)) {
                    members.resume(member.active);
                }
            }
        }
    }

    /** Plans the next {@link #review}, unless the queue is at rest. */
    void planReview(boolean hasUnsettled, long nowMillis) {
        if (reviewMillis == QueueEntry.NEVER && (hasUnsettled || restraints.hasRestrained())) {
            reviewMillis = nowMillis + REVIEW_MILLIS;
        }
    }

    long nextDeadline() {
        return Math.min(reviewMillis, restraints.nextDeadline());
    }
}
