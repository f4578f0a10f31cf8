package io.jumpmq.transport;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * An event loop that polls its sockets after each round of tasks. A round takes only the tasks that wait when it begins, and a few
 * dozen at most. Netty's own round lasts a second or more while another thread keeps adding tasks.
 */
class FairLoop extends SingleThreadIoEventLoop {
    private static final int UNCOUNTED = -1;

    private final ArrayDeque<Runnable> beforePoll = new ArrayDeque<>(1);
    private int tasksLeft;

    FairLoop(IoEventLoopGroup group, Executor threads, IoHandlerFactory selectors) {
        super(group, threads, selectors);
    }

    /** Netty's call between two polls. Its timeout is the long round that this class replaces. */
    @Override
    protected final boolean runAllTasks(long timeoutNanos) {
        boolean any = runRound();
        prepareToPoll();
        return any;
    }

    /** Runs a task after the others of this round. On the thread that runs this loop. */
    final void beforePoll(Runnable task) {
        beforePoll.add(task);
    }

    void prepareToPoll() {
        while (!beforePoll.isEmpty()) {
            beforePoll.remove().run();
        }
    }

    /** Runs one round, and returns whether it had a task. */
    final boolean runRound() {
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
