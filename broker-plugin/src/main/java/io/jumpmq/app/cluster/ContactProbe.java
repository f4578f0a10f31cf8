package io.jumpmq.app.cluster;

import io.jumpmq.app.startup.ProductVersion;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.LocalNode;
import io.jumpmq.cluster.link.NettyLinks;
import io.jumpmq.transport.EventLoops;
import io.jumpmq.watch.InternalErrors;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Makes a trial connection to other nodes before this node changes its data, so that a wrong address, secret,
 * certificate or version is found while nothing is lost yet. It uses its own links and a random node identity, because
 * the broker may be stopped or belong to another cluster.
 */
public final class ContactProbe implements LaneHandler {

    private final CompletableFuture<NodeId> peer = new CompletableFuture<>();

    private ContactProbe() {}

    /**
     * Connects to the first of the configured peer addresses, and returns the id of the node that answers.
     *
     * @throws IllegalArgumentException if no node answers, or either end does not trust the other
     */
    public static NodeId authenticate(ClusterSettings settings, String name) throws IOException {
        InetSocketAddress contact = settings.discovery().lookUp().others().get(0);
        ContactProbe probe = new ContactProbe();
        try (EventLoops loops = new EventLoops(1, SteadyClock.ofMachine(), probe.peer::completeExceptionally);
                NettyLinks links = links(settings, name, null, loops)) {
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

    /**
     * Checks that no other node of the cluster runs a release before 1.1.0. A node that does
     * not answer passes this check; if it is too old, its link is refused later.
     *
     * @param cluster the cluster as this node's data directory records it
     * @throws IllegalArgumentException if a node runs such a release
     */
    public static void requireRecentPeers(ClusterSettings settings, String name, NodeId self, ClusterRecord cluster)
            throws IOException {
        Change.ClusterFounded founded = cluster.founded();
        if (founded != null && cluster.allKnow(ClusterRecord.OLDEST_PEER)) {
            return;
        }
        List<InetSocketAddress> contacts =
                new ArrayList<>(settings.discovery().lookUp().others());
        cluster.members().stream()
                .filter(member -> !member.id().equals(self))
                .forEach(member -> contacts.add(InetSocketAddress.createUnresolved(member.host(), member.port())));
        if (contacts.isEmpty()) {
            return;
        }
        List<ContactProbe> probes =
                contacts.stream().map(contact -> new ContactProbe()).toList();
        try (EventLoops loops = new EventLoops(
                        1,
                        SteadyClock.ofMachine(),
                        failure -> probes.forEach(probe -> probe.peer.completeExceptionally(failure)));
                NettyLinks links = links(settings, name, founded == null ? null : founded.id(), loops)) {
            for (int i = 0; i < probes.size(); i++) {
                links.open(
                        contacts.get(i).getHostString(), contacts.get(i).getPort(), loops.catalogLoop(), probes.get(i));
            }
            probes.forEach(probe -> probe.peer
                    .handle((peer, failure) -> InternalErrors.orElse("probing a node", failure, true))
                    .join());
            if (links.incompatibility() != null) {
                throw new IllegalArgumentException(links.incompatibility()
                        + ". The data directory is unchanged, so the previous version can still open it");
            }
        }
    }

    private static NettyLinks links(ClusterSettings settings, String name, @Nullable UUID cluster, EventLoops loops) {
        LocalNode self = new LocalNode(Incarnation.ofNewNode(), name, ProductVersion.get(), () -> cluster);
        return new NettyLinks(
                new ClusterSockets(loops), self, member -> null, settings.secret(), settings.tlsContext());
    }

    @Override
    public void opened(Lane lane) {
        peer.complete(lane.peer().node());
    }

    @Override
    public void received(ByteBuf message) {
        // The probe sends no requests, so it expects no messages.
    }

    @Override
    public void closed(String reason) {
        peer.completeExceptionally(new IOException(reason));
    }
}
