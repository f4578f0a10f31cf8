package io.jumpmq.transport;

import io.jumpmq.broker.loop.Coalescing;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.session.SocketBudget;
import io.jumpmq.watch.WatchedThread;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The broker's event loops, one per core. They use epoll on Linux and the JDK's selectors elsewhere. */
public final class EventLoops implements AutoCloseable {
    private static final long STOP_SECONDS = 5;

    private final EventLoopGroup group;
    private final EventLoopGroup catalogGroup;
    private final Loop catalogLoop;
    private final List<Loop> loops = new ArrayList<>();
    private final IdentityHashMap<EventExecutor, Loop> byExecutor = new IdentityHashMap<>();
    private final IdentityHashMap<Loop, EventLoop> threads = new IdentityHashMap<>();
    private final List<SocketLoop> socketLoops = new ArrayList<>();
    private final SocketBudget socketBudget = new SocketBudget(new ProcessDescriptors());

    /**
     * Creates the loops. Each thread starts with its loop's first task.
     *
     * @param onDefect called on the loop with an unhandled internal error, after which the broker must shut down
     */
    public EventLoops(int count, SteadyClock clock, Consumer<Throwable> onDefect) {
        this(count, clock, onDefect, busyNanos -> new ThreadSharing(busyNanos, System.nanoTime())::isShared);
    }

    /**
     * Creates the loops, with a custom rule for when they all share one thread (see {@link HostLoop}).
     *
     * @param sharing creates that rule, given a supplier of the CPU time of all loop threads
     */
    EventLoops(
            int count, SteadyClock clock, Consumer<Throwable> onDefect, Function<LongSupplier, LongPredicate> sharing) {
        IoHandlerFactory sockets = Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        // Running several loops on one thread needs epoll, because their sockets must move between selectors. The JDK's
        // selectors deregister a socket only at their next poll, which never comes while the loop's own thread is
        // parked.
        boolean mayShare = count > 1 && Epoll.isAvailable() && SocketLoop.isTimed();
        LongPredicate isShared = mayShare ? sharing.apply(this::busyNanos) : now -> false;
        group = new MultiThreadIoEventLoopGroup(count, new DefaultThreadFactory("jumpmq-loop"), sockets) {
            @Override
            protected IoEventLoop newChild(Executor executor, IoHandlerFactory selectors, Object... unused) {
                return addLoop(new SocketLoop.Parts(this, executor, selectors, onDefect), isShared);
            }
        };
        for (EventExecutor executor : group) {
            Loop loop = new Loop(loops.size(), new NettyLoopThread((FairLoop) executor, clock, onDefect));
            loops.add(loop);
            byExecutor.put(executor, loop);
            threads.put(loop, (EventLoop) executor);
        }
        catalogGroup = new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("jumpmq-catalog"), sockets) {
            @Override
            protected IoEventLoop newChild(Executor executor, IoHandlerFactory selectors, Object... unused) {
                return new FairLoop(this, executor, selectors);
            }
        };
        FairLoop thread = (FairLoop) catalogGroup.next();
        catalogLoop = new Loop(loops.size(), new NettyLoopThread(thread, clock, onDefect));
        byExecutor.put(thread, catalogLoop);
        threads.put(catalogLoop, thread);
    }

    private SocketLoop addLoop(SocketLoop.Parts parts, LongPredicate isShared) {
        SocketLoop loop =
                socketLoops.isEmpty() ? new HostLoop(parts, isShared) : ((HostLoop) socketLoops.get(0)).newGuest(parts);
        socketLoops.add(loop);
        return loop;
    }

    private long busyNanos() {
        long sum = 0;
        for (SocketLoop loop : socketLoops) {
            sum += loop.busyNanos();
        }
        return sum;
    }

    /** The client loops, ordered by index. */
    public List<Loop> loops() {
        return List.copyOf(loops);
    }

    /** An extra loop without client sockets, so that slow catalog work delays only the clients that wait for it. */
    public Loop catalogLoop() {
        return catalogLoop;
    }

    /** The budget of the listeners that run on these loops. */
    public SocketBudget socketBudget() {
        return socketBudget;
    }

    /** The client loops and the catalog's loop, for one watchdog. */
    public List<WatchedThread> watched() {
        List<WatchedThread> all = new ArrayList<>();
        loops.forEach(loop -> all.add(new WatchedLoop("event loop " + loop.index(), loop, (FairLoop) thread(loop))));
        all.add(new WatchedLoop("catalog loop", catalogLoop, (FairLoop) thread(catalogLoop)));
        return all;
    }

    Loop of(EventLoop eventLoop) {
        return known(byExecutor, eventLoop);
    }

    SocketLoop socketLoop(EventLoop eventLoop) {
        return socketLoops.get(of(eventLoop).index());
    }

    private static <K, T> T known(IdentityHashMap<K, T> all, K loop) {
        T its = all.get(loop);
        if (its == null) {
            throw new IllegalArgumentException("unknown event loop: " + loop);
        }
        return its;
    }

    /** The Netty event loop that runs a loop, including the catalog's. It is used for sockets other than clients'. */
    public EventLoop thread(Loop loop) {
        return known(threads, loop);
    }

    /**
     * The {@link Coalescing} that decides whether the loop's thread pauses to let input accumulate. The loop's reads
     * must be reported to it. Null for the catalog's loop, which never pauses.
     */
    public @Nullable Coalescing coalescing(Loop loop) {
        return thread(loop) instanceof SocketLoop its ? its.sockets().coalescing() : null;
    }

    EventLoopGroup group() {
        return group;
    }

    /** The listening channel class that matches these loops. */
    public static Class<? extends ServerChannel> serverChannel() {
        return Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    /** The datagram channel class that matches these loops. */
    public static Class<? extends DatagramChannel> datagramChannel() {
        return Epoll.isAvailable() ? EpollDatagramChannel.class : NioDatagramChannel.class;
    }

    /** The channel class for outgoing connections that matches these loops. */
    public static Class<? extends Channel> channel() {
        return Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    /**
     * Waits until all loops have processed their pending messages. It does so {@code hops} times, so that the messages
     * that those cause are processed too. Must not be called on a loop.
     *
     * @return false if the timeout passed first
     */
    public boolean settle(int hops, long millis) {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        for (int hop = 0; hop < hops; hop++) {
            CountDownLatch done = new CountDownLatch(byExecutor.size());
            // Wait for the thread's pending tasks, then for the loop's pending messages, and then for the end of the
            // current Round of polls, when the loop's batched output is sent.
            byExecutor.forEach((thread, loop) -> thread.execute(
                    () -> loop.submit((CountDownLatch latch) -> loop.atRoundEnd(latch::countDown), done)));
            try {
                if (!done.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                    return false;
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
        return true;
    }

    /** Stops all threads. */
    @Override
    public void close() {
        group.shutdownGracefully(0, STOP_SECONDS, TimeUnit.SECONDS).awaitUninterruptibly();
        catalogGroup.shutdownGracefully(0, STOP_SECONDS, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
