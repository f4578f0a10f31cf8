package io.jumpmq.transport;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.watch.WatchedThread;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Shows the watchdog whether an event loop makes progress. A loop without turns may be idle, or stuck outside a turn. So each
 * check leaves it a task, which an idle loop has run by the next check.
 */
final class WatchedLoop implements WatchedThread {

    private final String name;
    private final Loop loop;
    private final FairLoop eventLoop;
    private volatile boolean isProbeWaiting;

    private long progress;

    WatchedLoop(String name, Loop loop, FairLoop eventLoop) {
        this.name = name;
        this.loop = loop;
        this.eventLoop = eventLoop;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public @Nullable Thread thread() {
        return eventLoop.runner();
    }

    @Override
    public boolean hasProgressed() {
        long before = progress;
        progress = loop.progress();
        if (isProbeWaiting) {
            return progress != before;
        }
        isProbeWaiting = true;
        try {
            eventLoop.execute(() -> isProbeWaiting = false);
        } catch (RejectedExecutionException e) {
            isProbeWaiting = false; // The loop has just stopped.
        }
        return true;
    }

    @Override
    public String serving() {
        return loop.serving();
    }
}
