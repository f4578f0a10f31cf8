package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.diagnosis.BucketKeys;
import io.jumpmq.broker.queue.elastic.diagnosis.TenantSurvey;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.elastic.members.Roster;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.ElasticLoad;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.ElasticSnapshot.State;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.TenantListing;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.Traffic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Collects an elastic queue's statistics and snapshots for operators. Each call costs O(buckets + members + tenants). */
public final class ElasticStatistics {
    private ElasticStatistics() {}

    /** Returns the queue's statistics. Any thread may call it, and the values may be slightly stale. */
    public static ElasticFigures figures(BucketBacklog backlog, StuckFigures stuck) {
        ElasticParts parts = backlog.parts();
        TenantSurvey survey = parts.survey();
        LongSummaryStatistics waiting = new LongSummaryStatistics();
        parts.buckets().forEach(bucket -> {
            long since = bucket.waitingSinceMillis();
            if (since != QueueEntry.NEVER) {
                waiting.accept(since);
            }
        });
        List<ElasticMember> present = parts.members().present();
        LagControl.Status status = parts.lag().status();
        return new ElasticFigures(
                present.size(),
                parts.members().bucketsMoved(),
                (int) waiting.getCount(),
                waiting.getMin(),
                present.stream().mapToInt(ElasticMember::ready).max().orElse(0),
                parts.spread().withoutKey(),
                parts.spread().crowdedBucket(),
                stuck.heldBuckets(),
                parts.review().warnings(),
                withKeys(status, stuck, backlog.count()),
                parts.lag().troubleSinceMillis(),
                parts.lag().oldestMillis(),
                parts.lag().interruptions().failures(),
                status.pause(),
                status.outage(),
                survey == null ? null : survey.figures(),
                parts.earlier().figures());
    }

    /** Adds what the keys' states say to a verdict. A queue whose messages are all postponed needs no consumer yet. */
    private static Verdict withKeys(LagControl.Status status, StuckFigures stuck, int ready) {
        Verdict verdict = status.verdict();
        if (stuck.stuckKeys() > 0 || stuck.heldBuckets() > 0 || status.mayHideLateMessages()) {
            return verdict.withStuckKeys(stuck.overdueKeys() > 0);
        }
        return verdict.kind() == Verdict.Kind.NO_CONSUMERS && stuck.parkedMessages() == ready ? Verdict.IDLE : verdict;
    }

    public static ElasticSnapshot snapshot(
            BucketBacklog backlog, UnackedMessages unacked, StuckFigures stuck, long nowMillis) {
        ElasticParts parts = backlog.parts();
        parts.lag().refresh(unacked, nowMillis);
        refreshTenants(parts, nowMillis);
        Assignment assignment = parts.members().roster().assignment();
        IntFunction<@Nullable String> ownerOf = parts.buckets().isFree() ? bucket -> null : assignment::ownerOf;
        List<ElasticSnapshot.Bucket> buckets = new ArrayList<>(parts.buckets().size());
        for (int number = 0; number < parts.buckets().size(); number++) {
            buckets.add(new ElasticSnapshot.Bucket(number, ownerOf.apply(number), null, 0, 0, -1));
        }
        Map<String, Integer> unsettled = new HashMap<>();
        Map<String, Integer> backlogs = new HashMap<>();
        Map<String, Long> oldest = new HashMap<>();

        parts.buckets().forEach(bucket -> {
            String owner = ownerOf.apply(bucket.number());
            QueueConsumer consumer = bucket.holder();
            ElasticMember holding = ElasticMember.of(consumer);
            String holder = holding == null ? null : holding.id();
            long waited =
                    bucket.waitingSinceMillis() == QueueEntry.NEVER ? -1 : nowMillis - bucket.waitingSinceMillis();
            buckets.set(
                    bucket.number(),
                    new ElasticSnapshot.Bucket(
                            bucket.number(), owner, holder, bucket.readyCount(), bucket.unsettled(), waited));
            if (holder != null) {
                unsettled.merge(holder, bucket.unsettled(), Integer::sum);
            }
            if (bucket.responsible() instanceof ElasticMember awaited) {
                backlogs.merge(awaited.id(), bucket.readyCount(), Integer::sum);
                bucket.lines().stream()
                        .filter(line -> line.count() > 0)
                        .forEach(part -> oldest.merge(awaited.id(), part.headPosition(), Math::min));
            }
        });

        List<ElasticSnapshot.Member> members = new ArrayList<>();
        for (Assignment.Member member : assignment.members()) {
            Long position = oldest.get(member.id());
            long age = position == null ? 0 : parts.arrivals().ageMillis(position, nowMillis);
            members.add(describe(
                    parts, member, backlogs.getOrDefault(member.id(), 0), unsettled.getOrDefault(member.id(), 0), age));
        }
        return new ElasticSnapshot(
                assignment,
                parts.members().roster().weightScale(),
                members,
                buckets,
                figures(backlog, stuck),
                load(parts),
                BucketKeys.ofLongestLines(parts.buckets(), parts.messageKeys(), unacked, buckets),
                BucketKeys.ofHandOvers(parts.messageKeys(), unacked, buckets));
    }

