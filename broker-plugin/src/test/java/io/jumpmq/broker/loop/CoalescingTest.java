package io.jumpmq.broker.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.DoubleUnaryOperator;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link Coalescing}, which decides whether a thread should pause briefly before it reads its sockets again, so
 * that it gets larger batches.
 */
class CoalescingTest {
    private static final long MICRO = 1_000;
    private static final int MESSAGE_BYTES = 60;

    private static final long PAUSE = 100 * MICRO;

    /** The time that the kernel adds to a pause. */
    private static final long SLACK = 50 * MICRO;

    private final Coalescing coalescing = new Coalescing(PAUSE, 4 * PAUSE, 16_000);
    private final Coalescing.Source socket = new Coalescing.Source();
    private long now = 1_000_000;
    private int windowsPaused;
    private int windowsPlain;

    /**
     * Simulates {@code windows} measuring periods of {@link Coalescing}, with one socket read in each round.
     *
     * @param messages how many messages have arrived after a given number of nanoseconds
     * @param workNanos the duration of a round without its pause
     */
    private void play(int windows, DoubleUnaryOperator messages, long workNanos) {
        for (int i = 0; i < windows; i++) {
            boolean paused = false;
            for (int round = 0; round < Coalescing.WINDOW; round++) {
                long pause = coalescing.nextPause(now) == 0 ? 0 : PAUSE + SLACK;
                paused = pause > 0;
                now += pause + workNanos;
                coalescing.found(socket, (long) (MESSAGE_BYTES * messages.applyAsDouble((double) (pause + workNanos))));
            }
            if (paused) {
                windowsPaused++;
            } else {
                windowsPlain++;
            }
        }
    }

    /**
     * Simulates a client that sends one message per {@code interval}, but has at most {@code window} messages
     * unanswered. Returns the share of rounds whose pause is exactly {@code wanted} nanoseconds.
     */
    private double shareOf(long wanted, int messageBytes, long interval, int window) {
        int rounds = 100_000;
        int matching = 0;
        for (int i = 0; i < rounds; i++) {
            long pause = coalescing.nextPause(now);
            matching += pause == wanted ? 1 : 0;
            long round = pause + interval;
            now += round;
            coalescing.found(socket, Math.min((long) messageBytes * window, messageBytes * round / interval));
        }
        return (double) matching / rounds;
    }

    @Test
    void thePauseGrowsUnderHeavyLoad() {
        assertThat(shareOf(4 * PAUSE, 4_000, 120 * MICRO, 500)).isGreaterThan(0.9);
    }

    @Test
    void thePauseGrowsForManySmallMessages() {
        assertThat(shareOf(4 * PAUSE, MESSAGE_BYTES, 20 * MICRO, 500)).isGreaterThan(0.9);
    }

    @Test
    void aLightStreamKeepsTheShortestPause() {
        assertThat(shareOf(PAUSE, MESSAGE_BYTES, 120 * MICRO, 500)).isGreaterThan(0.9);
    }

    @Test
    void thePauseStopsGrowingBeforeItSlowsAClientWithASmallWindow() {
        assertThat(shareOf(2 * PAUSE, 1_000, 20 * MICRO, 12)).isGreaterThan(0.9);
    }

    @Test
    void aStreamOfSmallReadsIsCoalesced() {
        play(1_000, nanos -> Math.max(1, nanos / (10.0 * MICRO)), 10 * MICRO);
        assertThat(windowsPaused).isGreaterThan(950);
        assertThat(windowsPlain).as("it is doubted now and then").isGreaterThan(10);
    }

    @Test
    void aClientThatWaitsForEachAnswerIsNotDelayed() {
        play(100_000, nanos -> 1, 20 * MICRO);
        assertThat(windowsPaused).isBetween(1, 500);
    }

    /**
     * A consumer with a prefetch of one answers in each round; a publisher sends a hundred times its bytes, at a pace
     * of its own.
     */
    @Test
    void aClientThatWaitsForEachAnswerIsNotDelayedBesideAStream() {
        Coalescing.Source publisher = new Coalescing.Source();
        int rounds = 1_000_000;
        int paused = 0;
        long publishedAt = now;
        for (int i = 0; i < rounds; i++) {
            long pause = coalescing.nextPause(now);
            paused += pause > 0 ? 1 : 0;
            now += pause + 20 * MICRO;
            coalescing.found(socket, 20);
            if (now - publishedAt >= 40 * MICRO) {
                coalescing.found(publisher, (now - publishedAt) / 10);
                publishedAt = now;
            }
        }
        assertThat(paused).isBetween(1, rounds / 100);
    }

    @Test
    void aSmallPrefetchIsNotDelayedAlthoughTwoMessagesArriveTogether() {
        play(100_000, nanos -> Math.min(2, Math.max(1, nanos / (20.0 * MICRO))), 20 * MICRO);
        assertThat(windowsPaused).isBetween(1, 500);
    }

    @Test
    void pausesStopWhenTheyNoLongerHelp() {
        play(10, nanos -> Math.max(1, nanos / (10.0 * MICRO)), 10 * MICRO);
        assertThat(coalescing.nextPause(now)).isEqualTo(PAUSE);
        play(2, nanos -> 1, 20 * MICRO);
        assertThat(coalescing.nextPause(now)).isZero();
    }

    @Test
    void rareMessagesAreNeverDelayed() {
        play(10_000, nanos -> 1, 200 * MICRO);
        assertThat(windowsPaused).isZero();
    }

    @Test
    void fullBatchesAreNeverDelayed() {
        play(10_000, nanos -> 300, 50 * MICRO);
        assertThat(windowsPaused).isZero();
    }

    @Test
    void noPauseIsTriedWithoutInput() {
        for (int i = 0; i < 10_000; i++) {
            assertThat(coalescing.nextPause(now += 5 * MICRO)).isZero();
        }
    }
}
