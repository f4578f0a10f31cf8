package io.jumpmq.broker.loop;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A fake loop thread that runs its tasks only in {@link #runTasks}. It records its timers, but does not run them. */
public final class SteppedThread implements LoopThread {
    private static final Logger LOG = LoggerFactory.getLogger(SteppedThread.class);

    final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    public final List<Runnable> timers = new ArrayList<>();
    public final List<Throwable> failures = new ArrayList<>();
    public int wakeUps;
    long wallOffsetMillis;
    long nowMillis = 42;

    @Override
    public void execute(Runnable task) {
        wakeUps++;
        tasks.add(task);
    }

    @Override
    public Timer schedule(Runnable task, long delayMillis) {
        timers.add(task);
        return () -> timers.remove(task);
    }

    @Override
    public long nowMillis() {
        return nowMillis;
    }

    @Override
    public long wallMillis() {
        return nowMillis + wallOffsetMillis;
    }

    @Override
    public void failed(Throwable failure) {
        LOG.error("Internal error on an event loop", failure);
        failures.add(failure);
    }

    public void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }
}
