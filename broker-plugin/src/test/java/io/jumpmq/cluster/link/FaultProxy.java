package io.jumpmq.cluster.link;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A proxy in front of a node's cluster port that injects network faults: delays, packet loss with retransmission, cuts
 * in one or both directions, and resets. During a cut, connections stay open at both ends, and all data waits,
 * including a close.
 *
 * <p>On Linux every address 127.x.x.x is this machine. So a node listens at {@code cluster.port = 127.0.0.1:25672} and
 * advertises {@code cluster.host = 127.0.0.2}, where the proxy listens at the same port. The proxy identifies callers
 * by the names in their handshakes, which it can read only without TLS.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failure shows as the closing of a channel.
public final class FaultProxy implements AutoCloseable {
    /** The time until TCP retransmits a lost packet. */
    private static final int RESENT_MILLIS = 200;

    /** A sender must wait while the proxy holds more than this many of its bytes. */
    private static final int MAX_HELD_BYTES = 4 << 20;

    /** The direction of a cut. */
    public enum Direction {
        TO_NODE,
        FROM_NODE
    }

    private record Way(String caller, Direction direction) {}

    private final EventLoopGroup thread = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final InetSocketAddress node;
    private final Channel listener;

    // The fields from here on belong to the proxy's thread.
    private final Set<Way> cuts = new HashSet<>();
    private final Set<Connection> connections = new HashSet<>();
    private final SplittableRandom random;
    private int delayMillis;
    private double lossPercent;

