package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import io.jumpmq.metrics.QueueEvent.NoConsumers;
import io.jumpmq.metrics.QueueEvent.NoPrefetchLimit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests what counts as lag in an elastic queue. Lag makes {@code x-balance=auto} move buckets, and decides the {@link
 * Verdict} on whether the consumers keep up. The module stats-tests has the cases under load.
 */
class LagTest {
    private static final String BAD = "bad";

    private final List<RecordingChannel> working = new ArrayList<>();
    private QueueUnderTest test = new QueueUnderTest(rules());
    private int keys;

    private static Rules rules() {
        return Rules.plain()
                .elastic(new ElasticSettings(256, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.AUTO));
    }

    private QueueConsumer join(String id, RecordingChannel channel) {
        return join(id, channel, 5);
    }

    private QueueConsumer join(String id, RecordingChannel channel, int prefetch) {
        QueueConsumer consumer = new QueueConsumer(
                channel, new Subscription(id, false, false, prefetch, false, 0, new MemberOptions(id, 1, 0)));
        test.queue.add(consumer, test.now);
        return consumer;
    }

    /** Adds a member whose delivery window lets it take hundreds of messages at once. */
    private void joinWithWideWindow(String id, int prefetch) {
        MemberOptions options = new MemberOptions(id, 1, 0, false, 1_000);
        test.queue.add(
                new QueueConsumer(test.channel, new Subscription(id, false, false, prefetch, false, 0, options)),
                test.now);
    }

    private QueueConsumer joinWorking(String id) {
        working.add(new RecordingChannel());
        return join(id, working.get(working.size() - 1));
    }

    private void publish(String key) {
        test.publish(Letter.of(key).key(key));
    }

    /**
     * Publishes a message with a new key and one with the bad key every tenth of a second. The working members
     * acknowledge all but those with the bad key.
     */
    private void run(int seconds, Consumer<Delivery> onBad) {
        for (int step = 0; step < 10 * seconds; step++) {
            publish("k" + keys++);
            publish(BAD);
            test.pass(1);
            for (RecordingChannel channel : working) {
                for (Delivery delivery : channel.taken()) {
                    if (RecordingChannel.body(delivery).equals(BAD)) {
                        onBad.accept(delivery);
                    } else {
                        test.acknowledge(delivery);
                    }
                }
            }
            test.pass(99);
        }
    }

    /** Publishes one message to each of this many of a member's buckets. */
    private void publishFor(String member, int buckets) {
        ElasticSnapshot now = snapshot();
        Set<Integer> used = new HashSet<>();
        while (used.size() < buckets) {
            String key = "k" + keys++;
            ElasticSnapshot.Bucket bucket = now.locate(key.getBytes(UTF_8));
            if (member.equals(bucket.owner()) && used.add(bucket.number())) {
                publish(key);
            }
        }
    }

    private void idle(int seconds) {
        for (int second = 0; second < seconds; second++) {
            test.pass(1_000);
            test.queue.reviewConsumers(test.now);
        }
    }

    private void passSlowly(long millis) {
        for (long passed = 0; passed < millis; passed++) {
            test.pass(1);
        }
    }

    private ElasticSnapshot snapshot() {
        return test.queue.statistics().snapshot(test.now);
    }

    private Verdict verdict() {
        return snapshot().figures().verdict();
    }

    private void assertThatNoBucketHasMoved() {
        assertThat(snapshot().assignment()).isEqualTo(snapshot().assignment().withoutOverrides());
    }

    @Test
    void aParkedKeyIsReportedAsStuckAndNotAsANeedForConsumers() {
        RetrySettings retry = new RetrySettings(RetrySettings.Type.ALL, 3_600_000, 3_600_000, 1, false);
        test = new QueueUnderTest(rules().retry(retry));
        joinWorking("a");
        joinWorking("b");
        run(20, bad -> test.queue.settle(Settlement.NACK, List.of(bad), test.now));
        assertThat(verdict().kind()).isEqualTo(Kind.STUCK_KEYS);
        assertThat(verdict().neededConsumers()).isEqualTo(1);
        assertThatNoBucketHasMoved();

        test.pass(1_000);
        test.pass(1_000);
        assertThat(test.queue.ready()).isGreaterThan(100);
        assertThat(verdict().neededConsumers()).isZero();
    }

