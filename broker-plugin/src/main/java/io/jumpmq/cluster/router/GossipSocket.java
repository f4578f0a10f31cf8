package io.jumpmq.cluster.router;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.cluster.link.AddressLookup;
import io.jumpmq.gossip.Address;
import io.jumpmq.gossip.Gossip;
import io.jumpmq.text.SocketErrors;
import io.jumpmq.watch.InternalErrors;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The UDP socket of gossip, on the catalog's loop. */
@SuppressWarnings("FutureReturnValueIgnored") // A datagram that cannot be sent counts as lost.
final class GossipSocket extends SimpleChannelInboundHandler<DatagramPacket> {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");
    private static final long RESOLVE_MILLIS = 10_000;
    private static final int RECEIVE_BUFFER_BYTES = 1 << 20;

    /**
     * The cached result of a host lookup.
     *
     * @param address null while the first lookup runs, and if the latest one has failed
     */
    private record Resolved(@Nullable InetAddress address, long millis) {}

    private final Loop loop;
    private final BiConsumer<Address, byte[]> receiver;
    private final Map<String, Resolved> hosts = new LinkedHashMap<>();
    private final AddressLookup lookup = new AddressLookup();
    private volatile @Nullable Channel channel;

    GossipSocket(Loop loop, BiConsumer<Address, byte[]> receiver) {
        this.loop = loop;
        this.receiver = receiver;
    }

    /**
     * Binds the socket. It blocks, so do not call it on a loop. A failure is only logged, because routers still receive
     * the catalog's changes over their uplinks.
     */
    void bind(RouterWiring wiring) {
        ChannelFuture bound = new Bootstrap()
                .group(wiring.eventLoop())
                .channel(wiring.channel())
                .disableResolver()
                // One byte more than the limit, so that Gossip can recognize and count an oversized datagram.
                .option(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(Gossip.MAX_DATAGRAM_BYTES + 1))
                .option(ChannelOption.SO_RCVBUF, RECEIVE_BUFFER_BYTES)
                .handler(this)
                .bind(wiring.listen())
                .awaitUninterruptibly();
        if (bound.isSuccess()) {
            channel = bound.channel();
        } else {
            LOG.warn(
                    "Cannot listen for gossip on UDP port {} (cluster.port): {}. Only routers need it; free the port and restart to use them",
                    wiring.listen().getPort(),
                    SocketErrors.reason(bound.cause()));
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
        Address from = new Address(
                packet.sender().getAddress().getHostAddress(), packet.sender().getPort());
        byte[] datagram = ByteBufUtil.getBytes(packet.content());
        loop.run(() -> receiver.accept(from, datagram));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        InternalErrors.logIfInternal("serving the gossip socket", cause);
        LOG.debug("Error on the gossip socket: {}", cause.toString());
    }

    void send(Address to, byte[] datagram) {
        Channel open = channel;
        InetAddress address = resolve(to.host());
        if (open != null && address != null && open.isWritable()) {
            open.writeAndFlush(
                    new DatagramPacket(Unpooled.wrappedBuffer(datagram), new InetSocketAddress(address, to.port())));
        }
    }

    /** Returns a host's address from its latest lookup, or null. Names are looked up in the background. */
    private @Nullable InetAddress resolve(String host) {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        if (literal != null) {
            return literal;
        }
        Resolved known = hosts.get(host);
        InetAddress last = known == null ? null : known.address;
        if (known == null || loop.nowMillis() - known.millis >= RESOLVE_MILLIS) {
            remember(host, last);
            lookup.find(host, 0, found -> loop.submit(done -> remember(host, done.getAddress()), found));
        }
        return last;
    }

    private void remember(String host, @Nullable InetAddress address) {
        hosts.put(host, new Resolved(address, loop.nowMillis()));
        if (hosts.size() > Gossip.MAX_MEMBERS) {
            hosts.remove(hosts.keySet().iterator().next());
        }
    }

    /** Closes the socket. It blocks, so do not call it on a loop. */
    void close() {
        Channel open = channel;
        if (open != null) {
            open.close().awaitUninterruptibly();
        }
    }
}
