package io.jumpmq.app.watchdog;

import io.jumpmq.watch.DaemonThreads;
import io.jumpmq.watch.WatchedThread;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Watches the loops while a node starts, until the {@link Watchdog} takes over. A start replays the calls to plugins. */
public final class StartWatchdog {

    private final Consumer<String> onHang;
    private final ScheduledExecutorService timer;
    private final long hungMillis = WatchdogLimits.current().hungMillis();

    /** @param onHang receives the reason, at most once */
    public StartWatchdog(Consumer<String> onHang) {
        this(onHang, DaemonThreads.timer(Watchdog.THREAD_NAME));
    }

    StartWatchdog(Consumer<String> onHang, ScheduledExecutorService timer) {
        this.onHang = onHang;
        this.timer = timer;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The task ends with the timer.
    public void watch(List<WatchedThread> watched, Predicate<Thread> mayWaitForDisk) {
        StuckThreads threads = Watchdog.stuckThreads(watched, mayWaitForDisk);
        timer.scheduleWithFixedDelay(
                () -> check(threads), Watchdog.PERIOD_MILLIS, Watchdog.PERIOD_MILLIS, TimeUnit.MILLISECONDS);
    }

    private synchronized void check(StuckThreads threads) {
        if (timer.isShutdown()) {
            return;
        }
        threads.check(Watchdog.PERIOD_MILLIS);
        String hang = Watchdog.describe(threads.stuckFor(hungMillis), hungMillis);
        if (!hang.isEmpty()) {
            timer.shutdown();
            onHang.accept("the start cannot finish, because the " + hang
                    + ". If the logged stack shows a plugin, remove or replace its jar");
        }
    }

    /** No check runs after this has returned. */
    public synchronized void stop() {
        timer.shutdown();
    }
}
