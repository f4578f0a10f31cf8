package io.jumpmq.broker.flow;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Wakes waiters when a condition may have changed. A waiter registers first and then checks, so that it misses no change. Any thread. */
public final class Signal {
    private final Set<Runnable> waiters = new LinkedHashSet<>();

    /** Runs a waiter once at the next change, on the thread that makes it. */
    public synchronized void await(Runnable waiter) {
        waiters.add(waiter);
    }

    public synchronized void cancel(Runnable waiter) {
        waiters.remove(waiter);
    }

    public void fire() {
        take().forEach(Runnable::run);
    }

    private synchronized List<Runnable> take() {
        List<Runnable> all = List.copyOf(waiters);
        waiters.clear();
        return all;
    }
}
