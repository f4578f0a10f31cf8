package io.jumpmq.app.watchdog;

import io.jumpmq.watch.GuardedTimer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A timer whose periodic tasks run only in {@link #pass}, on the calling thread. */
final class ManualTimer extends ScheduledThreadPoolExecutor {
    private record Periodic(Runnable task, long periodMillis) {}

    private final List<Periodic> tasks = new CopyOnWriteArrayList<>();
    private long nowMillis;

    ManualTimer() {
        super(0);
    }

    /** A watchdog's timer that runs on this one. */
    GuardedTimer guarded() {
        return new GuardedTimer(this, Watchdog::reportFailure);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long period, TimeUnit unit) {
        tasks.add(new Periodic(task, unit.toMillis(period)));
        return null; // The watchdogs cancel no single task.
    }

    /**
     * Runs the tasks that fall due in this time. It does so after a shutdown too, because a real timer may already have
     * begun a task by then.
     */
    synchronized void pass(long millis) {
        for (long end = nowMillis + millis; nowMillis < end; ) {
            nowMillis++;
            for (Periodic periodic : tasks) {
                if (nowMillis % periodic.periodMillis == 0) {
                    periodic.task.run();
                }
            }
        }
    }
}
