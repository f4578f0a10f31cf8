package io.jumpmq.transport;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** A Netty event loop with {@link LoopSockets} and its own thread. */
class SocketLoop extends FairLoop {
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final Ticks ticks = new Ticks(this);

    /** The id of this loop's own thread; 0 until that thread has started. */
    private volatile long threadId;

    /**
     * The constructor arguments that all loops of a group share.
     *
     * @param threads starts a thread for each task
     * @param onFatal receives an error that ends a thread
     */
    record Parts(IoEventLoopGroup group, Executor threads, IoHandlerFactory selectors, Consumer<Throwable> onFatal) {}

    SocketLoop(Parts parts) {
        super(parts.group, parts.threads, loop -> new LoopSockets(parts.selectors.newHandler(loop), parts.onFatal));
    }

    /** Whether this JVM measures the CPU time of threads. */
    static boolean isTimed() {
        return THREADS.isThreadCpuTimeSupported() && THREADS.isThreadCpuTimeEnabled();
    }

    final Ticks ticks() {
        return ticks;
    }

    final LoopSockets sockets() {
        return (LoopSockets) ioHandler();
    }

    /**
     * The CPU time of this loop's own thread in nanoseconds, if the JVM {@linkplain #isTimed measures it}. Thread-safe.
     */
    final long busyNanos() {
        long id = threadId;
        return id == 0 ? 0 : THREADS.getThreadCpuTime(id);
    }

    @Override
    final boolean continuesRound() {
        return sockets().round().continues();
    }

    @Override
    protected void run() {
        threadId = threadProperties().id();
        super.run();
    }
}
