package io.jumpmq.app.watchdog;

import io.jumpmq.watch.WatchedThread;

/** A watched thread that finishes no turn while a test says so. */
final class StickingThread implements WatchedThread {
    final String name;
    volatile boolean isStuck;
    volatile String serving = "";
    private final Thread thread;

    StickingThread(String name, Thread thread) {
        this.name = name;
        this.thread = thread;
    }

    /** Its thread never starts, and so never computes: each period of the watchdog counts in full. */
    static StickingThread waiting(String name) {
        return new StickingThread(name, new Thread(() -> {}, name));
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public Thread thread() {
        return thread;
    }

    @Override
    public boolean hasProgressed() {
        return !isStuck;
    }

    @Override
    public String serving() {
        return serving;
    }
}
