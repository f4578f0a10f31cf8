package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.Lineage;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which nodes are admitted or refused, and which reason both ends get. */
class HandshakeTest {
    private static final String SECRET = "the one that all nodes know";
    private static final NodeIdentity ONE = LinkConversation.ONE;
    private static final NodeIdentity TWO = LinkConversation.TWO;

    private final LinkConversation conversation = new LinkConversation(1);
    private final LinkConversation.End caller = conversation.caller;
    private final LinkConversation.End called = conversation.called;

    private void talk(Credentials one, Credentials other, Service service, @Nullable NodeId expected) {
        conversation.begin(one, other, service, expected).run();
    }

    private Credentials with(NodeIdentity node) {
        return conversation.of(node, SECRET);
    }

    private void expectRefusal(Refusal refusal, String words) {
        assertThat(caller.link).isNull();
        assertThat(called.link).isNull();
        assertThat(caller.end().refusal()).isEqualTo(refusal);
        assertThat(called.end().refusal()).isEqualTo(refusal);
        assertThat(caller.end().reason()).contains(words).isEqualTo(called.end().reason());
        assertThat(caller.isEndedByPeer).isNotEqualTo(called.isEndedByPeer);
    }

    private static NodeIdentity in(@Nullable UUID cluster, NodeIdentity node) {
        return new NodeIdentity(cluster, node.incarnation(), node.process(), node.name(), node.version());
    }

    @Test
    void aNodeWithTheSecretIsAdmitted() {
        talk(with(ONE), with(TWO), Service.CONSENSUS, TWO.node());
        assertThat(caller.end).isNull();
        assertThat(caller.open().told).isEmpty();
        assertThat(caller.encryption).isEqualTo(called.encryption).isEqualTo(Encryption.NONE);
        assertThat(called.link).isNotNull();
    }

    @Test
    void aNodeWithoutTheSecretIsRefusedAndBothEndsSayWhy() {
        talk(conversation.of(ONE, "another"), with(TWO), Service.CONSENSUS, TWO.node());
        expectRefusal(Refusal.WRONG_SECRET, "different cluster secrets");
    }

    @ParameterizedTest
    @CsvSource({"true, 0.1.0-SNAPSHOT", "false, 0.6.0", "true, 1.0.0", "false, 1.0.0"})
    void aNodeOfAnUnsupportedOldReleaseIsRefusedWithUpgradeInstructions(boolean oldCalls, String version) {
        NodeIdentity old = new NodeIdentity(TWO.cluster(), TWO.incarnation(), TWO.process(), "n2", version);
        talk(with(oldCalls ? old : ONE), with(oldCalls ? ONE : old), Service.QUEUES, null);
        expectRefusal(Refusal.INCOMPATIBLE_VERSION, "'n2' runs JumpMQ " + version);
        assertThat(caller.end().reason()).contains("upgrade them together", "first upgrade each one to 1.1.0");
    }

    @ParameterizedTest
    @CsvSource({"1.1.0", "2.0.0", "11.0.0"})
    void aNodeOfThePreviousOrALaterReleaseIsAccepted(String version) {
        NodeIdentity other = new NodeIdentity(TWO.cluster(), TWO.incarnation(), TWO.process(), "n2", version);
        talk(with(other), with(ONE), Service.QUEUES, null);
        assertThat(called.link).isNotNull();
    }

    @Test
    void theCalledNodeMustKnowTheSecretToo() {
        Credentials trusting = new Credentials(() -> TWO, null, true, conversation.random.split());
        Credentials doubting = new Credentials(() -> ONE, ClusterSecret.of(SECRET), true, conversation.random.split());
        talk(doubting, trusting, Service.CONSENSUS, TWO.node());
        assertThat(caller.link).isNull();
        assertThat(caller.end().refusal()).isEqualTo(Refusal.WRONG_SECRET);
        assertThat(called.end().refusal()).isEqualTo(Refusal.WRONG_SECRET);
    }

