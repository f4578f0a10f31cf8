package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SMALL;
import static io.jumpmq.store.writer.StoreUnderTest.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import io.jumpmq.store.writer.StoreUnderTest.Log;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** How long the writer pauses, and what ends a pause. Its loop runs on the test's thread, in simulated time. */
class WriterPausesTest implements Parking {
    private static final Duration IDLE = Duration.ofMillis(500);
    private static final Duration LAZY = Duration.ofMillis(10);
    private static final Duration COALESCING = Duration.ofNanos(400_000);
    private static final int LAZY_BYTES = 256 << 10;

    private final StoreUnderTest store = new StoreUnderTest(Duration.ZERO, 1 << 20, this);
    private final Log queue = store.open(1);

    /** What the other threads do during each of the next pauses. After the last one, the store stops. */
    private final ArrayDeque<Runnable> script = new ArrayDeque<>();

    /** The time limit of each pause. */
    private final List<Duration> pauses = new ArrayList<>();

    /** The numbers of the pauses that another thread has ended, from 0. */
    private final List<Integer> woken = new ArrayList<>();

    private int clockReads;

    WriterPausesTest() throws IOException {
        store.onClockRead =
                () -> assertThat(++clockReads).as("the writer never pauses").isLessThan(5_000);
    }

    @Override
    public void park(long nanos) {
        pauses.add(Duration.ofNanos(nanos));
        int wakeUps = woken.size();
        Objects.requireNonNullElse(script.poll(), this::stop).run();
        if (woken.size() == wakeUps) {
            store.advance(Duration.ofNanos(nanos));
        }
    }

    @Override
    public void unpark(Thread thread) {
        woken.add(pauses.size() - 1);
    }

    private void stop() {
        store.messages.stop(Map.of());
    }

    private void run(Runnable... duringPauses) {
        script.addAll(List.of(duringPauses));
        store.messages.writer.run();
    }

    @AfterEach
    void theWriterHasNotFailedItself() {
        assertThat(store.failures).noneMatch(Error.class::isInstance).noneMatch(RuntimeException.class::isInstance);
    }

    @Test
    void anIdleWriterWakesTwiceASecondAndAtOnceForAStop() {
        run(() -> {});

        assertThat(pauses).containsExactly(IDLE, IDLE);
        assertThat(woken).containsExactly(1);
    }

    @Test
    void anyRecordWakesAnIdleWriterOnceAndIsWrittenAfterAShortPause() {
        run(
                () -> {
                    queue.put(0, SMALL);
                    queue.put(1, SMALL);
                },
                () -> assertThat(store.calls).isEmpty(),
                () -> assertThat(queue.flushed()).containsExactly(0L, 1L));

        assertThat(pauses).containsExactly(IDLE, LAZY, LAZY, IDLE);
        assertThat(woken).containsExactly(0, 3);
    }

    static Stream<Arguments> work() {
        return Stream.of(
                work(true, "a message that needs a confirm", queue -> queue.publish(1, SMALL)),
                work(true, "a read", queue -> queue.read(0)),
                work(true, "a request for a flush", Log::safe),
                work(true, "256 KiB in all", queue -> queue.put(1, LAZY_BYTES - SMALL)),
                work(false, "less than 256 KiB", queue -> queue.put(1, LAZY_BYTES - SMALL - 1)),
                work(false, "a transient message", queue -> queue.call(log -> log.append(entry(1, SMALL), false))),
                work(false, "a deletion", queue -> queue.delete(0)));
    }

    private static Arguments work(boolean wakes, String name, Consumer<Log> work) {
        return Arguments.of(named(name, work), wakes);
    }

    @ParameterizedTest
    @MethodSource("work")
    void onlyUrgentWorkEndsAShortPause(Consumer<Log> work, boolean wakes) {
        queue.put(0, SMALL);
        run(() -> work.accept(queue));

        assertThat(pauses).startsWith(LAZY);
        assertThat(woken.contains(0)).isEqualTo(wakes);
    }

    @Test
    void aDeletionDoesNotEndAShortPauseHoweverMuchWaitsForTheFlush() {
        queue.publish(0, LAZY_BYTES);
        run(() -> queue.delete(0));

        assertThat(woken).doesNotContain(0);
    }

    @Test
    void whileMessagesWaitForSpaceTheWriterLooksForItEveryFiveMilliseconds() {
        store.disk.room(0);
        queue.publish(0, 1 << 20);
        run(store.chores::runAll, () -> queue.delete(1), store.chores::runAll);

        assertThat(pauses).hasSize(4).containsOnly(Duration.ofMillis(5));
        assertThat(woken).as("only the stop").containsExactly(3);
    }

    @Test
    void workThatArrivesJustBeforeAPauseCancelsItAndAWorkingWriterIsNotWoken() {
        run(() -> store.onClockRead = () -> { // The pause ends by itself, and the writer finds no work.
            store.onClockRead = () -> {};
            stop();
        });

        assertThat(pauses).containsExactly(IDLE);
        assertThat(woken).isEmpty();
    }

    @Test
    void aFailureElsewhereEndsTheWriterBeforeItWritesMore() {
        run(() -> {
            queue.publish(0, SMALL);
            store.failure.fail(new IOException("a failed flush"));
        });

        assertThat(pauses).hasSize(1);
        assertThat(store.calls).isEmpty();
    }

    @Test
    void anInterruptFailsTheStore() {
        run(() -> Thread.currentThread().interrupt());

        assertThat(Thread.interrupted()).isTrue();
        assertThat(store.failures).singleElement().isInstanceOf(InterruptedException.class);
    }

    /**
     * Runs a writer that finds new work after each round: one message, and this many requests of three kinds. It takes
     * 64 rounds to decide on pauses.
     */
    private void runBusy(int requests) {
        AtomicInteger rounds = new AtomicInteger();
        AtomicBoolean isWritten = new AtomicBoolean(true);
        store.disk.duringCalls(() -> isWritten.set(true));
        Runnable countReads = store.onClockRead;
        store.onClockRead = () -> {
            countReads.run();
            if (isWritten.getAndSet(false) && rounds.incrementAndGet() < 70) {
                queue.publish(rounds.get(), SMALL);
                for (int i = 0; i < requests; i++) {
                    switch (i % 3) {
                        case 0 -> store.messages.whenFlushed(() -> {});
                        case 1 -> store.messages.whenCatalogFlushed(() -> {});
                        default -> queue.read(Long.MAX_VALUE);
                    }
                }
            }
        };
        run();
    }

    @ParameterizedTest
    @CsvSource({"998, true", "999, false"})
    void aBusyWriterTriesPausesToFillItsRoundsUnlessTheyHave1000Operations(int requests, boolean tries) {
        runBusy(requests);

        assertThat(pauses.contains(COALESCING)).isEqualTo(tries);
        assertThat(pauses).doesNotContain(Duration.ZERO);
    }
}
