package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.TimedWorkers.JOB_MILLIS;
import static io.jumpmq.broker.queue.TimedWorkers.rules;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.ring.hash.ElasticHash;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Under {@code auto}, no message waits long for a full consumer while another has room. */
class LendingTest {
    private TimedWorkers test = new TimedWorkers(rules(Balance.AUTO, true));

    /** The consumer that got each message last. */
    private final Map<String, QueueConsumer> receivers = new HashMap<>();

    private final List<TimedWorkers.Job> hanging = new ArrayList<>();

    private void handle(TimedWorkers.Job job) {
        receivers.put(job.name, job.consumer);
        if (job.name.startsWith("hung/")) {
            hanging.add(job);
            job.request(0, Verb.EXTEND, 600_000);
        } else {
            job.ack(JOB_MILLIS);
        }
    }

    private boolean isAtOwner(String name) {
        String owner = test.queue
                .statistics()
                .snapshot(test.now)
                .locate(ScriptedQueue.key(name))
                .owner();
        return receivers.get(name).tag().equals(owner);
    }

    /** Publishes healthy messages one after the other, and returns the longest time until one is done. */
    private long longestWait(String prefix, int count) {
        long longest = 0;
        for (int i = 0; i < count; i++) {
            if (sharesBucketWithHungJob(prefix + i)) {
                continue;
            }
            test.publish(prefix + i);
            longest = Math.max(longest, test.awaitDone(List.of(prefix + i), 20_000));
        }
        return longest;
    }

    private boolean sharesBucketWithHungJob(String name) {
        return hanging.stream()
                .anyMatch(job -> job.delivery.bucket() == ElasticHash.bucket(ScriptedQueue.key(name), 4_096));
    }

    private void hang(Balance balance, int jobs) {
        test = new TimedWorkers(rules(balance, true));
        test.handler = this::handle;
        test.join(20, 1);
        longestWait("good/first", 50);
        test.publish("hung/k", jobs);
    }

    @Test
    void theKeysOfConsumersWithExtendedJobsGoToTheOthersAfterFiveSeconds() {
        hang(Balance.AUTO, 18);
        test.pass(30_000);
        assertThat(hanging).hasSize(18);

        assertThat(longestWait("good/k", 200)).isEqualTo(JOB_MILLIS);
    }

    @Test
    void aMessageWaitsForItsOwnConsumerForFiveSecondsButNoLonger() {
        test.handler = job -> job.ack(job.name.equals("t/long") ? 60_000 : 20_000);
        test.join(20, 1);
        test.publish("t/long");
        ElasticSnapshot snapshot = test.queue.statistics().snapshot(test.now);
        String owner = snapshot.locate(ScriptedQueue.key("t/long")).owner();
        test.publish(Stream.of(ScriptedQueue.names("t/k", 500))
                .filter(name ->
                        owner.equals(snapshot.locate(ScriptedQueue.key(name)).owner()))
                .findFirst()
                .orElseThrow());

        assertThat(test.await(() -> test.deliveries == 2, 60_000)).isBetween(5_000L, 6_000L);
    }

    @Test
    void aMemberLendsWithinASecondWhileATrialKeepsItFromItsKeys() {
        test = new TimedWorkers(rules(Balance.AUTO, false));
        test.handler = this::handle;
        test.publish("hung/suspect");
        for (int departure = 0; departure < 2; departure++) {
            test.queue.remove(test.join(1, 1).get(0), test.now);
            test.queue.settle(Settlement.DEPARTURE, List.of(hanging.remove(0).delivery), test.now);
        }
        test.join(2, 2);
        test.pass(1);
        assertThat(hanging.get(0).consumer.isHeldBack()).isTrue();

        assertThat(longestWait("good/k", 20)).isBetween(JOB_MILLIS + 1, 1_000 + JOB_MILLIS);
    }

    @ParameterizedTest
    @EnumSource(names = {"KEYS", "LOAD"})
    void otherBalancesKeepTheKeysWithTheirConsumer(Balance balance) {
        hang(balance, 1);

        assertThat(test.awaitDone(test.publish("good/k", 100), 60_000)).isGreaterThan(60_000);
    }