    /** A measurement may find the first retry in flight, or due and not yet delivered. */
    @Test
    void aRetryDelayIsNoLag() {
        long workMillis = 20;
        for (long delayMillis = 950; delayMillis <= 1_050; delayMillis += 5) {
            RetrySettings retry = new RetrySettings(RetrySettings.Type.ALL, delayMillis, delayMillis, 1, false);
            test = new QueueUnderTest(rules().retry(retry));
            working.clear();
            joinWorking("a");
            joinWorking("b");
            for (String member : List.of("a", "b")) {
                publishFor(member, 1);
                passSlowly(workMillis);
                working.forEach(channel -> channel.taken().forEach(test::acknowledge));
                idle(3);
            }
            publishFor("b", 1);
            for (int attempt = 0; attempt < 3; attempt++) {
                passSlowly(workMillis);
                List<Delivery> taken = working.get(1).taken();
                assertThat(taken)
                        .as("attempt %d after %d ms", attempt, delayMillis)
                        .hasSize(1);
                test.queue.settle(Settlement.NACK, taken, test.now);
                passSlowly(delayMillis);
            }
            assertThatNoBucketHasMoved();
        }
    }

    @Test
    void aMemberKeepsItsOtherBucketsWhileAMessageHangsInOneOfItsThreads() {
        joinWorking("a");
        joinWorking("b");
        run(30, bad -> {});
        assertThatNoBucketHasMoved();
        assertThat(verdict().kind()).isEqualTo(Kind.KEEPS_UP);

        run(KeyOperations.OVERDUE_MILLIS / 1_000, bad -> {});
        test.queue.reviewConsumers(test.now);
        assertThat(verdict().kind()).isEqualTo(Kind.STUCK_KEYS);
    }

    @Test
    void aMessageThatIsRequeuedForEverMovesNoBuckets() {
        joinWorking("a");
        joinWorking("b");
        run(30, test::requeue);
        assertThatNoBucketHasMoved();
    }

    @Test
    void theOthersServeTheKeysOfAStalledMemberAlsoWhenItGetsFurtherBuckets() {
        joinWorking("a");
        QueueConsumer leaving = joinWorking("b");
        QueueConsumer stalled = join("stalled", new RecordingChannel(), 100);
        run(30, test::acknowledge);
        assertThat(verdict().kind()).isEqualTo(Kind.SLOW_MEMBER);
        assertThat(verdict().member()).isEqualTo("stalled");
        int held = stalled.unacknowledged();
        Set<Integer> heldBuckets = snapshot().buckets().stream()
                .filter(bucket -> "stalled".equals(bucket.holder()))
                .map(ElasticSnapshot.Bucket::number)
                .collect(Collectors.toSet());

        test.queue.remove(leaving, test.now);
        run(10, test::acknowledge);

        assertThat(stalled.unacknowledged()).isEqualTo(held).isLessThan(100);
        assertThat(snapshot().buckets())
                .filteredOn(bucket -> !heldBuckets.contains(bucket.number()))
                .allMatch(bucket -> bucket.ready() == 0);
    }

    @Test
    void aQueueWithoutConsumersSaysSoAndLogsItOnce() {
        publish("k");
        assertThat(verdict().kind()).isEqualTo(Kind.NO_CONSUMERS);
        assertThat(verdict().neededConsumers()).isEqualTo(1);
        idle(30);
        joinWorking("a");
        assertThat(verdict().kind()).isEqualTo(Kind.KEEPS_UP);
        idle(30);
        assertThat(test.output.events)
                .filteredOn(NoConsumers.class::isInstance)
                .containsExactly(new NoConsumers(false), new NoConsumers(true));
    }

    @Test
    void withoutConsumersAMessageThatHasFailedHasItsTrueAge() {
        QueueConsumer consumer = join("a", test.channel);
        publish("k");
        test.pass(1);
        test.channel.taken().forEach(test::requeue);
        test.queue.remove(consumer, test.now);
        test.channel.taken().forEach(test::requeue);
        idle(240);
        assertThat(verdict().kind()).isEqualTo(Kind.NO_CONSUMERS);
        assertThat(verdict().lag()).isEqualTo(new Verdict.Age(240_001, false));
    }

    @ParameterizedTest
    @CsvSource({"1, 5", "1, 0", "4, 5"})
    void aMemberWithFreeCapacityKeepsItsBucketsWhileAFewDeliveriesWait(int waiting, int prefetch) {
        working.add(new RecordingChannel());
        join("a", working.get(0), prefetch);
        joinWorking("b");
        run(5, test::acknowledge);
        publishFor("a", waiting);
        for (int second = 0; second < 20; second++) {
            idle(1);
            assertThat(verdict().kind()).isEqualTo(Kind.KEEPS_UP);
        }
        assertThatNoBucketHasMoved();
    }

    @Test
    void aFewDeliveriesAreLagWhileTheirConsumerWorksSlowlyThroughThem() {
        working.add(new RecordingChannel());
        join("a", working.get(0), 0);
        joinWorking("b");
        run(5, test::acknowledge);
        working.forEach(channel -> channel.taken().forEach(test::acknowledge));
        publishFor("a", 8);
        for (Delivery delivery : working.get(0).taken().subList(0, 7)) {
            test.pass(500);
            test.acknowledge(delivery);
        }
        assertThat(verdict().lagMillis()).isGreaterThan(2_000);
    }

