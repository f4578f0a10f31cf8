package io.jumpmq.cluster.link;

import io.jumpmq.broker.node.Lineage;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The state of a link's handshake: this node's identity, and a digest of all frames so far.
 *
 * <p>If the cluster has a secret, each end proves that it knows the secret by sending an HMAC of its role and the
 * earlier frames. Those frames contain both nonces, both nodes' identities, their cluster and the version, so a proof
 * cannot be replayed in another handshake, or reflected to its sender. They also contain the choice of encryption, so a
 * third party cannot switch it off. The connecting node proves first, so that a listening node gives strangers nothing
 * from which to guess the secret.
 */
final class Handshake {
    static final int MAX_FRAME_BYTES = 4 << 10;
    static final int NONCE_BYTES = 32;

    /** The versions before 1.1.0, which cannot share a cluster with this release. */
    private static final Pattern TOO_OLD = Pattern.compile("(0|1\\.0)\\..*");

    /** The role of the node that proves that it knows the secret: the connecting or the accepting node. */
    enum Part {
        CALLER,
        CALLED
    }

    private final Credentials credentials;
    private final LinkOutput out;
    private final NodeIdentity self;
    private final MessageDigest said;
    private Encryption encryption = Encryption.NONE;
    private byte[] digest = {};

    Handshake(Credentials credentials, LinkOutput out) {
        this.credentials = credentials;
        this.out = out;
        self = credentials.self().get();
        try {
            said = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime lacks SHA-256", e);
        }
    }

    LinkOutput out() {
        return out;
    }

    NodeIdentity self() {
        return self;
    }

    boolean isTls() {
        return credentials.isTls();
    }

    /** Starts mutual TLS if this node has a certificate, and otherwise anonymous TLS if both nodes have agreed on it. */
    void encrypt(boolean isAgreed) {
        if (isTls() || isAgreed) {
            encryption = isTls() ? Encryption.MUTUAL : Encryption.ANONYMOUS;
            out.secure(encryption);
        }
    }

    void writeNonce(ByteBuf frame) {
        byte[] nonce = new byte[NONCE_BYTES];
        credentials.random().nextBytes(nonce);
        frame.writeBytes(nonce);
    }

    void say(FrameType type, Consumer<ByteBuf> content) {
        note(type, Frames.write(out, type, content));
    }

    /** Records a received frame, which must have the expected type. */
    void hear(FrameType expected, FrameType type, ByteBuf content) throws LinkException {
        Fields.require(type == expected, "expected frame " + expected + ", got " + type);
        note(type, content);
    }

    private void note(FrameType type, ByteBuf content) {
        said.update((byte) type.code());
        said.update(ByteBufUtil.getBytes(content));
    }

    /** The bytes of which a proof is the HMAC: the digest of the frames so far, and the prover's role. */
    private byte[] saidTo(Part part) throws LinkException {
        if (digest.length == 0) {
            if (encryption == Encryption.ANONYMOUS) {
                said.update(out.acceptorsCertificate());
            }
            digest = said.digest(); // The digest is fixed at the first proof, and later frames are not added.
        }
        byte[] whose = part.name().getBytes(StandardCharsets.US_ASCII);
        return ByteBuffer.allocate(digest.length + whose.length)
                .put(digest)
                .put(whose)
                .array();
    }

    byte[] proof(Part part) throws LinkException {
        byte[] message = saidTo(part);
        ClusterSecret secret = credentials.secret();
        return secret == null ? new byte[0] : secret.proof(message);
    }

    void requireProof(Part part, byte[] proof, NodeIdentity peer) throws LinkException {
        byte[] message = saidTo(part);
        ClusterSecret secret = credentials.secret();
        if (secret != null && !secret.proves(proof, message)) {
            throw new LinkException(
                    Refusal.WRONG_SECRET,
                    "nodes " + self + " and " + peer
                            + " have different cluster secrets: configure the same secret on all nodes");
        }
    }

    /** Checks that the two nodes may talk to each other, assuming that their identities are true. */
    void requireRelated(NodeIdentity peer, Service service) throws LinkException {
        if (peer.node().equals(self.node())) {
            throw new LinkException(
                    Refusal.SELF,
                    peer.process() == self.process()
                            ? "node " + self + " connected to itself: use the address of another node"
                            : "nodes '" + self.name() + "' and '" + peer.name() + "' have the same identity, "
                                    + self.node()
                                    + ": one runs on a copy of the other's data directory. Stop the copy");
        }
        UUID own = self.cluster();
        UUID its = peer.cluster();
        if (own != null && its != null && Lineage.hasReplaced(own, its)) {
            throw new LinkException(
                    Refusal.REPLACED,
                    "node " + self + " belongs to a cluster that was recovered from the cluster of node " + peer
                            + ". Unless that was a rehearsal, stop '" + peer.name()
                            + "'; 'jumpmq store recover' on its data directory gives access to its messages");
        }
        boolean isJoining = own == null || its == null;
        if (isJoining ? service != Service.MEMBERS : !Objects.equals(its, own)) {
            throw new LinkException(
                    isJoining ? Refusal.NOT_SERVED : Refusal.OTHER_CLUSTER,
                    "node " + self + " belongs to " + clusterOf(self) + ", node " + peer + " to " + clusterOf(peer)
                            + (isJoining
                                    ? ""
                                    : ": two clusters never merge. Correct the address or DNS name, or move each node of one"
                                            + " cluster to the other with 'jumpmq cluster leave' and 'jumpmq cluster join'."
                                            + " If one cluster has replaced the other, 'jumpmq store recover' gives access to"
                                            + " the messages of a former node"));
        }
        if (TOO_OLD.matcher(peer.version()).matches()) {
            throw new LinkException(
                    Refusal.INCOMPATIBLE_VERSION,
                    "'" + peer.name() + "' runs JumpMQ " + peer.version()
                            + ", which cannot share a cluster with version "
                            + self.version() + " on '" + self.name()
                            + "': stop all nodes and routers and upgrade them together, or first upgrade each one to 1.1.0");
        }
    }

    private static String clusterOf(NodeIdentity node) {
        return node.cluster() == null ? "no cluster yet" : "cluster " + node.cluster();
    }

    /** Checks that the answering node is the one that was called. */
    static void requireSame(@Nullable NodeId called, NodeIdentity answering) throws LinkException {
        if (called != null && !called.equals(answering.node())) {
            throw new LinkException(
                    Refusal.OTHER_NODE,
                    "expected node " + called + " at this address, but found " + answering
                            + ": if its data directory was lost, remove the old node with 'jumpmq cluster forget'");
        }
    }
}
