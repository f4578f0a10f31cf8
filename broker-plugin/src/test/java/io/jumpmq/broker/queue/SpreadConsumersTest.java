package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.SpreadScene.Worker;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How the queues of a ring with {@code x-spread-consumers} behave together. {@link SpreadHandOverTest} looks at one of them. */
class SpreadConsumersTest {
    private final SpreadScene scene = new SpreadScene(48, true);

    @Test
    void workersThatStartTogetherGetEvenSharesInOneStepAndKeepThem() {
        for (int i = 0; i < 12; i++) {
            scene.start(1);
            scene.run(200);
        }
        scene.run(25_000);
        assertThat(scene.shares()).containsOnly(4);
        assertThat(scene.handOvers()).isEqualTo(44);
        assertThat(scene.queues).allMatch(test -> test.queue.nextDeadline() == Long.MAX_VALUE);
    }

    @Test
    void workersThatStartBeforeTheMessagesShareThemWithoutAHandOver() {
        List<Worker> workers = scene.start(4);
        assertThat(scene.shares()).containsOnly(12);

        scene.run(10_000);
        assertThat(workers).allMatch(worker -> worker.done >= 499);
        assertThat(scene.handOvers()).isZero();
    }

    @Test
    void severalConsumersOfOneConnectionAreOneWorker() {
        scene.connect().subscribe(scene.queues).subscribe(scene.queues).subscribe(scene.queues);
        scene.start(1);
        scene.run(15_000);
        assertThat(scene.shares()).containsExactly(24, 24);
    }

    @Test
    void aWorkerThatSubscribesSlowlyMovesEachQueueAtMostOnce() {
        scene.start(3);
        scene.run(10_000);
        int before = scene.handOvers();
        List<Long> owners = scene.owners();

        Worker slow = scene.connect();
        for (QueueUnderTest queue : scene.queues) {
            slow.subscribe(List.of(queue));
            scene.run(300);
        }
        scene.run(6_000);
        assertThat(scene.shares()).containsOnly(12);
        assertThat(scene.handOvers() - before).isEqualTo(movedSince(owners)).isLessThanOrEqualTo(24);
    }

    private int movedSince(List<Long> before) {
        List<Long> after = scene.owners();
        return (int) IntStream.range(0, before.size())
                .filter(i -> !before.get(i).equals(after.get(i)))
                .count();
    }

