package io.jumpmq.app.cluster;

import io.jumpmq.app.startup.ProductVersion;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.LocalNode;
import io.jumpmq.cluster.link.NettyLinks;
import io.jumpmq.transport.EventLoops;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Shakes hands with a contact before a node deletes its data to join it: a wrong address, secret or certificate must cost nothing. It has
 * links of its own, because the broker may be stopped, and would be refused as the member of another cluster.
 */
public final class ContactProbe implements LaneHandler {
    private final CompletableFuture<NodeId> peer = new CompletableFuture<>();

    private ContactProbe() {}

    /**
     * Returns who answers at the first contact.
     *
     * @throws IllegalArgumentException when nobody does, or either end does not trust the other
     */
    public static NodeId authenticate(ClusterSettings settings, String name) throws IOException {
        InetSocketAddress contact = settings.discovery().lookUp().others().get(0);
        ContactProbe probe = new ContactProbe();
        LocalNode self = new LocalNode(Incarnation.ofNewNode(), name, ProductVersion.get(), () -> null);
        try (EventLoops loops = new EventLoops(1, SteadyClock.ofMachine(), probe.peer::completeExceptionally);
                NettyLinks links = new NettyLinks(
                        new ClusterSockets(loops), self, member -> null, settings.secret(), settings.tlsContext())) {
            links.open(contact.getHostString(), contact.getPort(), loops.catalogLoop(), probe);
            return probe.peer.join();
        } catch (CompletionException e) {
            throw new IllegalArgumentException(
                    "cannot join " + contact.getHostString() + ":" + contact.getPort() + " ("
                            + Objects.requireNonNullElse(e.getCause(), e).getMessage()
                            + "); nothing was changed. Specify the cluster port of a running node with the same secret or certificate authority",
                    e);
        }
    }

    @Override
    public void opened(Lane lane) {
        peer.complete(lane.peer().node());
    }

    @Override
    public void received(ByteBuf message) {
        // Nothing was asked.
    }

    @Override
    public void closed(String reason) {
        peer.completeExceptionally(new IOException(reason));
    }
}
