package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SMALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.store.SimulatedDisk.Call;
import io.jumpmq.store.SimulatedDisk.Fault;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How the real writing and flushing threads wake up, stop and fail. */
class StoreThreadsTest {
    /** The footprint of a message that the writing thread leaves to the flushing thread. */
    private static final int LARGE = 64 << 10;

    /** A flush interval that never ends during a test. */
    private static final Duration FOR_EVER = Duration.ofDays(1);

    private final long deadline = System.nanoTime() + Timeouts.DURATION.toNanos();
    private StoreUnderTest store;
    private Log queue;
    private Thread writer;
    private Thread flusher;

    private void start(Duration flushEvery) throws IOException {
        store = new StoreUnderTest(flushEvery, 1 << 20);
        store.onClockRead = () -> store.advance(Duration.ofMillis(10)); // No record is ever delayed.
        queue = store.open(1);
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        store.messages.startThreads();
        Map<String, Thread> started = new HashMap<>();
        Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread))
                .forEach(thread -> started.put(thread.getName(), thread));
        writer = started.get("jumpmq-store-write");
        flusher = started.get("jumpmq-store-flush");
        assertThat(new Thread[] {writer, flusher}).doesNotContainNull();
    }

    @AfterEach
    void endTheThreads() {
        Stream.of(writer, flusher).filter(Objects::nonNull).forEach(Thread::interrupt);
    }

    /** Runs the loop until the condition holds. The time limit applies to all waits of a test together. */
    private void waitUntil(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            assertThat(deadline - System.nanoTime()).as("time left").isPositive();
            LockSupport.parkNanos(100_000);
            store.turns.runAll();
        }
    }

    /** As {@link #waitUntil}, and fails as soon as one of the threads has ended. */
    private void whileRunningUntil(BooleanSupplier condition) {
        waitUntil(() -> {
            assertThat(List.of(writer, flusher)).allMatch(Thread::isAlive);
            return condition.getAsBoolean();
        });
    }

    private void publishAndAwaitConfirm(long position, int footprint) {
        queue.publish(position, footprint);
        whileRunningUntil(() -> queue.confirms.contains(position));
    }

    /** Starts the threads, and lets the flusher begin to wait for the end of the flush interval. */
    private void startAnEndlessInterval() throws IOException {
        start(FOR_EVER);
        publishAndAwaitConfirm(0, SMALL);
        whileRunningUntil(() -> store.calls.contains("flush log") && flusher.getState() != Thread.State.RUNNABLE);
    }

    /** An idle writer wakes by itself only twice a second, which is too seldom for this many messages. */
    @Test
    void aMessageWakesTheIdleWriter() throws IOException {
        start(Duration.ZERO);
        for (long position = 0; position < 3 * Timeouts.SECONDS; position++) {
            whileRunningUntil(() -> writer.getState() == Thread.State.TIMED_WAITING);
            publishAndAwaitConfirm(position, SMALL);
        }
    }

    @Test
    void aShutdownReturnsAfterTheLastFlushAndEndsBothThreads() throws IOException {
        start(Duration.ZERO);
        publishAndAwaitConfirm(0, LARGE);
        publishAndAwaitConfirm(1, LARGE);
        queue.publish(2, LARGE);

        store.messages.shutDown(Map.of());
        store.turns.runAll();

        assertThat(queue.confirms).containsExactly(0L, 1L, 2L);
        assertThat(queue.flushed()).containsExactly(0L, 1L, 2L);
        waitUntil(() -> !writer.isAlive() && !flusher.isAlive());
        assertThat(store.failures).isEmpty();
    }

    @Test
    void aConfirmedMessageIsFlushedWhenTheIntervalEnds() throws IOException {
        start(Duration.ofMillis(1));
        for (long position = 0; position < 3; position++) {
            long published = position;
            publishAndAwaitConfirm(published, SMALL);
            whileRunningUntil(() -> queue.flushed().contains(published));
        }
    }

    @Test
    void aRequestedFlushDoesNotWaitForTheInterval() throws IOException {
        startAnEndlessInterval();
        publishAndAwaitConfirm(1, SMALL);
        whileRunningUntil(() -> flusher.getState() != Thread.State.RUNNABLE);
        assertThat(store.calls).containsOnlyOnce("flush log");

        whileRunningUntil(queue.safe()::get);
        assertThat(queue.flushed()).containsExactly(0L, 1L);
    }

    @Test
    void aShutdownDoesNotWaitForTheInterval() throws IOException {
        startAnEndlessInterval();
        queue.publish(1, SMALL);

        store.messages.shutDown(Map.of());

        assertThat(queue.flushed()).containsExactly(0L, 1L);
    }

    @Test
    void aFailedWriteFailsTheStore() throws IOException {
        start(Duration.ZERO);
        store.disk.plan(Call.WRITE, 0, Fault.ERROR, false);
        queue.publish(0, SMALL);

        waitUntil(() -> !writer.isAlive() || !queue.confirms.isEmpty());
        assertFailedWith("simulated error: WRITE");
    }

    @Test
    void aFailedFlushFailsTheStoreAndEndsTheWriter() throws IOException {
        start(Duration.ZERO);
        store.disk.failOneFlush(0);
        queue.publish(0, LARGE);

        waitUntil(() -> !flusher.isAlive() || !queue.confirms.isEmpty());
        assertFailedWith("simulated error: FLUSH");
        LockSupport.unpark(writer);
        waitUntil(() -> !writer.isAlive());
    }

    @Test
    void aFailureEndsTheFlusherThatWaitsForWork() throws IOException {
        start(Duration.ZERO);
        whileRunningUntil(() -> flusher.getState() != Thread.State.RUNNABLE);
        store.disk.plan(Call.WRITE, 0, Fault.ERROR, false);
        queue.publish(0, SMALL);

        waitUntil(() -> !writer.isAlive() && !flusher.isAlive());
        assertFailedWith("simulated error: WRITE");
    }

    @Test
    void aFailureEndsTheFlusherThatWaitsForTheInterval() throws IOException {
        startAnEndlessInterval();
        store.failure.fail(new IOException("a read failed"));

        waitUntil(() -> !writer.isAlive() && !flusher.isAlive());
        assertThat(store.failures).extracting(Throwable::getMessage).containsExactly("a read failed");
    }

    private void assertFailedWith(String message) {
        assertThat(store.failures).extracting(Throwable::getMessage).containsExactly(message);
        store.messages.shutDown(Map.of());
        store.turns.runAll();
        assertThat(queue.confirms).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anInterruptedThreadFailsTheStore(boolean isWriter) throws IOException {
        start(Duration.ZERO);
        Thread interrupted = isWriter ? writer : flusher;
        interrupted.interrupt();

        waitUntil(() -> !interrupted.isAlive());
        assertThat(store.failures).singleElement().isInstanceOf(InterruptedException.class);
    }
}
