package io.jumpmq.transport;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** An event loop of Netty's with {@link LoopSockets}, and a thread of its own. */
class SocketLoop extends FairLoop {
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final Ticks ticks = new Ticks(this);

    /** 0 until its thread has started. */
    private volatile long threadId;

    /**
     * What all loops of a group are made of.
     *
     * @param threads starts one for each task
     * @param onFatal told of what ends a thread
     */
    record Parts(IoEventLoopGroup group, Executor threads, IoHandlerFactory selectors, Consumer<Throwable> onFatal) {}

    SocketLoop(Parts parts) {
        super(parts.group, parts.threads, loop -> new LoopSockets(parts.selectors.newHandler(loop), parts.onFatal));
    }

    /** Whether this Java tells how long threads work. */
    static boolean isTimed() {
        return THREADS.isThreadCpuTimeSupported() && THREADS.isThreadCpuTimeEnabled();
    }

    final Ticks ticks() {
        return ticks;
    }

    final LoopSockets sockets() {
        return (LoopSockets) ioHandler();
    }

    /** How long its own thread has worked, in nanoseconds of a processor, if threads {@linkplain #isTimed are timed}. Any thread. */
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