    @ParameterizedTest
    @CsvSource({"0, NO_PREFETCH_LIMIT", "50, SLOW_MEMBER"})
    void aMemberThatHangsWithManyMessagesIsToldToSetAPrefetchLimitIfItHasNone(int prefetch, Kind kind) {
        joinWorking("a");
        join("hangs", test.channel, prefetch);
        publishFor("hangs", 100);
        for (int second = 0; second < 30; second++) {
            run(1, test::acknowledge);
            test.queue.reviewConsumers(test.now);
        }
        assertThat(verdict().kind()).isEqualTo(kind);
        assertThat(verdict().member()).isEqualTo("hangs");
        assertThat(verdict().neededConsumers()).isLessThanOrEqualTo(2);
        assertThat(test.output.events)
                .filteredOn(NoPrefetchLimit.class::isInstance)
                .hasSize(prefetch == 0 ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({"0, NO_PREFETCH_LIMIT", "250, HIGH_PREFETCH"})
    void aMemberThatHasPrefetchedTheWorkOfIdleOnesIsNamedLongBeforeItLags(int prefetch, Kind kind) {
        joinWithWideWindow("first", prefetch);
        publishFor("first", 200);
        joinWorking("b");
        joinWorking("c");
        for (Delivery delivery : test.channel.taken().subList(0, 3)) {
            idle(4);
            test.acknowledge(delivery);
        }
        assertThat(verdict().kind()).isEqualTo(kind);
        assertThat(verdict().member()).isEqualTo("first");
        assertThat(verdict().neededConsumers()).isLessThanOrEqualTo(3);
    }

    @Test
    void noConsumersAreRecommendedForMessagesThatAreAllInOneConsumersBuffer() {
        joinWithWideWindow("a", 0);
        publishFor("a", 200);
        for (Delivery delivery : test.channel.taken().subList(0, 100)) {
            test.pass(100);
            test.acknowledge(delivery);
            test.queue.reviewConsumers(test.now);
        }
        assertThat(verdict().kind()).isEqualTo(Kind.NO_PREFETCH_LIMIT);
        assertThat(verdict().neededConsumers()).isEqualTo(1);
    }

    @Test
    void theQueueNeverRecommendsMoreConsumersThanItHasBucketsWithMessages() {
        join("a", test.channel);
        IntStream.range(0, 30_000).forEach(i -> publish("k" + i % 3));
        for (int step = 0; step < 100; step++) {
            test.pass(100);
            test.channel.taken().forEach(test::acknowledge);
            test.queue.reviewConsumers(test.now);
        }
        assertThat(verdict().kind()).isEqualTo(Kind.NEEDS_CONSUMERS);
        assertThat(verdict().neededConsumers()).isEqualTo(3);
    }

    @Test
    void aQueueThatGetsTwiceWhatItsSlowConsumerCanDoDoesNotKeepUp() {
        QueueConsumer consumer = join("a", test.channel, 1);
        for (int step = 0; step < 100; step++) {
            publish("k" + keys++);
            publish("k" + keys++);
            test.pass(600);
            for (Delivery delivery : test.channel.taken()) {
                test.queue.written(consumer, delivery.message().footprint(), test.now);
                test.acknowledge(delivery);
            }
            test.queue.reviewConsumers(test.now);
        }
        assertThat(verdict().lagMillis()).isLessThan(35_000);
        assertThat(verdict().kind()).isEqualTo(Kind.NEEDS_CONSUMERS);
    }

    @ParameterizedTest
    @CsvSource({"'', NO_KEY", "q, NO_KEY", "customer-1, HOT_KEY"})
    void aHotKeyThatIsEmptyOrTheQueuesNameIsReportedAsMissing(String key, Kind kind) {
        joinWorking("a");
        joinWorking("b");
        for (int step = 0; step < 200; step++) {
            for (int i = 0; i < 3; i++) {
                test.publish(Letter.of("m").key(key));
            }
            test.pass(50);
            working.forEach(channel -> channel.taken().forEach(test::acknowledge));
        }

        assertThat(verdict().kind()).isEqualTo(kind);
    }

    @Test
    void aConsumerThatHangsOnItsFirstMessageIsStalledOnceThatIsOverdue() {
        join("a", test.channel, 1);
        publishFor("a", 20);

        idle(25);
        assertThat(verdict().stalledMembers()).isZero();
        idle(10);
        assertThat(verdict().isStall()).isTrue();
        assertThat(snapshot().members().get(0).state()).isEqualTo(ElasticSnapshot.State.HANGING);
    }

    @Test
    void anIdleQueueSetsNoTimer() {
        joinWorking("a");
        joinWorking("b");
        run(2, test::acknowledge);
        test.pass(1_000);
        test.pass(1_000);
        assertThat(test.queue.nextDeadline()).isEqualTo(Long.MAX_VALUE);
        assertThat(verdict()).isEqualTo(Verdict.IDLE);
    }
}