    @Test
    void aMemberHasItsKeysBackASecondAfterItHasRoom() {
        hang(Balance.AUTO, 5);
        test.pass(10_000);
        longestWait("good/lent", 100);
        assertThat(receivers.keySet()).anyMatch(name -> name.startsWith("good/lent") && !isAtOwner(name));

        hanging.forEach(job -> job.ack(0));
        hanging.clear();
        test.pass(1_001);
        longestWait("good/k", 100);

        assertThat(List.of(ScriptedQueue.names("good/k", 100))).allMatch(this::isAtOwner);
    }

    @Test
    void aLentKeyStillWaitsForItsRunningJob() {
        hang(Balance.AUTO, 1);
        test.publish("hung/k0#2");
        test.pass(60_000);
        assertThat(hanging).hasSize(1);

        hanging.get(0).ack(0);
        test.pass(1);

        assertThat(hanging).extracting(job -> job.name).containsExactly("hung/k0", "hung/k0#2");
    }

    @Test
    void aBacklogOfJobsUnderFiveSecondsIsSharedWithIdleConsumers() {
        test.handler = job -> job.ack(4_000);
        String owner = test.join(4, 1).get(0).tag();
        ElasticSnapshot snapshot = test.queue.statistics().snapshot(test.now);
        List<String> names = Stream.of(ScriptedQueue.names("t/k", 200))
                .filter(name ->
                        owner.equals(snapshot.locate(ScriptedQueue.key(name)).owner()))
                .limit(20)
                .toList();
        names.forEach(test::publish);

        assertThat(test.awaitDone(names, 100_000)).isLessThan(30_000);
    }

    @Test
    void keysStayWithTheirConsumersWhileAllAreBusyWithShortJobs() {
        test.handler = this::handle;
        test.join(4, 1);
        test.publish("t/k", 5_000);

        test.pass(30_000);

        assertThat(receivers.keySet()).hasSizeGreaterThan(1_000);
        assertThat(receivers.keySet().stream().limit(100)).allMatch(this::isAtOwner);
    }

    @Test
    void aHungConsumersKeysGetTurnsWhileAllOthersAreBusy() {
        test.handler = this::handle;
        test.join(4, 1);
        test.publish("hung/k");
        List<String> early = test.publish("t/early", 40);
        test.publish("t/k", 50_000);

        assertThat(test.awaitDone(early, 60_000)).isLessThan(8_000);
    }

    @Test
    void aConsumerWithBadMessagesBorrowsIfTheOtherHasHungFromTheStart() {
        QueueConsumer hung = test.join(1, 1).get(0);
        test.handler = job -> {
            if (job.consumer != hung && job.name.startsWith("t/bad")) {
                job.fail(JOB_MILLIS);
            } else if (job.consumer != hung) {
                job.ack(JOB_MILLIS);
            }
        };
        test.publish("t/hung");
        String other = test.join(1, 1).get(0).tag();
        ElasticSnapshot snapshot = test.queue.statistics().snapshot(test.now);
        Predicate<String> isOthers =
                name -> other.equals(snapshot.locate(ScriptedQueue.key(name)).owner());
        Stream.of(ScriptedQueue.names("t/bad", 50)).filter(isOthers).limit(3).forEach(test::publish);
        test.pass(4_000);
        List<String> healthy = Stream.of(ScriptedQueue.names("t/k", 20))
                .filter(isOthers.negate())
                .toList();
        healthy.forEach(test::publish);

        assertThat(test.awaitDone(healthy, 60_000)).isLessThan(5_000);
    }

    @Test
    void aConsumerThatFailsEverythingBorrowsNothing() {
        test.join(2, 1);
        QueueConsumer failing = test.join(1, 1).get(0);
        int[] failures = {0};
        test.handler = job -> {
            if (job.consumer == failing) {
                failures[0]++;
                job.fail(JOB_MILLIS);
            } else {
                handle(job);
            }
        };
        test.publish("t/first", 300);
        test.pass(25_000);
        test.publish("hung/k");
        failures[0] = 0;

        assertThat(test.awaitDone(test.publish("t/k", 40), 10_000)).isLessThan(10_000);
        assertThat(failures[0]).isZero();
    }