    @Test
    void tlsStartsBeforeEitherNodeSendsItsIdentity() {
        talk(conversation.of(ONE, null), conversation.of(TWO, null), Service.CONSENSUS, TWO.node());
        assertThat(caller.encryption).isEqualTo(called.encryption).isEqualTo(Encryption.MUTUAL);
        assertThat(called.link).isNotNull();
    }

    @Test
    void aNodeThatOtherMachinesCanReachEncryptsWithoutCertificates() {
        called.isExposed = true;
        talk(with(ONE), with(TWO), Service.CONSENSUS, TWO.node());
        assertThat(caller.encryption).isEqualTo(called.encryption).isEqualTo(Encryption.ANONYMOUS);
        assertThat(caller.link).isNotNull();
    }

    @Test
    void aRelayWithItsOwnCertificateIsRefused() {
        called.isExposed = true;
        caller.certificate = new byte[] {2};
        talk(with(ONE), with(TWO), Service.CONSENSUS, TWO.node());
        expectRefusal(Refusal.WRONG_SECRET, "different cluster secrets");
    }

    @Test
    void aRelayCannotSwitchEncryptionOff() {
        called.isExposed = true;
        conversation.begin(with(ONE), with(TWO), Service.CONSENSUS, TWO.node());
        caller.sent.setBoolean(caller.sent.writerIndex() - 1, false);
        conversation.run();
        assertThat(called.encryption).isEqualTo(Encryption.NONE);
        expectRefusal(Refusal.WRONG_SECRET, "different cluster secrets");
    }

    @Test
    void bothEndsMustAgreeOnTls() {
        talk(conversation.of(ONE, null), with(TWO), Service.CONSENSUS, TWO.node());
        expectRefusal(Refusal.TLS_MISMATCH, "the connecting node uses inter-node TLS");
    }

    @Test
    void anotherClusterIsRefused() {
        talk(with(in(new UUID(8, 8), ONE)), with(TWO), Service.CONSENSUS, TWO.node());
        expectRefusal(Refusal.OTHER_CLUSTER, "to cluster 00000000-0000-0008-0000-000000000008");
    }

    private static UUID recoveredFrom(UUID cluster) {
        return Lineage.foundedBy(Lineage.recoveredFrom(cluster), new UUID(9, 9));
    }

    @Test
    void aNodeFromBeforeTwoRecoveriesIsToldThatItsClusterWasReplaced() {
        UUID former = new UUID(8, 8);
        talk(with(in(former, ONE)), with(in(recoveredFrom(recoveredFrom(former)), TWO)), Service.CONSENSUS, null);
        expectRefusal(Refusal.REPLACED, "jumpmq store recover");
    }

    @Test
    void aFormerClusterDoesNotReplaceItsSuccessor() {
        UUID former = new UUID(8, 8);
        talk(with(in(recoveredFrom(former), ONE)), with(in(former, TWO)), Service.CONSENSUS, null);
        expectRefusal(Refusal.OTHER_CLUSTER, "never merge");
    }

    @Test
    void aNodeWithoutAClusterMayOnlyAskToJoin() {
        talk(with(in(null, ONE)), with(TWO), Service.MEMBERS, null);
        assertThat(called.link).isNotNull();

        LinkConversation other = new LinkConversation(2);
        other.begin(other.of(in(null, ONE), SECRET), other.of(TWO, SECRET), Service.QUEUES, null)
                .run();
        assertThat(other.called.end().refusal()).isEqualTo(Refusal.NOT_SERVED);
    }

    @Test
    void anUnexpectedNodeAtTheCalledAddressIsRefused() {
        talk(with(ONE), with(TWO), Service.CONSENSUS, LinkConversation.node(3).node());
        expectRefusal(Refusal.OTHER_NODE, "at this address, but found");
    }

    @Test
    void aNodeThatCallsItselfIsRefused() {
        talk(with(ONE), with(ONE), Service.MEMBERS, null);
        expectRefusal(Refusal.SELF, "connected to itself");
    }

