package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.CatalogLog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.CommandCodec;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.value.AmqpException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What nodes ask each other about belonging together: to be let in, and to hand over. A node that is let in learns who the others are,
 * before its catalog can tell.
 */
final class Introductions {
    private static final int ADMIT = 1;
    private static final int HAND_OVER = 2;
    private static final int HAS_CLUSTER = 3;

    private static final int WELCOME = 1;
    private static final int REFUSED = 2;

    private final Questions questions;
    private final Loop loop;
    private final ClusterCatalogLog log;
    private final Function<NodeId, CompletableFuture<Void>> handOver;
    private final Map<NodeId, Member> introduced = new ConcurrentHashMap<>();
    private volatile @Nullable UUID cluster;
    private boolean recovered;

    /** @param handOver has another node lead, if this one does; on the catalog's loop */
    Introductions(
            Questions questions, Loop loop, ClusterCatalogLog log, Function<NodeId, CompletableFuture<Void>> handOver) {
        this.questions = questions;
        this.loop = loop;
        this.log = log;
        this.handOver = handOver;
        questions.answer(Questions.Subject.MEMBERSHIP, this::answer);
    }

    Collection<NodeId> members() {
        return introduced.keySet();
    }

    /** The cluster that has let this node in; null: none yet. */
    @Nullable UUID cluster() {
        return cluster;
    }

    @Nullable Member member(NodeId node) {
        return introduced.get(node);
    }

    /** The catalog is back: until now, a member would have looked like a new node. */
    void recovered() {
        recovered = true;
    }

    CompletableFuture<Boolean> hasCluster(String host, int port) {
        return questions
                .ask(host, port, Questions.Subject.MEMBERSHIP, new byte[] {HAS_CLUSTER})
                .thenApply(answer -> answered(answer).readBoolean());
    }

    /** Asks to be let in; completed with the founder of the cluster. */
    CompletableFuture<NodeId> ask(String host, int port, Member self) {
        byte[] command = CommandCodec.encode(new Command.AdmitMember(self, ClusterRecord.CATALOG_VERSION));
        byte[] question = ByteBuffer.allocate(1 + command.length)
                .put((byte) ADMIT)
                .put(command)
                .array();
        return questions
                .ask(host, port, Questions.Subject.MEMBERSHIP, question)
                .thenApply(answer -> welcome(answered(answer)));
    }

    private NodeId welcome(ByteBuf in) {
        UUID its = new UUID(in.readLong(), in.readLong());
        NodeId founder = Voter.node(EngineCodec.readEndpoint(in));
        MemberCodec.read(in).forEach(member -> introduced.put(member.id(), member));
        cluster = its; // Others are known by now: they may be asked for.
        return founder;
    }

    CompletableFuture<Void> askToHandOver(NodeId leader, NodeId successor) {
        ByteBuf question = Unpooled.buffer().writeByte(HAND_OVER);
        EngineCodec.write(question, new Voter(successor));
        return questions
                .ask(leader, Questions.Subject.MEMBERSHIP, ByteBufUtil.getBytes(question))
                .thenAccept(Introductions::answered);
    }

    private static ByteBuf answered(byte[] answer) {
        ByteBuf in = Unpooled.wrappedBuffer(answer);
        if (in.readByte() != WELCOME) {
            throw new IllegalStateException(in.toString(UTF_8));
        }
        return in;
    }

    // What is answered.

    private CompletableFuture<byte[]> answer(byte[] question) {
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        loop.submit(
                (ByteBuf in) -> {
                    try {
                        answer(in, answer);
                    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
                        answer.complete(refusal("the question is none that this version knows"));
                    }
                },
                Unpooled.wrappedBuffer(question));
        return answer;
    }

    private void answer(ByteBuf in, CompletableFuture<byte[]> answer) {
        switch (in.readByte()) {
            case ADMIT -> {
                if (!(CommandCodec.decode(in.nioBuffer()) instanceof Command.AdmitMember command)) {
                    throw new IllegalArgumentException("no member");
                }
                admit(command, answer);
            }
            case HAND_OVER -> handOver(Voter.node(EngineCodec.readEndpoint(in)), answer);
            case HAS_CLUSTER -> answer.complete(recovered ? membership() : refusal("the node is starting"));
            default -> throw new IllegalArgumentException("a question of an unknown kind");
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // Who asked is told.
    private void handOver(NodeId successor, CompletableFuture<byte[]> answer) {
        handOver.apply(successor)
                .whenComplete((unused, failure) -> answer.complete(
                        failure == null ? new byte[] {WELCOME} : refusal(String.valueOf(failure.getMessage()))));
    }

    private void admit(Command command, CompletableFuture<byte[]> answer) {
        log.propose(new CatalogLog.Batch(List.of(command), "", true, loop.wallMillis()), outcome -> {
            AmqpException failure = outcome.failure();
            answer.complete(failure == null ? welcome() : refusal(String.valueOf(failure.getMessage())));
        });
    }

    private byte[] membership() {
        boolean hasCluster = log.engine() != null || log.catalog().cluster().founded() != null;
        return new byte[] {WELCOME, (byte) (hasCluster ? 1 : 0)};
    }

    private byte[] welcome() {
        ClusterRecord cluster = log.catalog().cluster();
        Change.ClusterFounded founded = cluster.founded();
        if (founded == null) {
            return refusal("this node belongs to no cluster");
        }
        ByteBuf out = Unpooled.buffer()
                .writeByte(WELCOME)
                .writeLong(founded.id().getMostSignificantBits())
                .writeLong(founded.id().getLeastSignificantBits());
        EngineCodec.write(out, new Voter(founded.founder()));
        MemberCodec.write(out, cluster.members());
        return ByteBufUtil.getBytes(out);
    }

    private static byte[] refusal(String why) {
        byte[] text = why.getBytes(UTF_8);
        return ByteBuffer.allocate(1 + text.length)
                .put((byte) REFUSED)
                .put(text)
                .array();
    }
}
