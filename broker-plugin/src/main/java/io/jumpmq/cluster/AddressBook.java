package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Rpc;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The network addresses of the cluster's members. The catalog records them, but a change needs a quorum, and nodes
 * whose addresses have all changed cannot form one. So two nodes can also exchange addresses directly. An address is
 * accepted only from the member itself, and is used only until the catalog's record of that member changes.
 * Thread-safe.
 */
final class AddressBook {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    private record Moved(Member recorded, Member announced) {}

    private final Member self;
    private final Rpc rpc;
    private final Supplier<ClusterRecord> cluster;
    private final Map<NodeId, Moved> moved = new ConcurrentHashMap<>();

    AddressBook(Member self, Rpc rpc, Supplier<ClusterRecord> cluster) {
        this.self = self;
        this.rpc = rpc;
        this.cluster = cluster;
    }

    /** Starts to answer other nodes. Call it once the catalog is loaded. */
    void serve() {
        rpc.serve(Rpc.Subject.ADDRESSES, request -> {
            receive(request);
            return CompletableFuture.completedFuture(encode());
        });
    }

    /** A member at its newest known address; null if the node is not a member. */
    @Nullable Member member(NodeId node) {
        Member recorded = cluster.get().member(node);
        return recorded == null ? null : newest(recorded);
    }

    private Member newest(Member recorded) {
        Moved move = moved.get(recorded.id());
        return move != null && move.recorded.equals(recorded) ? move.announced : recorded;
    }

    /**
     * Exchanges addresses with the node at this address. If that node lists a member at a different address than the
     * one known here, this node then contacts the member there too.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The links log what fails, and the caller tries again.
    void exchange(String host, int port) {
        ask(host, port)
                .thenAccept(theirs ->
                        theirs.stream().filter(this::isElsewhere).forEach(member -> ask(member.host(), member.port())));
    }

    private CompletableFuture<List<Member>> ask(String host, int port) {
        return rpc.call(host, port, Rpc.Subject.ADDRESSES, encode()).thenApply(this::receive);
    }

    /** Encodes this node first, and then the other members. */
    private byte[] encode() {
        List<Member> members = new ArrayList<>(List.of(self));
        cluster.get().members().stream()
                .filter(member -> !member.id().equals(self.id()))
                .map(this::newest)
                .forEach(members::add);
        ByteBuf out = Unpooled.buffer();
        MemberCodec.write(out, members);
        return ByteBufUtil.getBytes(out);
    }

    /** Records the sender's address, and returns the members as the sender knows them. */
    private List<Member> receive(byte[] message) {
        List<Member> members = MemberCodec.read(Unpooled.wrappedBuffer(message));
        members.stream().limit(1).filter(this::isElsewhere).forEach(this::note);
        return members;
    }

    private boolean isElsewhere(Member other) {
        Member known = member(other.id());
        return known != null
                && !other.id().equals(self.id())
                && !(known.host().equals(other.host()) && known.port() == other.port());
    }

    private void note(Member announced) {
        Member recorded = cluster.get().member(announced.id());
        if (recorded != null) {
            moved.keySet().removeIf(node -> cluster.get().member(node) == null);
            moved.put(announced.id(), new Moved(recorded, announced));
            LOG.info("Node '{}' has moved to {}:{}", announced.name(), announced.host(), announced.port());
        }
    }
}
