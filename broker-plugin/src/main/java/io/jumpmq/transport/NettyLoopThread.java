package io.jumpmq.transport;

import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.loop.Timer;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one of the broker's loops on a Netty event loop. */
final class NettyLoopThread implements LoopThread {
    private static final Logger LOG = LoggerFactory.getLogger(NettyLoopThread.class);

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final FairLoop eventLoop;
    private final SteadyClock clock;
    private final Consumer<Throwable> onDefect;

    NettyLoopThread(FairLoop eventLoop, SteadyClock clock, Consumer<Throwable> onDefect) {
        this.eventLoop = eventLoop;
        this.clock = clock;
        this.onDefect = onDefect;
    }

    @Override
    public void execute(Runnable task) {
        try {
            eventLoop.execute(task);
        } catch (RejectedExecutionException e) {
            ignoreIfStopped(e);
        }
    }

    @Override
    public void atRoundEnd(Runnable task) {
        eventLoop.atRoundEnd(task);
    }

    @Override
    public Timer schedule(Runnable task, long delayMillis) {
        try {
            Future<?> scheduled = eventLoop.schedule(task, delayMillis, TimeUnit.MILLISECONDS);
            return () -> scheduled.cancel(false);
        } catch (RejectedExecutionException e) {
            ignoreIfStopped(e);
            return Timer.NONE;
        }
    }

    /**
     * Rethrows a rejection unless the loop is shutting down. During a shutdown, the store still sends notifications to
     * loops that have already stopped.
     */
    private void ignoreIfStopped(RejectedExecutionException rejection) {
        if (!eventLoop.isShuttingDown()) {
            throw rejection;
        }
    }

    @Override
    public long nowMillis() {
        return clock.nowMillis();
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long wallMillis() {
        return clock.wallMillis();
    }

    @Override
    public long busyNanos() {
        return THREADS.isThreadCpuTimeSupported()
                ? THREADS.getThreadCpuTime(eventLoop.threadProperties().id())
                : -1;
    }

    /**
     * Shuts the broker down, because an error such as running out of memory may leave a queue or the catalog half
     * changed.
     */
    @Override
    public void failed(Throwable failure) {
        onDefect.accept(failure); // This comes first, because logging may fail for lack of memory.
        LOG.error(
                "Internal error: JumpMQ is shutting down because its state may be inconsistent. Confirmed messages "
                        + "are safe. Restart it, and please report this bug.",
                failure);
    }

    @Override
    public void survived(Throwable defect) {
        LOG.error("Internal error: the request failed, and JumpMQ keeps running. Please report this bug.", defect);
    }
}
