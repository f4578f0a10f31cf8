package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.ElasticSnapshot.State;
import io.jumpmq.ring.Assignment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;

/** Describes an elastic queue to operators. Each answer costs O(buckets + members). */
public final class ElasticStatistics {
    private ElasticStatistics() {}

    /** Any thread; the values may be a moment old. */
    public static ElasticFigures figures(BucketBacklog ready) {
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
                ready.keys.crowdedBucket());
    }

    public static ElasticSnapshot snapshot(BucketBacklog ready, long nowMillis) {
        Assignment assignment = ready.members.roster.assignment();
        List<ElasticSnapshot.Bucket> buckets = new ArrayList<>(ready.buckets.size());
        for (int number = 0; number < ready.buckets.size(); number++) {
            buckets.add(new ElasticSnapshot.Bucket(number, assignment.ownerOf(number), null, 0, 0, -1));
        }
        Map<String, Integer> unsettled = new HashMap<>();
        Map<String, Long> oldest = new HashMap<>();
        ready.buckets.forEach(line -> {
            String owner = assignment.ownerOf(line.number);
            QueueConsumer consumer = line.holder();
            ElasticMember holding = ElasticMember.of(consumer);
            String holder = holding == null ? null : holding.id;
            long waited = line.waitingSinceMillis == QueueEntry.NEVER ? -1 : nowMillis - line.waitingSinceMillis;
            buckets.set(
                    line.number,
                    new ElasticSnapshot.Bucket(line.number, owner, holder, line.count(), line.unsettled(), waited));
            if (holder != null) {
                unsettled.merge(holder, line.unsettled(), Integer::sum);
            }
            if (owner != null && line.count() > 0) {
                oldest.merge(owner, line.headPosition(), Math::min);
            }
        });
        List<ElasticSnapshot.Member> members = new ArrayList<>();
        for (Assignment.Member member : assignment.members()) {
            Long position = oldest.get(member.id());
            long age = position == null ? 0 : ready.arrivals.ageMillis(position, nowMillis);
            members.add(describe(ready, member, unsettled.getOrDefault(member.id(), 0), age));
        }
        return new ElasticSnapshot(assignment, members, buckets, figures(ready));
    }

    private static ElasticSnapshot.Member describe(
            BucketBacklog ready, Assignment.Member member, int unsettled, long oldestMillis) {
        ElasticMember present = ready.members.find(member.id());
        List<QueueConsumer> consumers = present == null ? List.of() : present.consumers;
        int buckets = ready.members.roster.assignment().bucketsOf(member.id());
        State connected = buckets == 0 ? State.STANDBY : State.ACTIVE;
        return new ElasticSnapshot.Member(
                member.id(),
                member.named(),
                consumers.isEmpty() ? State.ABSENT : connected,
                member.weight(),
                consumers.isEmpty() ? 0 : consumers.get(0).options().weight(),
                consumers.stream().map(QueueConsumer::tag).toList(),
                buckets,
                present == null ? 0 : present.ready,
                unsettled,
                oldestMillis);
    }
}
