package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Rpc;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.watch.InternalErrors;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends and answers the membership requests between nodes: to admit a node, to transfer the catalog's leadership, and
 * to ask whether a node belongs to a cluster. The response to an admission lists the members, which the new node needs
 * before its catalog has them.
 */
final class Introductions {
    private static final int ADMIT = 1;
    private static final int TRANSFER = 2;
    private static final int HAS_CLUSTER = 3;

    private static final int OK = 1;
    private static final int REFUSED = 2;

    private final Rpc rpc;
    private final ClusterCatalogLog log;
    private final Voting voting;
    private final Map<NodeId, Member> introduced = new ConcurrentHashMap<>();
    private volatile @Nullable UUID cluster;
    private boolean recovered;

    /** @param rpc runs on the catalog's loop */
    Introductions(Rpc rpc, ClusterCatalogLog log, Voting voting) {
        this.rpc = rpc;
        this.log = log;
        this.voting = voting;
        rpc.serve(Rpc.Subject.MEMBERSHIP, this::respond);
    }

    Collection<NodeId> members() {
        return introduced.keySet();
    }

    /** The cluster that has admitted this node; null if none has yet. */
    @Nullable UUID cluster() {
        return cluster;
    }

    @Nullable Member member(NodeId node) {
        return introduced.get(node);
    }

    /**
     * Notes that the catalog has been recovered. Before that, this node cannot tell others whether it has a cluster.
     */
    void recovered() {
        recovered = true;
    }

    CompletableFuture<Boolean> hasCluster(String host, int port) {
        return rpc.call(host, port, Rpc.Subject.MEMBERSHIP, new byte[] {HAS_CLUSTER})
                .thenApply(response -> requireOk(response).readBoolean());
    }

    /** Asks the node at an address to admit this one, and completes with the id of the cluster's founder. */
    CompletableFuture<NodeId> requestAdmission(String host, int port, Member self) {
        return rpc.call(host, port, Rpc.Subject.MEMBERSHIP, message(ADMIT, MemberCodec.encode(self)))
                .thenApply(response -> admitted(requireOk(response)));
    }

    private NodeId admitted(ByteBuf in) {
        UUID id = new UUID(in.readLong(), in.readLong());
        NodeId founder = NodeId.of(in.readLong(), in.readLong());
        MemberCodec.read(in).forEach(member -> introduced.put(member.id(), member));
        cluster = id; // Set this last: other threads look up the members once it is set.
        return founder;
    }

    static CompletableFuture<Void> requestTransfer(Rpc rpc, NodeId leader, NodeId successor) {
        ByteBuf request = Wire.writeUuid(Unpooled.buffer().writeByte(TRANSFER), successor.value());
        return rpc.call(leader, Rpc.Subject.MEMBERSHIP, ByteBufUtil.getBytes(request))
                .thenAccept(Introductions::requireOk);
    }

    private static ByteBuf requireOk(byte[] response) {
        ByteBuf in = Unpooled.wrappedBuffer(response);
        if (in.readByte() != OK) {
            throw new IllegalStateException(in.toString(UTF_8));
        }
        return in;
    }

    private CompletableFuture<byte[]> respond(byte[] request) {
        ByteBuf in = Unpooled.wrappedBuffer(request);
        try {
            return switch (in.readByte()) {
                case ADMIT -> respond(log.commit(MemberCodec.decode(ByteBufUtil.getBytes(in))), this::welcome);
                case TRANSFER ->
                    respond(voting.transferTo(NodeId.of(in.readLong(), in.readLong())), () -> new byte[] {OK});
                case HAS_CLUSTER ->
                    CompletableFuture.completedFuture(recovered ? membership() : refusal("the node is starting"));
                default -> throw new IllegalArgumentException("unknown request type");
            };
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            return CompletableFuture.completedFuture(refusal("this JumpMQ version does not support the request"));
        }
    }

    private static CompletableFuture<byte[]> respond(CompletableFuture<Void> done, Supplier<byte[]> success) {
        return done.handle((unused, failure) -> {
            InternalErrors.logIfInternal("answering another node's request", failure);
            return failure == null ? success.get() : refusal(String.valueOf(failure.getMessage()));
        });
    }

    private byte[] membership() {
        boolean hasCluster = log.engine() != null || log.catalog().cluster().founded() != null;
        return new byte[] {OK, (byte) (hasCluster ? 1 : 0)};
    }

    private byte[] welcome() {
        ClusterRecord cluster = log.catalog().cluster();
        Change.ClusterFounded founded = cluster.founded();
        if (founded == null) {
            return refusal("this node is not in a cluster");
        }
        ByteBuf out = Wire.writeUuid(Unpooled.buffer().writeByte(OK), founded.id());
        MemberCodec.write(Wire.writeUuid(out, founded.founder().value()), cluster.members());
        return ByteBufUtil.getBytes(out);
    }

    private static byte[] refusal(String reason) {
        return message(REFUSED, reason.getBytes(UTF_8));
    }

    private static byte[] message(int type, byte[] body) {
        return ByteBuffer.allocate(1 + body.length).put((byte) type).put(body).array();
    }
}
