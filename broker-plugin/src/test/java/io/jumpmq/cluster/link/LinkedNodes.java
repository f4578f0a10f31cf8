package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.cluster.ClusterSockets;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links.Service;
import io.jumpmq.transport.EventLoops;
import io.jumpmq.transport.SpreadLoops;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Nodes that have nothing but links, over real sockets. */
final class LinkedNodes implements AutoCloseable {
    static final int LOOPS = 2;

    /** The addresses of all nodes. */
    final Map<NodeId, Member> members = new ConcurrentHashMap<>();

    /** Whether the nodes that start from now on behave as if other machines could reach them. */
    boolean areExposed;

    private final List<Node> nodes = new ArrayList<>();
    private final Queue<Throwable> defects = new ConcurrentLinkedQueue<>();

    /** Starts a node; port 0 takes a free one. */
    Node start(long id, int port, @Nullable String secret, @Nullable SSLContext tls) throws IOException {
        Node node = new Node(id, port, secret, tls);
        nodes.add(node);
        return node;
    }

    /** Stops all nodes. */
    @Override
    public void close() {
        List.copyOf(nodes).forEach(Node::stop);
        assertThat(defects).isEmpty();
    }

    /** A node that echoes its input, after it has sent the name of its loop. */
    final class Node {
        final EventLoops loops = SpreadLoops.of(LOOPS, defects::add);
        final Incarnation self;
        final NettyLinks links;

        Node(long id, int port, @Nullable String secret, @Nullable SSLContext tls) throws IOException {
            self = new Incarnation(NodeId.of(0, id), 1);
            links = new NettyLinks(
                    new ClusterSockets(loops),
                    new LocalNode(self, "n" + id, "1.0", () -> LinkConversation.CLUSTER),
                    members::get,
                    secret == null ? null : ClusterSecret.of(secret),
                    tls);
            for (Service service : Service.values()) {
                List<Loop> served = service == Service.CONSENSUS ? List.of(loops.catalogLoop()) : loops.loops();
                links.serve(service, new LaneAcceptor(served, (peer, on) -> new Echo(on)));
            }
            InetAddress here = InetAddress.getLoopbackAddress();
            int bound = links.listen(new InetSocketAddress(here, port), areExposed);
            members.put(self.node(), new Member(self.node(), "n" + id, here.getHostAddress(), bound, "1.0"));
        }

        int port() {
            return Objects.requireNonNull(members.get(self.node())).port();
        }

        void stop() {
            links.close();
            loops.close();
            nodes.remove(this);
        }
    }

    private static final class Echo implements LaneHandler {
        private final Loop loop;
        private @Nullable Lane lane;

        Echo(Loop loop) {
            this.loop = loop;
        }

        @Override
        public void opened(Lane opened) {
            lane = opened;
            opened.send(LaneRecorder.text(
                    loop + " on " + Thread.currentThread().getName().replaceAll("-\\d+-", " ")));
        }

        @Override
        public void received(ByteBuf message) {
            if (lane != null) {
                lane.send(message.copy());
            }
        }

        @Override
        public void closed(String reason) {}
    }
}
