package io.jumpmq.app.watchdog;

import io.jumpmq.metrics.LongestTurns;
import io.jumpmq.text.Amounts;
import io.jumpmq.watch.WatchedThread;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides what follows when the event loops, the catalog or the store's writer finish no turn. Not thread-safe. */
final class StuckThreads {

    /** After this long, the thread's stack is logged. */
    static final long SLOW_MILLIS = 1_000;

    /** A thread's stack is logged at most once in this time. */
    private static final long QUIET_MILLIS = 60_000;

    private final List<TurnTimer> timers;
    private final BiConsumer<String, Throwable> log;
    private final Map<Thread, Long> quietUntilMillis = new HashMap<>();
    private long nowMillis;

    /** @param log receives the description of a slow turn, and its thread's stack */
    StuckThreads(List<TurnTimer> timers, BiConsumer<String, Throwable> log) {
        this.timers = timers;
        this.log = log;
    }

    /** See {@link TurnTimer#check}. */
    void check(long periodMillis) {
        nowMillis += periodMillis;
        timers.forEach(timer -> timer.check(periodMillis));
        culpritsFirst(timer -> timer.turnMillis() >= SLOW_MILLIS).forEach(this::logIfDue);
    }

    /** Loops that share a thread get stuck together. The one that knows what it serves is the cause. */
    private Stream<TurnTimer> culpritsFirst(Predicate<TurnTimer> isStuck) {
        Map<Boolean, List<TurnTimer>> byIgnorance = timers.stream()
                .filter(isStuck)
                .collect(Collectors.partitioningBy(
                        timer -> timer.watched().serving().isEmpty()));
        return Stream.of(false, true).flatMap(part -> byIgnorance.getOrDefault(part, List.of()).stream());
    }

    private void logIfDue(TurnTimer timer) {
        Thread thread = timer.stuckThread();
        if (thread != null && nowMillis >= quietUntilMillis.getOrDefault(thread, 0L)) {
            quietUntilMillis.put(thread, nowMillis + QUIET_MILLIS);
            String serving = timer.watched().serving();
            Throwable stack = new Throwable("the stack of thread " + thread.getName());
            stack.setStackTrace(thread.getStackTrace());
            log.accept(
                    "The " + timer.watched().name() + " has finished no turn for "
                            + Amounts.wholeSeconds(timer.turnMillis())
                            + (serving.isEmpty() ? "" : ", while it serves " + serving),
                    stack);
        }
    }

    /** The threads that have been stuck for this long, apart from waits for the disk; the likely cause first. */
    List<WatchedThread> stuckFor(long millis) {
        return culpritsFirst(timer -> timer.ownMillis() >= millis)
                .map(TurnTimer::watched)
                .toList();
    }

    void publish(LongestTurns longest) {
        timers.forEach(timer -> longest.set(timer.watched().name(), timer.longestMillis()));
    }
}
