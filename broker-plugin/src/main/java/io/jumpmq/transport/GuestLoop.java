package io.jumpmq.transport;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * An event loop that the {@link HostLoop}'s thread runs under light load, while its own thread is parked. It keeps its
 * tasks, timers and channels. It changes threads only between two polls, so only one thread at a time accesses its
 * state.
 */
final class GuestLoop extends SocketLoop {
    private final HostLoop host;
    private final Semaphore homecoming = new Semaphore(0);

    /** The thread that runs this loop; null while the loop moves between threads. */
    private volatile @Nullable Thread runner;

    GuestLoop(Parts parts, HostLoop host) {
        super(parts);
        this.host = host;
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return thread.equals(runner);
    }

    /** A loop that is moving between threads waits for the host loop's thread, so that one counts. */
    @Override
    @Nullable Thread runner() {
        Thread current = runner;
        if (super.runner() == null) {
            return null;
        }
        return current == null ? host.runner() : current;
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
            sendHome(); // The host loop has just stopped.
        }
        homecoming.acquireUninterruptibly();
        moveIn(this);
        return 0;
    }

    /**
     * Makes the calling thread run this loop from now on. {@code owner} is the loop to which that thread belongs: the
     * host loop, or this loop itself.
     */
    void moveIn(SocketLoop owner) {
        runner = Thread.currentThread();
        sockets().attach(owner.sockets());
    }

    /** Detaches this loop from the calling thread. */
    void moveOut() {
        sockets().detach();
        runner = null;
    }

    /** Wakes this loop's own thread, which then runs the loop again. */
    void sendHome() {
        homecoming.release();
    }

    /**
     * When the next task is due, in the time of Netty's {@link #ticker}; 0 if one is waiting now, and {@link
     * Long#MAX_VALUE} if there is none.
     */
    long dueNanos() {
        if (hasTasks()) {
            return 0;
        }
        long next = nextScheduledTaskDeadlineNanos();
        return next < 0 ? Long.MAX_VALUE : next;
    }

    /** Runs one batch of due tasks, a few dozen at most, and returns whether there were any. */
    boolean runSomeTasks(long now) {
        return dueNanos() <= now && runBatch();
    }
}