    @Test
    void aNodeOnACopiedDataDirectoryIsRefusedWhileTheOriginalNodeIsConnected() throws LinkException {
        NodeIdentity copy = new NodeIdentity(
                ONE.cluster(), new Incarnation(ONE.node(), 4), ONE.process() + 1, "copy", ONE.version());
        called.peers.enter(ONE);
        talk(with(copy), with(TWO), Service.CONSENSUS, TWO.node());
        expectRefusal(
                Refusal.CLONE,
                "'copy' is refused. If the node has just restarted, its old link times out in a few seconds. If the"
                        + " refusals continue, one of the two runs on a copy");

        called.peers.leave(ONE);
        LinkConversation next = new LinkConversation(2);
        next.called.peers = called.peers;
        next.begin(next.of(copy, SECRET), next.of(TWO, SECRET), Service.CONSENSUS, TWO.node())
                .run();
        assertThat(next.called.link).isNotNull();
    }

    @Test
    void nodesWithoutACommonProtocolVersionAreRefusedWithTheReason() {
        talk(with(ONE), with(TWO), Service.CONSENSUS, TWO.node());
        LinkConversation later = new LinkConversation(2);
        later.begin(later.of(ONE, SECRET), later.of(TWO, SECRET), Service.CONSENSUS, TWO.node());
        int oldest = Frames.LENGTH_BYTES + 1 + 4; // This field follows the length, type and magic number.
        later.caller.sent.setByte(oldest, 2).setByte(oldest + 1, 3);
        later.run();
        assertThat(later.caller.end().refusal()).isEqualTo(Refusal.INCOMPATIBLE_VERSION);
        assertThat(later.caller.end().reason()).contains("versions 2 to 3").contains("upgrade the older node");
    }

    /** Records all that one end has sent, and replays it to the other. */
    @Test
    void aReplayedHandshakeIsRefused() {
        byte[] overheard = overhear(with(ONE), with(TWO));
        assertThat(new String(overheard, StandardCharsets.ISO_8859_1)).doesNotContain(SECRET);

        LinkConversation replayed = new LinkConversation(3);
        replayed.called.machine = LinkMachine.called(replayed.of(TWO, SECRET), replayed.called, 0);
        replayed.called.receive(Unpooled.wrappedBuffer(overheard, 0, openingBytes(overheard)));
        replayed.called.deferred.remove().run();
        replayed.called.receive(
                Unpooled.wrappedBuffer(overheard, openingBytes(overheard), overheard.length - openingBytes(overheard)));
        assertThat(replayed.called.link).isNull();
        assertThat(replayed.called.end().refusal()).isEqualTo(Refusal.WRONG_SECRET);
    }

    private static int openingBytes(byte[] overheard) {
        return Frames.LENGTH_BYTES + Unpooled.wrappedBuffer(overheard).readInt();
    }

    /** Returns the bytes that the caller sends during a handshake. */
    private byte[] overhear(Credentials one, Credentials other) {
        conversation.begin(one, other, Service.CONSENSUS, TWO.node());
        ByteBuf all = Unpooled.buffer();
        while (called.link == null) {
            ByteBuf sent = caller.sent.copy();
            caller.sent.clear();
            all.writeBytes(sent, sent.readerIndex(), sent.readableBytes());
            called.receive(sent);
            while (!called.deferred.isEmpty()) {
                called.deferred.remove().run();
            }
            caller.receive(called.sent.copy());
            called.sent.clear();
        }
        return ByteBufUtil.getBytes(all);
    }

    /** A node without the secret returns the caller's own proof, which it has just received. */
    @Test
    void aReflectedProofIsRefused() {
        conversation.begin(with(ONE), with(TWO), Service.CONSENSUS, TWO.node());
        while (caller.sent.readableBytes() != Frames.LENGTH_BYTES + 1 + 32) {
            assertThat(conversation.step()).isTrue();
        }
        ByteBuf proof = caller.sent.copy();
        proof.setByte(Frames.LENGTH_BYTES, FrameType.WELCOME.code());
        caller.receive(proof);
        assertThat(caller.link).isNull();
        assertThat(caller.end().refusal()).isEqualTo(Refusal.WRONG_SECRET);
    }
}
