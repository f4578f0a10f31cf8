package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A member that fails every message loses its buckets, while bad messages and a bad service move few or none. */
@Tag("slow")
class FailingMemberTest {
    private static final int BUCKETS = 256;

    private record Worker(RecordingChannel channel, QueueConsumer consumer) {}

    private record Success(Delivery delivery, long dueMillis) {}

    private final Queue<Success> successes = new ArrayDeque<>();
    private final Map<String, Worker> workers = new LinkedHashMap<>();
    private final Set<Kind> verdicts = EnumSet.noneOf(Kind.class);
    private QueueUnderTest test;
    private List<String> keys = IntStream.range(0, 5_000).mapToObj(i -> "k" + i).toList();
    private long successMillis;
    private long movedByJoins;
    private int published;
    private int acknowledged;
    private int failures;

    private static BiPredicate<String, String> failing(String... members) {
        Set<String> ids = Set.of(members);
        return (member, key) -> ids.contains(member);
    }

    private void start(Balance balance) {
        start(balance, 1_000, 60_000);
    }

    private void start(Balance balance, long minDelayMillis, long maxDelayMillis) {
        RetrySettings.Incidents incidents = new RetrySettings.Incidents(true, true, true, true);
        test = new QueueUnderTest(Rules.plain()
                .elastic(new ElasticSettings(BUCKETS, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), balance))
                .retry(new RetrySettings(
                        RetrySettings.Type.ALL, minDelayMillis, maxDelayMillis, 2, false, true, 0, incidents))
                .deliveryLimit(19));
        List.of("a", "b", "c").forEach(this::join);
        movedByJoins = snapshot().figures().bucketsMoved();
    }

    private void join(String id) {
        RecordingChannel channel = new RecordingChannel();
        QueueConsumer consumer = new QueueConsumer(
                channel, new Subscription(id, false, false, 20, false, 0, new MemberOptions(id, 1, 0)));
        workers.put(id, new Worker(channel, consumer));
        test.queue.add(consumer, test.now);
    }

    /** Publishes 50 messages a second, for each key in turn. The predicate takes a member and a key. */
    private void run(int seconds, BiPredicate<String, String> fails) {
        for (int step = 1; step <= 50 * seconds; step++) {
            if (!keys.isEmpty()) {
                String key = keys.get(published++ % keys.size());
                test.publish(Letter.of(key).key(key));
            }
            test.pass(20);
            workers.forEach((id, worker) -> {
                for (Delivery delivery : worker.channel.taken()) {
                    boolean failed = fails.test(id, RecordingChannel.body(delivery));
                    failures += failed ? 1 : 0;
                    test.queue.written(worker.consumer, delivery.message().footprint(), test.now);
                    if (failed) {
                        test.queue.settle(Settlement.NACK, List.of(delivery), test.now);
                    } else {
                        successes.add(new Success(delivery, test.now + successMillis));
                    }
                }
            });
            while (!successes.isEmpty() && successes.peek().dueMillis <= test.now) {
                acknowledged++;
                test.acknowledge(successes.remove().delivery);
            }
            if (step % 100 == 0) {
                test.queue.reviewConsumers(test.now);
                verdicts.add(verdict().kind());
            }
        }
    }

    private ElasticSnapshot snapshot() {
        return test.queue.statistics().snapshot(test.now);
    }

    private Verdict verdict() {
        return snapshot().figures().verdict();
    }

    private long bucketsMoved() {
        return snapshot().figures().bucketsMoved() - movedByJoins;
    }

    private List<String> keysOf(String member, int count) {
        ElasticSnapshot now = snapshot();
        return keys.stream()
                .filter(key -> member.equals(now.locate(key.getBytes(UTF_8)).owner()))
                .limit(count)
                .toList();
    }

    /** Keeps only this many keys of member a, and ten of member b. */
    private List<String> useFewKeys(int count) {
        List<String> ofA = keysOf("a", count);
        keys = Stream.concat(ofA.stream(), keysOf("b", 10).stream()).toList();
        return ofA;
    }

    private void assertThatNoMessageIsLeftOrLost(BiPredicate<String, String> fails) {
        keys = List.of();
        run(10, fails);
        assertThat(acknowledged).isEqualTo(published);
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTO", "LOAD"})
    void aFailingMemberLosesItsBucketsAndGetsThemBackWhenItHeals(Balance balance) {
        start(balance);
        run(10, failing());
        run(5, failing("a"));
        assertThat(snapshot().assignment().bucketsOf("a")).isZero();
        assertThat(verdict().kind()).isEqualTo(Kind.FAILING_MEMBER);
        assertThat(verdict().member()).isEqualTo("a");

        failures = 0;
        run(300, failing("a"));
        assertThat(failures).as("failed tests").isBetween(1, 60);
        assertThat(verdict().kind()).isEqualTo(Kind.FAILING_MEMBER);

        run(240, failing());
        assertThat(snapshot().assignment().bucketsOf("a")).isGreaterThan(BUCKETS / 5);
        assertThat(verdict().kind()).isEqualTo(Kind.KEEPS_UP);
        assertThatNoMessageIsLeftOrLost(failing());
    }

    /** It cannot disprove that latency while it gets no messages. */
    @ParameterizedTest
    @EnumSource(names = {"AUTO", "LOAD"})
    void aMemberThatHasHealedIsTestedEvenIfItsLatencyWasHigh(Balance balance) {
        start(balance);
        List<String> all = keys;
        keys = keysOf("a", 1_000);
        successMillis = 200;
        run(10, failing());
        keys = all;
        successMillis = 0;
        run(15, failing("a"));
        assertThat(verdict().kind()).isEqualTo(Kind.FAILING_MEMBER);

        run(40, failing());
        assertThat(verdict().kind()).isEqualTo(Kind.KEEPS_UP);
        assertThatNoMessageIsLeftOrLost(failing());
    }

    /** No balance would move that key, because its new owner would be just as busy. */
    @ParameterizedTest
    @EnumSource(names = {"AUTO", "LOAD"})
    void aMemberThatHasHealedIsTestedEvenWithTheOnlyKey(Balance balance) {
        start(balance);
        List<String> only = keysOf("a", 1);
        run(10, failing("a"));
        keys = only;
        run(300, failing("a"));
        assertThat(verdict().kind()).isEqualTo(Kind.FAILING_MEMBER);

        run(40, failing());
        assertThat(verdict().kind()).isNotEqualTo(Kind.FAILING_MEMBER);
    }

    @Test
    void aFailingMemberLosesEvenItsOnlyKey() {
        start(Balance.AUTO);
        useFewKeys(1);
        run(60, failing("a"));
        assertThatNoMessageIsLeftOrLost(failing("a"));
    }

    @Test
    void idleMembersTakeOverFromAFailingOne() {
        start(Balance.AUTO, 100, 200);
        keys = keysOf("a", 3);
        run(1, failing("a"));
        assertThatNoMessageIsLeftOrLost(failing("a"));
    }

    @Test
    void aMessageThatHealsAfterItHasMovedIsNoProofAgainstItsFirstMember() {
        start(Balance.AUTO);
        keys = keysOf("a", 1);
        run(20, (member, key) -> true);
        run(60, failing());
        assertThat(bucketsMoved()).isLessThanOrEqualTo(2);
        assertThat(verdicts).doesNotContain(Kind.FAILING_MEMBER);
    }

    /** That is also the case of a shovel that moves messages while the only worker's service is down. */
    @Test
    void theOthersTakeOverBeforeShortRetryDelaysReachTheLimit() {
        start(Balance.AUTO, 100, 200);
        run(10, (member, key) -> !member.equals("c"));
        assertThatNoMessageIsLeftOrLost((member, key) -> !member.equals("c"));
    }

    /** Between two successes, the member fails so often that the queue takes it for an outage. */
    @ParameterizedTest
    @ValueSource(ints = {4, 10, 30})
    void theOthersTakeOverEvenIfTheyNeedSecondsForAMessage(int seconds) {
        start(Balance.AUTO);
        successMillis = 1_000L * seconds;
        keys.forEach(key -> test.publish(Letter.of(key).key(key)));
        keys = List.of();
        run(10 * seconds, failing("a"));
        assertThat(verdict().kind()).isEqualTo(Kind.FAILING_MEMBER);

        acknowledged = 0;
        run(5 * seconds, failing("a"));
        assertThat(acknowledged).as("five rounds of two full prefetches").isGreaterThan(4 * 2 * 20);
    }

    @Test
    void aMemberThatHasHealedHelpsWithABacklog() {
        start(Balance.AUTO);
        successMillis = 1_000;
        IntStream.range(0, 12_000).forEach(i -> test.publish(Letter.of("k" + i).key("k" + i)));
        keys = List.of();
        run(15, failing("a"));
        assertThat(snapshot().assignment().bucketsOf("a")).isZero();

        run(110, failing());
        assertThat(snapshot().assignment().bucketsOf("a")).isPositive();
        assertThat(verdict().kind()).isNotEqualTo(Kind.FAILING_MEMBER);
    }

    @Test
    void aFailingMemberGetsNoBucketsFromOneThatLeaves() {
        start(Balance.AUTO);
        run(10, failing("a"));
        test.queue.remove(List.of(workers.remove("b").consumer), List.of(), test.now);
        run(1, failing("a"));
        assertThat(snapshot().assignment().bucketsOf("c")).isEqualTo(BUCKETS);
    }

    @Test
    void theVerdictEndsWhenAFailingMemberLeavesAnIdleQueue() {
        start(Balance.AUTO);
        run(10, failing("a"));
        assertThatNoMessageIsLeftOrLost(failing("a"));
        test.queue.remove(List.of(workers.remove("a").consumer), List.of(), test.now);
        run(4, failing());
        assertThat(verdict()).isEqualTo(Verdict.IDLE);
    }

    @ParameterizedTest
    @EnumSource(names = {"KEYS", "FREE"})
    void theOtherBalancesOnlyNameAFailingMember(Balance balance) {
        start(balance);
        run(10, failing("a"));
        assertThat(verdict().kind()).isEqualTo(Kind.FAILING_MEMBER);
        assertThat(verdict().member()).isEqualTo("a");
        assertThat(bucketsMoved()).isZero();
    }

    @Test
    void theBucketsOfBadKeysDoNotKeepMovingAndTheirMemberIsNotBlamed() {
        start(Balance.AUTO);
        List<String> bad = useFewKeys(30);
        run(600, (member, key) -> bad.contains(key));
        assertThat(bucketsMoved()).isLessThanOrEqualTo(2L * bad.size());
        assertThat(verdicts).doesNotContain(Kind.FAILING_MEMBER);
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTO", "LOAD"})
    void outagesMoveNoBuckets(Balance balance) {
        start(balance);
        for (int seconds : List.of(1, 2, 5, 60, 3)) {
            run(10, failing());
            run(seconds, (member, key) -> true);
        }
        run(10, failing());
        assertThat(bucketsMoved()).isZero();
        assertThat(verdicts).doesNotContain(Kind.FAILING_MEMBER);
    }

    @Test
    void theVerdictSaysWhenHalfOfAllAttemptsFail() {
        start(Balance.AUTO);
        SplittableRandom random = new SplittableRandom(1);
        run(120, (member, key) -> random.nextBoolean());
        assertThat(verdict().kind()).isEqualTo(Kind.FREQUENT_FAILURES);
        assertThat(verdict().failedShare()).isBetween(0.4, 0.6);
        assertThat(bucketsMoved()).isLessThan(BUCKETS / 16);

        keys = List.of();
        run(80, failing());
        assertThat(verdict()).isEqualTo(Verdict.IDLE);
    }
}