    /** See {@link TenantSurvey#list}. Null unless the queue has tenants. */
    public static @Nullable TenantListing tenants(
            BucketBacklog backlog, int count, Collection<String> named, long nowMillis) {
        TenantSurvey survey = backlog.parts().survey();
        return survey == null ? null : survey.list(count, named, nowMillis);
    }

    /**
     * Updates the verdict, the warnings about consumers, and the tenants' figures. To be called every few seconds.
     *
     * @param missesConsumerSinceMillis since when messages have waited for consumers that have left; {@link Long#MAX_VALUE} if none do
     */
    public static void review(
            BucketBacklog backlog, UnackedMessages unacked, long missesConsumerSinceMillis, long nowMillis) {
        ElasticParts parts = backlog.parts();
        parts.lag().missesConsumerSince(missesConsumerSinceMillis);
        parts.review().sample(unacked, parts.lag().waitsAsExpected(), nowMillis);
        parts.lag().review(unacked, nowMillis);
        refreshTenants(parts, nowMillis);
    }

    /** Whether the user has said how long messages wait, and none has waited or been held for longer. Any thread may call it. */
    public static boolean waitsAsExpected(BucketBacklog backlog) {
        return backlog.parts().lag().waitsAsExpected();
    }

    /** Whether {@link #review} has yet to report the end of a state. Any thread may call it. */
    public static boolean awaitsReview(BucketBacklog backlog) {
        TenantSurvey survey = backlog.parts().survey();
        return backlog.parts().lag().awaitsReview()
                || (survey != null && survey.figures().total() > 0);
    }

    private static void refreshTenants(ElasticParts parts, long nowMillis) {
        TenantSurvey survey = parts.survey();
        if (survey != null) {
            survey.refresh(nowMillis);
        }
    }

    private static ElasticLoad load(ElasticParts parts) {
        Roster roster = parts.members().roster();
        Traffic traffic = parts.traffic().traffic();
        Map<String, Double> byMember = parts.buckets().isFree()
                ? sharesOfDeliveries(parts.members().present())
                : sharesOfArrivals(roster.assignment(), traffic);
        return new ElasticLoad(
                roster.balance(), traffic, byMember, parts.spread().hotKeys(traffic));
    }

    private static Map<String, Double> sharesOfArrivals(Assignment assignment, Traffic traffic) {
        Map<String, Double> loads = new HashMap<>();
        for (int bucket = 0; bucket < assignment.bucketCount(); bucket++) {
            String owner = assignment.ownerOf(bucket);
            if (owner != null && traffic.share(bucket) > 0) {
                loads.merge(owner, traffic.share(bucket), Double::sum);
            }
        }
        return loads;
    }

    private static Map<String, Double> sharesOfDeliveries(List<ElasticMember> members) {
        double total = members.stream().mapToDouble(ElasticMember::delivered).sum();
        return members.stream()
                .filter(member -> member.delivered() > 0)
                .collect(Collectors.toMap(member -> member.id(), member -> member.delivered() / total));
    }

    private static ElasticSnapshot.Member describe(
            ElasticParts parts, Assignment.Member member, int backlog, int unsettled, long oldestMillis) {
        ElasticMember present = parts.members().find(member.id());
        List<QueueConsumer> consumers = present == null ? List.of() : present.consumers();
        int buckets = parts.buckets().isFree()
                ? 0
                : parts.members().roster().assignment().bucketsOf(member.id());
        State healthy = buckets == 0 && !parts.buckets().isFree() ? State.STANDBY : State.ACTIVE;
        State connected =
                present != null && present.hangs() && !parts.lag().waitsAsExpected() ? State.HANGING : healthy;
        return new ElasticSnapshot.Member(
                member.id(),
                member.named(),
                consumers.isEmpty() ? State.ABSENT : connected,
                member.weight(),
                consumers.isEmpty() ? 0 : consumers.get(0).options().weight(),
                consumers.stream().map(QueueConsumer::tag).toList(),
                buckets,
                backlog,
                unsettled,
                oldestMillis);
    }
}
