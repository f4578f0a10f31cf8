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

/** A loop of the broker on an event loop of Netty's. */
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

    /** When the broker stops, the store still has something to tell when nobody listens any more. */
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

    /** Where memory has run out nobody can tell what is half done: a queue, the catalog. */
    @Override
    public void failed(Throwable failure) {
        onDefect.accept(failure); // First of all: there may be no memory for a word.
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
