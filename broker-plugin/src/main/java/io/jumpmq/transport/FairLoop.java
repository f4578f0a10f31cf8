package io.jumpmq.transport;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * An event loop that polls its sockets after each short batch of tasks. A batch takes only the tasks that are waiting
 * when it begins, and a few dozen at most. A plain Netty loop can neglect its sockets for a second or more while
 * another thread keeps adding tasks.
 */
class FairLoop extends SingleThreadIoEventLoop {
    private static final int UNCOUNTED = -1;

    private final ArrayDeque<Runnable> roundEnds = new ArrayDeque<>(1);
    private int tasksLeft;

    /** Null until the loop's own thread has started. */
    private volatile @Nullable Thread ownThread;

    FairLoop(IoEventLoopGroup group, Executor threads, IoHandlerFactory selectors) {
        super(group, threads, selectors);
    }

    @Override
    protected void run() {
        ownThread = Thread.currentThread();
        super.run();
    }

    /** The thread that runs this loop now; null before the loop has started, and after it has ended. Thread-safe. */
    @Nullable Thread runner() {
        return isTerminated() ? null : ownThread;
    }

    /**
     * Runs one batch of tasks; Netty calls this between two polls. The timeout is ignored, because it allows the long
     * batch that this class avoids.
     */
    @Override
    protected final boolean runAllTasks(long timeoutNanos) {
        boolean any = runBatch();
        if (!continuesRound()) {
            endRound();
        }
        return any;
    }

    /**
     * Runs a task when the current {@link Round} ends, which is as soon as a poll finds no input, or after a few polls.
     * Must be called on the thread that runs this loop.
     */
    final void atRoundEnd(Runnable task) {
        roundEnds.add(task);
    }

    /**
     * Also counts the tasks that wait for the end of the {@link Round}, so that a poll does not block while output is
     * pending.
     */
    @Override
    protected final boolean hasTasks() {
        return super.hasTasks() || !roundEnds.isEmpty();
    }

    /** Whether the current {@link Round} includes the next poll. */
    boolean continuesRound() {
        return false;
    }

    void endRound() {
        while (!roundEnds.isEmpty()) {
            roundEnds.remove().run();
        }
    }

    /** Runs one batch, and returns whether it had a task. */
    final boolean runBatch() {
        tasksLeft = UNCOUNTED;
        return super.runAllTasks(0);
    }

    @Override
    protected final @Nullable Runnable pollTask() {
        if (tasksLeft == UNCOUNTED) {
            tasksLeft = pendingTasks(); // By now Netty has added the timers that are due.
        }
        if (tasksLeft == 0) {
            return null;
        }
        tasksLeft--;
        return super.pollTask();
    }
}
