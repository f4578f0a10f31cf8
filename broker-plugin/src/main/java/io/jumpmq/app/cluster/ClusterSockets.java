package io.jumpmq.app.cluster;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Coalescing;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.cluster.link.ClusterSecret;
import io.jumpmq.cluster.link.LinkSockets;
import io.jumpmq.cluster.router.RouterWiring;
import io.jumpmq.session.SocketBudget;
import io.jumpmq.transport.AnonymousTls;
import io.jumpmq.transport.EventLoops;
import io.jumpmq.transport.RecordBatcher;
import io.jumpmq.transport.SocketAdmission;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoop;
import io.netty.channel.ServerChannel;
import io.netty.handler.ssl.SslContext;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs the sockets between nodes on the same event loops as those of clients. */
public record ClusterSockets(EventLoops all) implements LinkSockets {
    @Override
    public List<Loop> loops() {
        return all.loops();
    }

    @Override
    public EventLoop eventLoop(Loop loop) {
        return all.thread(loop);
    }

    @Override
    public @Nullable Coalescing coalescing(Loop loop) {
        return all.coalescing(loop);
    }

    @Override
    public SslContext anonymousTls(boolean isCaller) {
        return isCaller ? AnonymousTls.shared().client() : AnonymousTls.shared().server();
    }

    @Override
    public ChannelHandler newRecordBatcher() {
        return new RecordBatcher();
    }

    @Override
    public ChannelHandler newAdmission() {
        SocketBudget budget = all.socketBudget();
        budget.reserveLinkShare();
        return new SocketAdmission(channel -> budget.tryAddLink(), budget::removeLink);
    }

    @Override
    public Class<? extends ServerChannel> serverChannel() {
        return EventLoops.serverChannel();
    }

    @Override
    public Class<? extends Channel> channel() {
        return EventLoops.channel();
    }

    /**
     * Returns the network setup for gossip with routers. Gossip runs on the catalog's loop, over UDP, with the same
     * port number as this node's TCP cluster port.
     */
    RouterWiring wiring(Member self, InetSocketAddress listen, ClusterSecret secret) {
        Loop loop = all.catalogLoop();
        return new RouterWiring(
                self,
                new InetSocketAddress(listen.getAddress(), self.port()),
                secret,
                loop,
                all.thread(loop),
                EventLoops.datagramChannel());
    }
}
