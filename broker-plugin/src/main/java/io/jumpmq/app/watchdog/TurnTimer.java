package io.jumpmq.app.watchdog;

import io.jumpmq.watch.WatchedThread;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Measures for how long one thread has finished no turn. It adds up the periods of the watchdog's checks and reads no clock, so
 * a pause of the whole process does not count. Of a thread that computes, only the CPU time counts, so a starved CPU does
 * not count either.
 */
final class TurnTimer {

    /** The longest turn is kept for at least this long, and for at most twice as long. */
    private static final long WINDOW_MILLIS = 60_000;

    private final WatchedThread watched;
    private final Function<Thread, ThreadSample> sampler;
    private final Predicate<Thread> mayWaitForDisk;

    /** The thread at the last check, if it had made no progress; null otherwise. */
    private @Nullable Thread stuck;

    private long cpuNanos;
    private long turnNanos;
    private long diskNanos;

    private long windowMillis;
    private long longestMillis;
    private long earlierLongestMillis;

    TurnTimer(WatchedThread watched, Function<Thread, ThreadSample> sampler, Predicate<Thread> mayWaitForDisk) {
        this.watched = watched;
        this.sampler = sampler;
        this.mayWaitForDisk = mayWaitForDisk;
    }

    /** Checks the thread, about {@code periodMillis} after the last check unless the process was paused. */
    void check(long periodMillis) {
        Thread thread = watched.thread();
        if (thread == null || watched.hasProgressed()) {
            stuck = null;
            turnNanos = 0;
            diskNanos = 0;
        } else {
            add(thread, TimeUnit.MILLISECONDS.toNanos(periodMillis));
        }
        windowMillis += periodMillis;
        if (windowMillis >= WINDOW_MILLIS) {
            windowMillis = 0;
            earlierLongestMillis = longestMillis;
            longestMillis = 0;
        }
        longestMillis = Math.max(longestMillis, turnMillis());
    }

    /** The first period counts in full, because the CPU time at its start is not known. */
    private void add(Thread thread, long periodNanos) {
        ThreadSample sample = sampler.apply(thread);
        boolean countsCpu = sample.isComputing() && thread.equals(stuck);
        turnNanos += countsCpu ? Math.min(periodNanos, sample.cpuNanos() - cpuNanos) : periodNanos;
        if (!sample.isComputing() && mayWaitForDisk.test(thread)) {
            diskNanos += periodNanos;
        }
        stuck = thread;
        cpuNanos = sample.cpuNanos();
    }

    WatchedThread watched() {
        return watched;
    }

    /** The thread that has finished no turn since the last check but one; null if there is none. */
    @Nullable Thread stuckThread() {
        return stuck;
    }

    /** How long the current turn has lasted. */
    long turnMillis() {
        return TimeUnit.NANOSECONDS.toMillis(turnNanos);
    }

    /** As {@link #turnMillis}, without the waits for the disk, which have a timeout of their own. */
    long ownMillis() {
        return TimeUnit.NANOSECONDS.toMillis(turnNanos - diskNanos);
    }

    /** The longest recent {@link #turnMillis}. */
    long longestMillis() {
        return Math.max(longestMillis, earlierLongestMillis);
    }
}