    @Test
    void theQueuesOfAWorkerThatIsGonePassAtOnceToThoseThatKeepThem() {
        Worker leaving = scene.start(4).get(1);
        scene.run(10_000);
        List<Long> before = scene.owners();

        leaving.crash();
        List<Long> atOnce = scene.owners();
        assertThat(movedSince(before)).isEqualTo(12);
        assertThat(scene.queues).allMatch(test -> test.queue.unacknowledged() > 0);
        scene.run(6_000);
        assertThat(scene.shares()).containsOnly(16);
        assertThat(movedSince(before)).isEqualTo(12 + movedSince(atOnce));
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 5_000})
    void aRollingDeploymentHandsEachQueueOverAtMostTwiceOnAverage(int gapMillis) {
        List<Worker> old = scene.start(6);
        scene.run(10_000);
        int before = scene.handOvers();
        for (Worker worker : old) {
            scene.start(1);
            scene.run(gapMillis);
            worker.crash();
            scene.run(gapMillis);
        }
        scene.run(6_000);
        assertThat(scene.shares()).containsOnly(8);
        assertThat(scene.handOvers() - before).isLessThanOrEqualTo(2 * 48);
    }

    /** The crashing worker finishes no job, and the others' rate depends on their number of queues. */
    @ParameterizedTest
    @ValueSource(ints = {1_000, 3_500, 7_000, 25_000})
    void aCrashLoopCostsTheOthersAtMostATenthOfTheirRate(int stayMillis) {
        SpreadScene ring = new SpreadScene(6, true);
        List<Worker> others = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            Worker worker = ring.connect();
            worker.hasThreadPerQueue = true;
            worker.jobMillis = 100;
            others.add(worker.subscribe(ring.queues));
        }
        for (int round = 0; round < 10; round++) {
            Worker crashing = ring.connect();
            crashing.jobMillis = Long.MAX_VALUE;
            crashing.subscribe(ring.queues);
            ring.run(stayMillis);
            crashing.crash();
            ring.run(500);
        }
        long undisturbed = 6 * 10L * (stayMillis + 500) / 100;
        assertThat(others.get(0).done + others.get(1).done).isGreaterThan(undisturbed * 9 / 10);

        ring.start(1);
        ring.run(stayMillis + 7_000L);
        assertThat(ring.shares()).as("once the worker stays").containsOnly(2);
    }

    @Test
    void groupsThatSubscribeToDifferentQueuesEachShareTheirs() {
        for (int i = 0; i < 6; i++) {
            scene.connect().subscribe(i < 3 ? scene.queues.subList(0, 24) : scene.queues.subList(24, 48));
        }
        scene.run(10_000);
        assertThat(scene.shares()).allMatch(share -> share >= 5 && share <= 11);
    }

    @Test
    void aWorkerWithOneSubscriptionDisturbsOnlyThatQueue() {
        scene.start(4);
        scene.run(10_000);
        List<Long> before = scene.owners();
        scene.connect().subscribe(scene.queues.subList(0, 1));
        scene.run(6_000);
        assertThat(scene.owners().subList(1, 48)).isEqualTo(before.subList(1, 48));
    }

    @Test
    void onlyTheHighestPriorityGetsQueues() {
        for (int priority : new int[] {0, 5, 0, 5}) {
            Worker worker = scene.connect();
            worker.priority = priority;
            worker.subscribe(scene.queues);
        }
        scene.run(25_000);
        assertThat(scene.shares()).containsExactly(0, 24, 0, 24);
    }

    @ParameterizedTest
    @ValueSource(ints = {250, 0})
    void aWorkerWithOneThreadAndMinutesOfPrefetchedWorkHandsOverInTheEnd(int prefetch) {
        Worker busy = scene.connect();
        busy.prefetch = prefetch;
        busy.subscribe(scene.queues);
        scene.run(7_000);
        scene.start(1);
        int seconds = 0;
        for (; seconds < 300 && busy.share() > 24; seconds += 10) {
            scene.run(10_000);
        }
        assertThat(scene.shares()).containsOnly(24);
        assertThat(busy.done).as("it was never idle").isGreaterThan(seconds * 49L);
    }

    @Test
    void aWorkerWithLongJobsHandsOverInTheEnd() {
        SpreadScene ring = new SpreadScene(2, true);
        Worker slow = ring.connect();
        slow.jobMillis = 90_000;
        slow.hasThreadPerQueue = true;
        slow.subscribe(ring.queues);
        ring.run(10);
        ring.start(1).get(0).jobMillis = 90_000;
        ring.run(460_000);
        assertThat(ring.shares()).containsOnly(1);
        assertThat(slow.done).isEqualTo(10);
    }

    /** The scene fails if a queue delivers while the first worker still holds one of its messages. */
    @ParameterizedTest
    @CsvSource({"300, 3000", "300, 60000", "4000, 500000"})
    void aWorkerThatCancelsAndThenFinishesItsBufferKeepsTheOrder(int jobMillis, int runMillis) {
        SpreadScene ring = new SpreadScene(6, true);
        Worker stopping = ring.connect();
        stopping.prefetch = 10;
        stopping.jobMillis = jobMillis;
        stopping.subscribe(ring.queues);
        ring.run(runMillis);
        Worker next = ring.start(1).get(0);
        stopping.cancel();
        ring.run(60L * jobMillis + 1_000);
        assertThat(next.share()).isEqualTo(6);
        assertThat(next.done).isPositive();
    }

    @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
    enum Habit {
        ACKNOWLEDGES_EVERY_50TH(worker -> {
            worker.prefetch = 70;
            worker.batch = 50;
        }),
        HOLDS_ONE_FOR_A_COUNTDOWN(worker -> {
            worker.isCountdown = number -> number == 1;
            worker.countdownMillis = 3_600_000;
        }),
        HOLDS_MANY_FOR_COUNTDOWNS(worker -> {
            worker.prefetch = 150;
            worker.isCountdown = number -> number % 25 == 0;
            worker.countdownMillis = 60_000;
        });

        private final Consumer<Worker> adopt;

        Habit(Consumer<Worker> adopt) {
            this.adopt = adopt;
        }
    }

    @ParameterizedTest
    @EnumSource
    void aWorkerThatNeverSettlesAllKeepsItsRate(Habit habit) {
        assertThat(doneByWorkerWith(habit, true)).isGreaterThan(doneByWorkerWith(habit, false) * 9 / 10);
    }

    private static long doneByWorkerWith(Habit habit, boolean isSpread) {
        SpreadScene ring = new SpreadScene(1, isSpread);
        Worker first = ring.connect();
        habit.adopt.accept(first);
        first.subscribe(ring.queues);
        ring.run(60_000);
        Worker preferred = ring.connect();
        preferred.priority = 1;
        preferred.subscribe(ring.queues);
        ring.run(300_000);
        assertThat(preferred.done).isZero();
        return first.done;
    }
}
