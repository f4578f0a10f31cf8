package io.jumpmq.transport;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * A loop that has {@link HostLoop} run it when it is invited to; its own thread sleeps meanwhile. It keeps its tasks, timers and
 * channels, and changes threads between two polls only, so that one thread at a time touches what belongs to it.
 */
final class GuestLoop extends SocketLoop {
    private final HostLoop host;
    private final Semaphore homecoming = new Semaphore(0);

    /** Null on its way from one to the other. */
    private volatile @Nullable Thread runner;

    GuestLoop(Parts parts, HostLoop host) {
        super(parts);
        this.host = host;
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return thread.equals(runner);
    }

    @Override
    protected void run() {
        moveIn(this);
        super.run();
    }

    @Override
    protected int runIo() {
        if (!host.isInviting() || isShuttingDown()) {
            return super.runIo();
        }
        moveOut();
        try {
            host.execute(() -> host.receive(this));
        } catch (RejectedExecutionException e) {
            sendHome(); // It has just stopped.
        }
        homecoming.acquireUninterruptibly();
        moveIn(this);
        return 0;
    }

    /** The calling thread, which is that loop's own, runs this one from now on. */
    void moveIn(SocketLoop owner) {
        runner = Thread.currentThread();
        sockets().attach(owner.sockets());
    }

    /** The calling thread runs it no longer. */
    void moveOut() {
        sockets().detach();
        runner = null;
    }

    /** Has its own thread take it up again. */
    void sendHome() {
        homecoming.release();
    }

    /** When it has a task to run, by {@link #ticker}, which begins at 0; {@link Long#MAX_VALUE}: never. */
    long dueNanos() {
        if (hasTasks()) {
            return 0;
        }
        long next = nextScheduledTaskDeadlineNanos();
        return next < 0 ? Long.MAX_VALUE : next;
    }

    /** Runs a few dozen of those that are due at most. Returns whether there were any. */
    boolean runSomeTasks(long now) {
        return dueNanos() <= now && runBatch();
    }
}
