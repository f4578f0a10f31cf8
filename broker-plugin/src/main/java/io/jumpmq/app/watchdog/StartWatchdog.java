package io.jumpmq.app.watchdog;

import io.jumpmq.watch.GuardedTimer;
import io.jumpmq.watch.WatchedThread;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Watches the loops while a node starts, until the {@link Watchdog} takes over. A start replays the calls to plugins. */
public final class StartWatchdog {

    private final Consumer<String> onHang;
    private final GuardedTimer timer;
    private final long hungMillis = WatchdogLimits.current().hungMillis();

    /** @param onHang receives the reason, at most once */
    public StartWatchdog(Consumer<String> onHang) {
        this(onHang, Watchdog.newTimer());
    }

    StartWatchdog(Consumer<String> onHang, GuardedTimer timer) {
        this.onHang = onHang;
        this.timer = timer;
    }

    public void watch(List<WatchedThread> watched, Predicate<Thread> mayWaitForDisk) {
        StuckThreads threads = Watchdog.stuckThreads(watched, mayWaitForDisk);
        timer.repeat(() -> check(threads), Watchdog.PERIOD_MILLIS);
    }

    private synchronized void check(StuckThreads threads) {
        if (timer.isStopped()) {
            return;
        }
        threads.check(Watchdog.PERIOD_MILLIS);
        String hang = Watchdog.describe(threads.stuckFor(hungMillis), hungMillis);
        if (!hang.isEmpty()) {
            timer.stop();
            onHang.accept("the start cannot finish, because the " + hang
                    + ". If the logged stack shows a plugin, remove or replace its jar");
        }
    }

    /** No check runs after this has returned. */
    public synchronized void stop() {
        timer.stop();
    }
}
