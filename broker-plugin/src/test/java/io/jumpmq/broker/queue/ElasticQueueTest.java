package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.ElasticSnapshot.State;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.ring.Assignment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests what {@link ElasticStoryTest} does not check: memory, damage, the assignment table, and what operators see. */
class ElasticQueueTest {
    private static final int BUCKETS = 256;

    private final BucketLog log = new BucketLog();
    private QueueUnderTest test = start(null, 0);

    private QueueUnderTest start(String hashHeader, long graceMillis) {
        ElasticSettings settings =
                new ElasticSettings(BUCKETS, hashHeader, null, ElasticSettings.PER_KEY, graceMillis, 60_000, Map.of());
        return new QueueUnderTest(Rules.plain().durable().elastic(settings), log);
    }

    private QueueConsumer join(String tag, String id, int prefetch, int priority) {
        QueueConsumer consumer = new QueueConsumer(
                test.channel,
                new Subscription(tag, false, false, prefetch, false, priority, new MemberOptions(id, 1, 0)));
        test.queue.add(consumer, test.now);
        return consumer;
    }

    private QueueConsumer join(String id) {
        return join(id, id, 0, 0);
    }

    private void publish(String key, String... bodies) {
        for (String body : bodies) {
            test.publish(Letter.of(body).key(key).persistent());
        }
    }

    private ElasticSnapshot snapshot() {
        return test.queue.statistics().snapshot(test.now);
    }

