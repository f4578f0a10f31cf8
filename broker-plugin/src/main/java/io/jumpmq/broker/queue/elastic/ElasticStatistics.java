package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.ElasticLoad;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.ElasticSnapshot.State;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.Traffic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Collects an elastic queue's statistics and snapshots for operators. Each call costs O(buckets + members + tenants). */
public final class ElasticStatistics {
    private ElasticStatistics() {}

    /** Returns the queue's statistics. Any thread may call it, and the values may be slightly stale. */
    public static ElasticFigures figures(BucketBacklog ready, boolean hasStuckKeys) {
        LongSummaryStatistics waiting = new LongSummaryStatistics();
        ready.buckets.forEach(line -> {
            long since = line.waitingSinceMillis;
            if (since != QueueEntry.NEVER) {
                waiting.accept(since);
            }
        });
        List<ElasticMember> present = ready.members.present();
        return new ElasticFigures(
                present.size(),
                ready.members.bucketsMoved(),
                (int) waiting.getCount(),
                waiting.getMin(),
                present.stream().mapToInt(member -> member.ready).max().orElse(0),
                ready.keys.withoutKey(),
                ready.keys.crowdedBucket(),
                ready.review.warnings(),
                hasStuckKeys ? ready.lag.verdict().withStuckKeys() : ready.lag.verdict(),
                ready.lag.troubleSinceMillis,
                ready.lag.oldestMillis,
                ready.lag.interruptions.failures(),
                ready.lag.interruptions.pause(),
                ready.lag.interruptions.outage(),
                ready.survey == null ? null : ready.survey.figures());
    }

    public static ElasticSnapshot snapshot(
            BucketBacklog ready, UnackedMessages unacked, boolean hasStuckKeys, long nowMillis) {
        ready.lag.refresh(unacked, nowMillis);
        if (ready.survey != null) {
            ready.survey.refresh(nowMillis);
        }
        Assignment assignment = ready.members.roster.assignment();
        IntFunction<@Nullable String> ownerOf = ready.buckets.isFree() ? bucket -> null : assignment::ownerOf;
        List<ElasticSnapshot.Bucket> buckets = new ArrayList<>(ready.buckets.size());
        for (int number = 0; number < ready.buckets.size(); number++) {
            buckets.add(new ElasticSnapshot.Bucket(number, ownerOf.apply(number), null, 0, 0, -1));
        }
        Map<String, Integer> unsettled = new HashMap<>();
        Map<String, Integer> backlogs = new HashMap<>();
        Map<String, Long> oldest = new HashMap<>();
        Set<ElasticMember> behind = new HashSet<>();
        ready.buckets.forEach(line -> {
            String owner = ownerOf.apply(line.number);
            QueueConsumer consumer = line.holder();
            ElasticMember holding = ElasticMember.of(consumer);
            String holder = holding == null ? null : holding.id;
            long waited = line.waitingSinceMillis == QueueEntry.NEVER ? -1 : nowMillis - line.waitingSinceMillis;
            buckets.set(
                    line.number,
                    new ElasticSnapshot.Bucket(
                            line.number, owner, holder, line.count() + line.parkedCount(), line.unsettled(), waited));
            if (holder != null) {
                unsettled.merge(holder, line.unsettled(), Integer::sum);
            }
            ElasticMember awaited = ready.buckets.ownerOf(line);
            if (awaited != null) {
                backlogs.merge(awaited.id, line.parkedCount(), Integer::sum);
                line.lines().stream()
                        .filter(part -> part.count() > 0)
                        .forEach(part -> oldest.merge(awaited.id, part.headPosition(), Math::min));
            }
            if (awaited != null && line.count() > 0) {
                behind.add(awaited);
            }
        });
        behind.forEach(member -> backlogs.merge(member.id, member.ready, Integer::sum));
        List<ElasticSnapshot.Member> members = new ArrayList<>();
        for (Assignment.Member member : assignment.members()) {
            Long position = oldest.get(member.id());
            long age = position == null ? 0 : ready.arrivals.ageMillis(position, nowMillis);
            members.add(describe(
                    ready, member, backlogs.getOrDefault(member.id(), 0), unsettled.getOrDefault(member.id(), 0), age));
        }
        return new ElasticSnapshot(
                assignment,
                ready.members.roster.weightScale(),
                members,
                buckets,
                figures(ready, hasStuckKeys),
                load(ready),
                BucketKeys.ofLongestLines(ready, unacked, buckets),
                BucketKeys.ofHandOvers(ready, unacked, buckets));
    }

    private static ElasticLoad load(BucketBacklog ready) {
        Roster roster = ready.members.roster;
        Traffic traffic = ready.meter.traffic();
        Map<String, Double> byMember = ready.buckets.isFree()
                ? sharesOfDeliveries(ready.members.present())
                : sharesOfArrivals(roster.assignment(), traffic);
        return new ElasticLoad(roster.balance(), traffic, byMember, ready.keys.hotKeys(traffic));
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
        double total = members.stream().mapToDouble(member -> member.delivered).sum();
        return members.stream()
                .filter(member -> member.delivered > 0)
                .collect(Collectors.toMap(member -> member.id, member -> member.delivered / total));
    }

    private static ElasticSnapshot.Member describe(
            BucketBacklog ready, Assignment.Member member, int backlog, int unsettled, long oldestMillis) {
        ElasticMember present = ready.members.find(member.id());
        List<QueueConsumer> consumers = present == null ? List.of() : present.consumers;
        int buckets =
                ready.buckets.isFree() ? 0 : ready.members.roster.assignment().bucketsOf(member.id());
        State connected = buckets == 0 && !ready.buckets.isFree() ? State.STANDBY : State.ACTIVE;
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