    /**
     * Creates a proxy without faults.
     *
     * @param address where other nodes connect; port 0 takes a free one
     * @param node where the node listens
     * @param seed chooses the lost packets
     */
    public FaultProxy(InetSocketAddress address, InetSocketAddress node, long seed) throws IOException {
        this.node = node;
        random = new SplittableRandom(seed);
        ChannelFuture bound = new ServerBootstrap()
                .group(thread)
                .channel(NioServerSocketChannel.class)
                .childOption(ChannelOption.AUTO_READ, false)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel caller) {
                        connections.add(new Connection(caller));
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            thread.shutdownGracefully();
            throw new IOException("cannot listen on " + address, bound.cause());
        }
        listener = bound.channel();
    }

    public InetSocketAddress address() {
        return (InetSocketAddress) listener.localAddress();
    }

    private void change(Runnable change) {
        thread.submit(() -> {
                    change.run();
                    Set.copyOf(connections).forEach(Connection::goOn);
                })
                .syncUninterruptibly();
    }

    /** Cuts both directions between the node and the caller with this name. */
    public void cut(String caller) {
        change(() -> {
            for (Direction direction : Direction.values()) {
                cuts.add(new Way(caller, direction));
            }
        });
    }

    /** Cuts one direction. */
    public void cut(String caller, Direction direction) {
        change(() -> cuts.add(new Way(caller, direction)));
    }

    /** Ends all cuts, and delivers the data that has waited. */
    public void mend() {
        change(cuts::clear);
    }

    /**
     * Delays all further data.
     *
     * @param lossPercent the share that is lost at first, and takes {@value #RESENT_MILLIS} ms longer
     */
    public void slow(int delayMillis, double lossPercent) {
        change(() -> {
            this.delayMillis = delayMillis;
            this.lossPercent = lossPercent;
        });
    }

    /** Resets all connections. New ones are accepted. */
    public void reset() {
        change(() -> Set.copyOf(connections).forEach(Connection::close));
    }

    @Override
    public void close() {
        listener.close().awaitUninterruptibly();
        reset();
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    /** A caller's connection, and the proxy's own connection to the node. */
    private final class Connection {
        private final Channel caller;
        private final Channel called;
        private final Pump there;
        private final Pump back;

        /** The caller's first bytes, until they contain its name. */
        private @Nullable ByteBuf introduction = Unpooled.buffer();

        private String name = "";

        Connection(Channel caller) {
            this.caller = caller;
            ChannelFuture connecting = new Bootstrap()
                    .group(thread)
                    .channel(NioSocketChannel.class)
                    .option(ChannelOption.AUTO_READ, false)
                    .handler(new ChannelInboundHandlerAdapter())
                    .connect(node);
            called = connecting.channel();
            there = new Pump(this, Direction.TO_NODE, called);
            back = new Pump(this, Direction.FROM_NODE, caller);
            connecting.addListener(connected -> {
                if (connected.isSuccess()) {
                    caller.pipeline().addLast(there);
                    called.pipeline().addLast(back);
                    caller.config().setAutoRead(true);
                    called.config().setAutoRead(true);
                } else {
                    close();
                }
            });
        }

        void listen(ByteBuf said) {
            ByteBuf all = introduction;
            if (all == null) {
                return;
            }
            all.writeBytes(said, said.readerIndex(), said.readableBytes());
            ByteBuf in = all.slice();
            while (in.readableBytes() > Frames.LENGTH_BYTES) {
                int length = in.readInt();
                if (length < 1 || length > Handshake.MAX_FRAME_BYTES) {
                    introduction = null; // The caller uses TLS, or is not a node.
                    return;
                } else if (in.readableBytes() < length) {
                    return;
                }
                ByteBuf frame = in.readSlice(length);
                if (frame.readUnsignedByte() == FrameType.HELLO.code()) {
                    introduction = null;
                    try {
                        name = NodeIdentity.read(frame).name();
                    } catch (LinkException e) {
                        throw new IllegalArgumentException(e);
                    }
                    return;
                }
            }
        }

        void goOn() {
            there.goOn();
            back.goOn();
        }

        void close() {
            caller.close();
            called.close();
            there.discard();
            back.discard();
            connections.remove(this);
        }
    }

    /** One direction of a connection. */
    private final class Pump extends ChannelInboundHandlerAdapter {
        /** Data that waits to be forwarded. Null content stands for the close of the connection. */
        private record Held(@Nullable ByteBuf content, long dueNanos) {}

        private final Connection connection;
        private final Direction direction;
        private final Channel to;
        private final Queue<Held> held = new ArrayDeque<>();
        private int heldBytes;
        private boolean isDiscarding;
        private long lastDueNanos = System.nanoTime();

        Pump(Connection connection, Direction direction, Channel to) {
            this.connection = connection;
            this.direction = direction;
            this.to = to;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf content = (ByteBuf) message;
            if (direction == Direction.TO_NODE) {
                connection.listen(content);
            }
            heldBytes += content.readableBytes();
            context.channel().config().setAutoRead(heldBytes < MAX_HELD_BYTES);
            hold(content);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            hold(null);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }

        /** Discards the data that is held, and all that is read from now on. */
        void discard() {
            isDiscarding = true;
            held.forEach(one -> ReferenceCountUtil.release(one.content));
            held.clear();
        }

        private void hold(@Nullable ByteBuf content) {
            if (isDiscarding) {
                ReferenceCountUtil.release(content);
                return;
            }
            boolean isLost = random.nextDouble() * 100 < lossPercent;
            long delayNanos = TimeUnit.MILLISECONDS.toNanos(delayMillis + (isLost ? RESENT_MILLIS : 0));
            lastDueNanos = Math.max(lastDueNanos, System.nanoTime() + delayNanos);
            held.add(new Held(content, lastDueNanos));
            if (delayNanos > 0) {
                thread.schedule(this::goOn, lastDueNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            }
            goOn();
        }

        void goOn() {
            while (!held.isEmpty()
                    && held.element().dueNanos <= System.nanoTime()
                    && !cuts.contains(new Way(connection.name, direction))) {
                ByteBuf content = held.remove().content;
                if (content == null) {
                    to.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(sent -> connection.close());
                    return;
                }
                heldBytes -= content.readableBytes();
                to.writeAndFlush(content);
            }
            Channel from = to == connection.caller ? connection.called : connection.caller;
            from.config().setAutoRead(heldBytes < MAX_HELD_BYTES);
        }
    }
}