    /** Lets each consumer acknowledge once it holds a full batch. Returns the jobs that each one holds. */
    private Map<QueueConsumer, List<TimedWorkers.Job>> workInBatches(ToIntFunction<QueueConsumer> batchSize) {
        test = new TimedWorkers(rules(Balance.AUTO, false));
        Map<QueueConsumer, List<TimedWorkers.Job>> batches = new HashMap<>();
        test.handler = job -> {
            List<TimedWorkers.Job> batch = batches.computeIfAbsent(job.consumer, consumer -> new ArrayList<>());
            batch.add(job);
            if (batch.size() == batchSize.applyAsInt(job.consumer)) {
                batch.forEach(held -> held.ack(JOB_MILLIS));
                batch.clear();
            }
        };
        return batches;
    }

    private List<String> publishEachSecond(String prefix, int seconds) {
        List<String> names = List.of(ScriptedQueue.names(prefix, seconds));
        for (String name : names) {
            test.publish(name);
            test.pass(1_000);
        }
        return names;
    }

    @Test
    void aConsumerCompletesItsBatchAlthoughItHasBeenSilentForLongerThanTheOthers() {
        workInBatches(consumer -> 50);
        test.join(2, 100, 0);
        test.publish("t/burst", 2_030);
        test.pass(1_000);
        test.join(1, 100, 0);

        List<String> early = publishEachSecond("t/early", 100);
        publishEachSecond("t/k", 400);

        assertThat(test.doneMillis.keySet()).containsAll(early);
    }

    @Test
    void aConsumerThatStatesItsBatchCompletesItBesideOneThatAcknowledgesEachMessage() {
        workInBatches(consumer -> Math.max(1, consumer.options().concurrency()));
        test.join(1, 100, 0);
        test.join(1, 100, 50);

        List<String> early = publishEachSecond("t/early", 40);
        publishEachSecond("t/k", 400);

        assertThat(test.doneMillis.keySet()).containsAll(early);
    }

    @Test
    void aConsumerThatHangsCollectsAtMostTwoBatches() {
        List<QueueConsumer> hung = new ArrayList<>();
        Map<QueueConsumer, List<TimedWorkers.Job>> batches =
                workInBatches(consumer -> hung.contains(consumer) ? Integer.MAX_VALUE : 20);
        test.join(2, 20, 0);
        test.publish("t/burst", 2_000);
        test.pass(10_000);
        hung.addAll(test.join(1, 1_000, 0));

        publishEachSecond("t/k", 600);

        assertThat(batches.get(hung.get(0))).hasSizeBetween(20, 40);
    }

    @Test
    void aThreadPoolThatHangsLongAfterABurstCollectsFewMessages() {
        test = new TimedWorkers(rules(Balance.AUTO, false));
        QueueConsumer pool = test.join(2, 100, 0).get(0);
        test.publish("t/burst", 2_000);
        publishEachSecond("t/first", 100);
        test.handler = job -> {
            if (job.consumer != pool) {
                job.ack(JOB_MILLIS);
            }
        };

        publishEachSecond("t/k", 600);

        assertThat(pool.unacknowledged()).isBetween(1, 20);
    }

    @Test
    void aChangeToTheBalanceKeysEndsAllLending() {
        hang(Balance.AUTO, 1);
        test.pass(10_000);
        assertThat(longestWait("good/lent", 100)).isEqualTo(JOB_MILLIS);

        test.queue.update(rules(Balance.KEYS, true).settings(), test.now);

        assertThat(test.awaitDone(test.publish("good/k", 100), 60_000)).isGreaterThan(60_000);
    }

    @Test
    void idleConsumersTakeTurnsWithTheLentKeys() {
        hang(Balance.AUTO, 10);
        test.pass(10_000);

        longestWait("good/k", 200);

        assertThat(Stream.of(ScriptedQueue.names("good/k", 200))
                        .filter(name -> receivers.containsKey(name) && !isAtOwner(name))
                        .map(receivers::get)
                        .distinct())
                .hasSizeGreaterThan(5);
    }
}
