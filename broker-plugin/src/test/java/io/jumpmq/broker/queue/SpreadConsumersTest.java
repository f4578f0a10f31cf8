package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.SpreadScene.Worker;
import java.util.ArrayList;
import java.util.Collections;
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
    void workersThatStartOneAfterAnotherGetEvenSharesAndKeepThem() {
        for (int i = 0; i < 12; i++) {
            scene.start(1);
            scene.run(200);
        }
        scene.run(3_000);
        assertThat(scene.shares()).containsOnly(4);
        assertThat(scene.handOvers()).isLessThanOrEqualTo(3 * 48);
        assertThat(scene.queues).allMatch(test -> test.queue.nextDeadline() == Long.MAX_VALUE);
    }

    @ParameterizedTest
    @CsvSource({"250, 20", "0, 20", "250, 200", "0, 200"})
    void workersWithADeepPrefetchFinishABacklogAboutAsSoonAsWithAPrefetchOf2(int prefetch, int jobMillis) {
        assertThat(millisForBacklog(prefetch, jobMillis)).isLessThan(millisForBacklog(2, jobMillis) * 11 / 10);
    }

    /** The first of four workers starts a second early. */
    private static long millisForBacklog(int prefetch, int jobMillis) {
        SpreadScene ring = new SpreadScene(16, true);
        ring.backlog = 150;
        List<Worker> workers = new ArrayList<>();
        long millis = 0;
        while (workers.stream().mapToLong(worker -> worker.done).sum() < 16 * 150) {
            while (workers.size() < (millis < 1_000 ? 1 : 4)) {
                Worker worker = ring.connect();
                worker.prefetch = prefetch;
                worker.jobMillis = jobMillis;
                workers.add(worker.subscribe(ring.queues));
            }
            ring.run(100);
            millis += 100;
        }
        assertThat(millis).isLessThan(16 * 150L * jobMillis / 4 * 13 / 10);
        return millis;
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
    void aWorkersQueuesAreSharedAmongItsThreadsInWhateverOrderTheySubscribe() {
        Worker threaded = scene.connect();
        for (int i = 0; i < 48; i++) {
            for (int thread = 0; thread < 4; thread++) {
                threaded.subscribe(scene.queues.subList(i, i + 1), (i + thread) % 4);
            }
        }
        scene.run(1_000);
        scene.start(1);
        scene.run(5_000);
        assertThat(scene.shares()).containsExactly(24, 24);
        assertThat(scene.owners().stream().distinct().map(id -> Collections.frequency(scene.owners(), id)))
                .containsExactlyInAnyOrder(6, 6, 6, 6, 24);
        assertThat(threaded.doneByThread()).allMatch(done -> done >= 290);
    }

    @Test
    void aWorkerThatRestartsUnderItsNameGetsItsQueuesBackAndNoOtherQueueMoves() {
        Worker old = scene.start(12).get(4);
        scene.run(5_000);
        List<Long> before = scene.owners();

        old.crash();
        scene.run(2_000);
        Worker restarted = scene.connect();
        restarted.id = old.id;
        restarted.subscribe(scene.queues);
        scene.run(5_000);
        assertThat(scene.owners()).isEqualTo(before);
        assertThat(scene.handOvers()).isEqualTo(4);
    }

    @Test
    void aWorkerThatHangsGetsNoFurtherQueueUntilItGoesOn() {
        List<Worker> workers = scene.start(4);
        Worker hung = workers.get(3);
        scene.run(5_000);
        hung.jobMillis = Long.MAX_VALUE;
        scene.run(10_000);
        for (Worker old : workers.subList(0, 3)) {
            scene.start(1);
            scene.run(5_000);
            old.crash();
            scene.run(5_000);
            assertThat(hung.share()).isEqualTo(12);
        }

        hung.jobMillis = 20;
        scene.run(10_000);
        assertThat(scene.shares()).containsOnly(12);
    }

    @Test
    void aWorkerThatHangsGetsTheQueuesThatNoOtherCanTake() {
        List<Worker> workers = scene.start(2);
        workers.get(0).jobMillis = Long.MAX_VALUE;
        scene.run(10_000);
        workers.get(1).crash();
        assertThat(scene.shares()).containsExactly(48);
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

    /** Each worker exits after 250 jobs, and starts again half a second later. With fixed queues, it would be busy in between. */
    @Test
    void workersThatKeepRestartingAreBusyNearlyAllTheirLives() {
        SpreadScene ring = new SpreadScene(16, true);
        Worker[] running = new Worker[4];
        int[] startSteps = {0, 10, 20, 30};
        long done = 0;
        long livedMillis = 0;
        for (int step = 0; step < 1_200; step++) {
            for (int i = 0; i < running.length; i++) {
                if (step == startSteps[i]) {
                    running[i] = ring.start(1).get(0);
                    running[i].jobMillis = 40;
                } else if (step > startSteps[i] && running[i].done >= 250) {
                    running[i].crash();
                    done += running[i].done;
                    livedMillis += 100L * (step - startSteps[i]);
                    startSteps[i] = step + 5;
                }
            }
            ring.run(100);
        }
        assertThat(done * 40).isGreaterThan(livedMillis * 93 / 100);
    }

    /** The crashing worker finishes no job. */
    @ParameterizedTest
    @ValueSource(ints = {100, 1_000, 7_000, 25_000})
    void theOthersStayBusyBesideAWorkerThatKeepsCrashing(int stayMillis) {
        SpreadScene ring = new SpreadScene(6, true);
        List<Worker> others = ring.start(2);
        for (int round = 0; round < 10; round++) {
            Worker crashing = ring.connect();
            crashing.jobMillis = Long.MAX_VALUE;
            crashing.subscribe(ring.queues);
            ring.run(stayMillis);
            crashing.crash();
            ring.run(500);
        }
        long undisturbed = 10L * (stayMillis + 500) / 20;
        assertThat(others).allMatch(worker -> worker.done > undisturbed * 95 / 100);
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
    void aWorkerWithADeepPrefetchHandsOverWithinSecondsAndIsNeverIdle(int prefetch) {
        Worker busy = scene.connect();
        busy.prefetch = prefetch;
        busy.subscribe(scene.queues);
        scene.run(120_000);
        scene.start(1);
        scene.run(5_000);
        assertThat(scene.shares()).containsOnly(24);
        assertThat(busy.done).isGreaterThan(125 * 49L);
    }

    /**
     * Spring and pika process nothing until they have subscribed to all queues. The last queues' deliveries then wait in the line for
     * longer than a first pause waits for a consumer with room.
     */
    @Test
    void aWorkerThatSubscribesSlowlyTakesNoBacklogMeanwhile() {
        Worker first = scene.connect();
        first.prefetch = 250;
        first.jobMillis = Long.MAX_VALUE;
        for (QueueUnderTest queue : scene.queues) {
            first.subscribe(List.of(queue));
            scene.run(200);
        }
        first.jobMillis = 50;
        scene.start(3);
        scene.run(5_000);
        assertThat(scene.shares()).containsOnly(12);
    }

    /** A queue's deliveries can be far apart in the line. A pause that ended there would be repeated ten times as late. */
    @ParameterizedTest
    @CsvSource({"20, 0, 40000", "70, 0, 15000", "70, 300, 5000"})
    void aPauseLastsWhileTheWorkerIsBusyWithItsOtherQueues(int jobMillis, int subscribeMillis, int joinMillis) {
        SpreadScene ring = new SpreadScene(8, true);
        Worker first = ring.connect();
        first.prefetch = 0;
        first.jobMillis = Long.MAX_VALUE;
        for (QueueUnderTest queue : ring.queues) {
            first.subscribe(List.of(queue));
            ring.run(subscribeMillis);
        }
        first.jobMillis = jobMillis;
        ring.run(joinMillis);
        long held = ring.queues.stream()
                .mapToLong(test -> test.queue.unacknowledged())
                .sum();

        ring.start(1);
        ring.run(held * jobMillis + 1_000);
        assertThat(ring.shares()).containsOnly(4);
    }

    @ParameterizedTest
    @CsvSource({"1, 50", "16, 50", "1, 1000", "16, 1000"})
    void aWorkerThatAcknowledgesInBatchesWaitsOnlyForItsFirstBatch(int queues, int batch) {
        SpreadScene ring = new SpreadScene(queues, true);
        Worker batching = ring.connect();
        batching.prefetch = 0;
        batching.batch = batch;
        batching.subscribe(ring.queues);
        ring.run(120_000);
        assertThat(batching.done).isGreaterThan((120 - 8) * 50L);
    }

    @Test
    void countdownsOfOneQueueDoNotFillItsShareOfTheWindow() {
        SpreadScene ring = new SpreadScene(16, true);
        Worker worker = ring.connect();
        worker.prefetch = 0;
        worker.isCountdown = number -> number % 3 == 0;
        worker.countdownMillis = 3_600_000;
        worker.subscribe(ring.queues);
        ring.run(30_000);
        assertThat(worker.done).isGreaterThan(28 * 50L);
        assertThat(ring.queues).allMatch(test -> test.queue.unacknowledged() > 20);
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
