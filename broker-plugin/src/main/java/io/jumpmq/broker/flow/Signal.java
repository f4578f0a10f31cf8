package io.jumpmq.broker.flow;

import io.jumpmq.broker.loop.Loop;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Wakes waiters when a condition may have changed. A waiter registers first and then checks, so that it misses no
 * change. Any thread.
 */
public final class Signal {
    private final Set<Runnable> waiters = new LinkedHashSet<>();
    private volatile boolean hasWaiters;

    /** Runs a waiter once at the next change, on the thread that makes it. */
    public synchronized void await(Runnable waiter) {
        waiters.add(waiter);
        hasWaiters = true;
    }

    public synchronized void cancel(Runnable waiter) {
        waiters.remove(waiter);
    }

    /** Creates a {@link Watch} that runs an action on a loop. It is not started yet. */
    public Watch watch(Loop loop, Runnable action) {
        return new Watch(loop, action);
    }

    public void fire() {
        if (hasWaiters) {
            take().forEach(Runnable::run);
        }
    }

    private synchronized List<Runnable> take() {
        List<Runnable> all = List.copyOf(waiters);
        waiters.clear();
        hasWaiters = false;
        return all;
    }

    /**
     * Runs an action soon after the watch is started, and after each later change, so that no change is missed. Use it
     * only on its loop.
     */
    public final class Watch {
        private final Runnable action;
        private final Runnable wake;
        private boolean isStarted;

        private Watch(Loop loop, Runnable action) {
            this.action = action;
            this.wake = () -> loop.submit(Watch::check, this);
        }

        public void start() {
            if (!isStarted) {
                isStarted = true;
                wake.run();
            }
        }

        public void stop() {
            if (isStarted) {
                isStarted = false;
                cancel(wake);
            }
        }

        private void check() {
            if (isStarted) {
                await(wake);
                action.run();
            }
        }
    }
}
