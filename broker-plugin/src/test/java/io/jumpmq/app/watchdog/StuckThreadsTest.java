package io.jumpmq.app.watchdog;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.metrics.LongestTurns;
import io.jumpmq.watch.WatchedThread;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class StuckThreadsTest {
    private static final long PERIOD_MILLIS = 250;
    private static final long STALLED_MILLIS = 10_000;
    private static final long HUNG_MILLIS = 60_000;

    private final StickingThread catalog = new StickingThread("catalog loop", Thread.currentThread());
    private final StickingThread loop = new StickingThread("event loop 0", Thread.currentThread());
    private final List<String> logged = new ArrayList<>();
    private final List<Throwable> stacks = new ArrayList<>();
    private final StuckThreads threads = new StuckThreads(List.of(timer(catalog), timer(loop)), (text, stack) -> {
        logged.add(text);
        stacks.add(stack);
    });

    /** The share of a CPU that the thread gets while it computes; 0 if it waits. */
    private int cpuPercent;

    private long cpuNanos;
    private boolean isDiskBusy;

    private TurnTimer timer(WatchedThread watched) {
        return new TurnTimer(watched, thread -> new ThreadSample(cpuNanos, cpuPercent > 0), thread -> isDiskBusy);
    }

    private void pass(long millis) {
        for (long passed = 0; passed < millis; passed += PERIOD_MILLIS) {
            cpuNanos += TimeUnit.MILLISECONDS.toNanos(PERIOD_MILLIS) * cpuPercent / 100;
            threads.check(PERIOD_MILLIS);
        }
    }

    private long longestTurnMillis() {
        LongestTurns turns = new LongestTurns();
        threads.publish(turns);
        return turns.millisByThread().get(loop.name);
    }

    @Test
    void aSlowTurnIsLoggedWithItsStackAtMostOnceAMinute() {
        loop.isStuck = true;
        loop.serving = "queue 'q'";
        pass(750);
        assertThat(logged).isEmpty();

        pass(60_000);
        assertThat(logged).containsExactly("The event loop 0 has finished no turn for 1 s, while it serves queue 'q'");
        assertThat(stacks.get(0)).hasStackTraceContaining("aSlowTurnIsLoggedWithItsStackAtMostOnceAMinute");
        assertThat(stacks.get(0).getStackTrace()[0].getClassName()).isEqualTo(Thread.class.getName());

        pass(250);
        assertThat(logged).hasSize(2);
    }

    @Test
    void ofTwoLoopsOnOneThreadTheOneThatServesIsNamed() {
        catalog.isStuck = true;
        loop.isStuck = true;
        loop.serving = "connection 1";

        pass(10_000);

        assertThat(logged).singleElement().asString().startsWith("The event loop 0");
        assertThat(threads.stuckFor(STALLED_MILLIS)).containsExactly(loop, catalog);
    }

    @Test
    void aFinishedTurnStartsTheCountAgain() {
        loop.isStuck = true;
        pass(9_750);
        loop.isStuck = false;
        pass(250);
        loop.isStuck = true;
        pass(9_750);
        assertThat(threads.stuckFor(STALLED_MILLIS)).isEmpty();

        pass(250);
        assertThat(threads.stuckFor(STALLED_MILLIS)).containsExactly(loop);
    }

    @Test
    void aThreadThatWaitsForACpuIsNotStuck() {
        loop.isStuck = true;
        cpuPercent = 10;
        pass(90_000);
        assertThat(threads.stuckFor(STALLED_MILLIS)).isEmpty();

        cpuPercent = 100;
        pass(1_000);
        assertThat(threads.stuckFor(STALLED_MILLIS)).containsExactly(loop);
    }

    @Test
    void aWaitForTheDiskIsLoggedButIsNoHang() {
        loop.isStuck = true;
        isDiskBusy = true;
        pass(100_000);
        assertThat(logged).isNotEmpty();
        assertThat(threads.stuckFor(STALLED_MILLIS)).isEmpty();

        cpuPercent = 100;
        pass(60_000);
        assertThat(threads.stuckFor(HUNG_MILLIS)).containsExactly(loop);
    }

    @Test
    void theWaitsForTheDiskOfOneTurnDoNotExcuseTheNext() {
        loop.isStuck = true;
        isDiskBusy = true;
        pass(5_000);
        loop.isStuck = false;
        isDiskBusy = false;
        pass(250);

        loop.isStuck = true;
        pass(10_000);

        assertThat(threads.stuckFor(STALLED_MILLIS)).containsExactly(loop);
    }

    @Test
    void theFirstPeriodOfEachTurnCountsInFull() {
        cpuPercent = 10;
        loop.isStuck = true;
        pass(500);
        loop.isStuck = false;
        pass(250);

        loop.isStuck = true;
        pass(750);

        assertThat(longestTurnMillis()).isEqualTo(250 + 25 + 25);
    }

    @Test
    void theLongestTurnIsKeptForAMinuteOrTwo() {
        loop.isStuck = true;
        pass(3_000);
        loop.isStuck = false;

        pass(116_750);
        assertThat(longestTurnMillis()).isEqualTo(3_000);
        pass(250);
        assertThat(longestTurnMillis()).isZero();
    }
}