    private List<String> keysOf(String member, int count) {
        ElasticSnapshot snapshot = snapshot();
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "k" + i)
                .filter(key ->
                        member.equals(snapshot.locate(key.getBytes(UTF_8)).owner()))
                .limit(count)
                .toList();
    }

    private void answerLoads() {
        while (!log.answers.isEmpty()) {
            test.queue.loaded(log.answers.remove(), test.now);
            test.queue.pageOut(test.output.keepBytes);
        }
    }

    /** Acknowledges each delivery until none comes, and returns their bodies. */
    private List<String> consumeAll(QueueConsumer consumer) {
        List<String> bodies = new ArrayList<>();
        for (answerLoads(); !test.channel.deliveries.isEmpty(); answerLoads()) {
            for (Delivery delivery : test.channel.taken()) {
                bodies.add(RecordingChannel.body(delivery));
                test.queue.written(consumer, delivery.message().footprint(), test.now);
                test.acknowledge(delivery);
            }
        }
        return bodies;
    }

    @Test
    void aHandOverWaitsForTheHolderAndAppearsInTheSnapshotMeanwhile() {
        QueueConsumer old = join("old");
        join("new");
        String key = keysOf("old", 1).get(0);
        publish(key, "1", "2");
        test.queue.remove(old, test.now);
        test.pass(5_000);

        assertThat(test.channel.heard()).containsExactly("old: 1");
        ElasticSnapshot.Bucket bucket = snapshot().locate(key.getBytes(UTF_8));
        assertThat(snapshot().waiting())
                .containsExactly(new ElasticSnapshot.Bucket(bucket.number(), "new", "old", 1, 1, 5_000));
        assertThat(snapshot().longest(5)).containsExactly(bucket);
        assertThat(snapshot().members())
                .containsExactly(
                        new ElasticSnapshot.Member("old", true, State.ABSENT, 1, 0, List.of(), 0, 0, 1, 0),
                        new ElasticSnapshot.Member(
                                "new", true, State.ACTIVE, 1, 1, List.of("new"), BUCKETS, 1, 0, 5_000));
        assertThat(snapshot().figures().longestWaitMillis(test.now)).isEqualTo(5_000);
        assertThat(snapshot().figures().bucketsMoved()).isEqualTo(BUCKETS);
        assertThat(snapshot().preview(0, List.of("new"), Map.of()).messagesMoved())
                .isEqualTo(1);

        test.acknowledge(test.channel.taken().get(0));
        assertThat(test.channel.heard()).containsExactly("new: 2");
        assertThat(snapshot().waiting()).isEmpty();
        assertThat(snapshot().figures().longestWaitMillis(test.now)).isZero();
    }

    @Test
    void aMembersStandbyConsumerTakesOverWithoutMovingBuckets() {
        QueueConsumer first = join("first", "m", 0, 0);
        QueueConsumer second = join("second", "m", 0, 0);
        assertThat(List.of(first.standsBy(), second.standsBy())).containsExactly(false, true);

        test.queue.remove(first, test.now);
        publish("k", "1");

        assertThat(second.standsBy()).isFalse();
        assertThat(test.channel.heard()).containsExactly("second: 1");
        assertThat(test.output.events).hasSize(1);
    }

    @Test
    void membersBeyondTheNumberOfBucketsStandBy() {
        List<QueueConsumer> all =
                IntStream.range(0, BUCKETS + 2).mapToObj(i -> join("m" + i)).toList();
        test.pass(100); // The joins of a large fleet share their reassignments.
        assertThat(all).filteredOn(QueueConsumer::standsBy).hasSize(2);
        assertThat(snapshot().members())
                .filteredOn(member -> member.state() == State.STANDBY)
                .hasSize(2);
    }

    @Test
    void anExclusiveConsumerKeepsOthersOut() {
        assertThat(test.tryToConsume("only", true)).isEqualTo(ConsumeOutcome.ACCEPTED);
        assertThat(test.tryToConsume("other", false)).isEqualTo(ConsumeOutcome.EXCLUSIVE_USE);
    }

    @Test
    void aStalledMembersBacklogStaysOnDiskAndDoesNotThrottlePublishers() {
        test.output.keepBytes = 2_000;
        join("stalled", "stalled", 1, 0);
        QueueConsumer healthy = join("healthy", "healthy", 1, 0);
        List<String> stalledKeys = keysOf("stalled", 50);
        String key = keysOf("healthy", 1).get(0);
        publish(stalledKeys.get(0), "held");
        test.channel.taken();

        for (int i = 0; i < 200; i++) {
            publish(key, "a", "b", "c");
            stalledKeys.forEach(stalled -> publish(stalled, "0123456789"));
            test.queue.pageOut(test.output.keepBytes);
            assertThat(test.queue.figures().heldBytes()).isLessThan(2_100);
            assertThat(consumeAll(healthy)).containsExactly("a", "b", "c");
        }

        assertThat(log.loadCount).isZero();
        assertThat(snapshot().figures().largestBacklog()).isEqualTo(10_000);
        assertThat(test.queue.statistics().lagBytes()).isZero();
    }

    @Test
    void publishersAreThrottledWhenAllMembersAreBehind() {
        join("a", "a", 1, 0);
        join("b", "b", 1, 0);
        IntStream.range(0, 1_000).forEach(i -> publish("k" + i, "x".repeat(40)));

        assertThat(test.queue.statistics().lagBytes()).isBetween(150_000L, 200_000L);
    }

    @Test
    void oneWaitingMessagePerBusyBucketDoesNotThrottlePublishers() {
        join("m");
        publish("k", "1", "2");
        assertThat(test.queue.statistics().lagBytes()).isZero();
        publish("k", "3");
        assertThat(test.queue.statistics().lagBytes()).isPositive();
    }

    @Test
    void aLongBacklogOnDiskLeavesOtherMembersSomeMemory() {
        join("stalled", "stalled", 1, 0);
        join("healthy");
        String stalled = keysOf("stalled", 1).get(0);
        IntStream.range(0, 20_000).forEach(i -> publish(stalled, "x"));
        test.queue.pageOut(0);
        publish(keysOf("healthy", 1).get(0), "held", "x".repeat(1_000));

        test.queue.pageOut(100);
        assertThat(test.queue.figures().pagedOut()).isEqualTo(19_999);
        test.queue.pageOut(0);
        assertThat(test.queue.figures().pagedOut()).isEqualTo(20_000);
    }

    @Test
    void aBacklogOnDiskIsReadInBatchesAndOnlyAHotKeyThatOthersPassIsReadTwice() {
        test.output.keepBytes = 400_000;
        IntStream.range(0, 10_000).forEach(i -> publish(i % 4 == 0 ? "hot" : "k" + i, "x".repeat(100)));
        test.queue.pageOut(0);

        assertThat(consumeAll(join("m", "m", 100, 0))).hasSize(10_000);
        assertThat(log.messagesRead).isBetween(10_000, 12_500);
        assertThat(log.loadCount).isLessThan(200);
    }

    @Test
    void theBacklogOfAKeyThatIsAloneInItsBucketIsReadOnce() {
        test.output.keepBytes = 40_000;
        IntStream.range(0, 2_000).forEach(i -> publish("hot", "x".repeat(100)));
        test.queue.pageOut(0);

        assertThat(consumeAll(join("m", "m", 100, 0))).hasSize(2_000);
        assertThat(log.messagesRead).isEqualTo(2_000);
    }

    @Test
    void anAmqp10DrainWaitsUntilTheMembersPagedOutMessagesAreLoaded() {
        publish("k", "1");
        test.queue.pageOut(0);
        QueueConsumer consumer = test.consumeLimited("c");
        test.queue.credit(consumer, 3, true, test.now);
        assertThat(test.channel.heard()).isEmpty();

        answerLoads();

        assertThat(test.channel.heard()).containsExactly("c: 1", "c returns 2");
    }

    @Test
    void anUnreadableOrMissingMessageIsSkipped() {
        publish("k", "1", "2", "3", "4", "5");
        test.queue.pageOut(0);
        log.damaged.add(1L);
        log.kept.keySet().removeAll(List.of(2L, 4L));

        assertThat(consumeAll(join("m"))).containsExactly("1", "4");
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void anUnreadableMessageThatMustNotBeSkippedStopsOnlyItsBucketUntilAPurge() {
        publish("k", "1", "2", "3");
        publish("other", "4");
        test.queue.pageOut(0);
        log.damaged.add(1L);
        log.stopsAtDamage = true;
        QueueConsumer consumer = join("m");

        assertThat(consumeAll(consumer)).containsExactly("1", "4");
        assertThat(test.queue.awaitsLoad(true, test.now)).isFalse();
        assertThat(test.queue.figures().stopped()).isTrue();

        assertThat(test.queue.purge()).isEqualTo(2);
        publish("k", "5");
        assertThat(consumeAll(consumer)).containsExactly("5");
        assertThat(test.queue.figures().stopped()).isFalse();
    }

    @Test
    void theAssignmentTableIsSavedAtMostOnceASecondAndNotAfterADeletion() {
        IntStream.range(0, 10).forEach(i -> join("m" + i));
        assertThat(log.tablesSaved).isEqualTo(1);
        assertThat(test.queue.nextDeadline()).isEqualTo(test.now + 1_000);

        test.pass(1_000);
        assertThat(Assignment.decode(log.table)).isEqualTo(snapshot().assignment());
        assertThat(test.queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);

        test.queue.delete();
        test.pass(1_000);
        assertThat(log.table).isNull();
    }

    @Test
    void afterARestartANamedMembersKeysWaitForItsGracePeriod() {
        join("early");
        join("late");
        publish(keysOf("late", 1).get(0), "1");
        long seen = test.queue.noteSeen();
        test = start(null, 3_000);
        test.queue.recover(log.recovered(seen), 0, () -> {});

        QueueConsumer early = join("early");
        assertThat(consumeAll(early)).isEmpty();
        test.pass(3_000);
        assertThat(consumeAll(early)).containsExactly("1");
    }

    @Test
    void aQueueWithADamagedAssignmentTableStillDeliversItsMessages() {
        publish("k", "1");
        log.table = new byte[] {1, 2, 3};
        test = start(null, 0);
        test.queue.recover(log.recovered(-1), 0, () -> {});

        assertThat(consumeAll(join("m"))).containsExactly("1");
    }

    @Test
    void aDeliveryThatTheLeaderLacksStillBlocksItsBucketAfterASecondClaim() {
        QueueConsumer consumer = join("m");
        int bucket = snapshot().locate("k".getBytes(UTF_8)).number();
        int attempt = test.queue.claims().holdBucket(new Resumption.Claim(1, 77, 0, bucket), consumer);
        Delivery old = new Delivery(Letter.of("").message(), 77, attempt, 0, 0);
        Delivery kept = new Delivery(old.message(), 77, test.queue.claims().keep(old, consumer), 0, 0);
        publish("k", "1");

        test.requeue(old);
        assertThat(test.channel.heard()).isEmpty();
        test.reject(kept);
        assertThat(test.channel.heard()).containsExactly("m: 1");
    }

    @Test
    void messagesWithoutAKeyAreCountedAndReportedOnce() {
        test = start("tenant", 0);
        IntStream.range(0, 3_000).forEach(i -> publish("k" + i, ""));

        int bucket = snapshot().longest(1).get(0).number();
        assertThat(snapshot().figures().withoutKey()).isEqualTo(3_000);
        assertThat(snapshot().figures().crowdedBucket()).isEqualTo(bucket);
        assertThat(test.output.events).containsExactly(new QueueEvent.Crowded(bucket, "header tenant", true));
    }

    @Test
    void aBucketIsReportedAsCrowdedOnlyWhileItGetsNearlyAllMessages() {
        IntStream.range(0, 1_000).forEach(i -> publish(i % 20 == 0 ? "k" + i : "hot", ""));
        int bucket = snapshot().locate("hot".getBytes(UTF_8)).number();
        assertThat(test.output.events).containsExactly(new QueueEvent.Crowded(bucket, "routing key", false));

        IntStream.range(0, 1_000).forEach(i -> publish(i % 2 == 0 ? "k" + i : "hot", ""));
        assertThat(snapshot().figures().crowdedBucket()).isEqualTo(-1);
    }
}
