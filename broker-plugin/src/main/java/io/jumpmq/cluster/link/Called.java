package io.jumpmq.cluster.link;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Handshake.Part;
import io.jumpmq.cluster.link.LinkMachine.Stage;
import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;
import java.util.UUID;

/** The stages of the handshake on the accepting side. */
final class Called {
    private Called() {}

    record AwaitingOpening(Handshake handshake) implements Stage {
        @Override
        public int maxFrameBytes() {
            return Handshake.MAX_FRAME_BYTES;
        }

        @Override
        public Stage on(FrameType type, ByteBuf content) throws LinkException {
            handshake.hear(FrameType.OPENING, type, content);
            Opening opening = Opening.read(content);
            if (opening.isTls() != handshake.isTls()) {
                throw new LinkException(
                        Refusal.TLS_MISMATCH,
                        (opening.isTls()
                                        ? "the connecting node uses inter-node TLS, but the accepting node does not"
                                        : "the accepting node uses inter-node TLS, but the connecting node does not")
                                + ": enable it on all nodes or on none");
            }
            handshake.out().moveTo(opening.service(), opening.loop());
            return new Moving(
                    handshake,
                    opening.service(),
                    opening.canEncrypt() && handshake.out().isExposed());
        }
    }

    /**
     * The stage in which the socket is moving to the loop that the opening frame has selected. The connecting node
     * sends nothing meanwhile, except a goodbye if this node stalls for too long.
     */
    record Moving(Handshake handshake, Service service, boolean encrypts) implements Stage {
        @Override
        public int maxFrameBytes() {
            return Handshake.MAX_FRAME_BYTES;
        }

        @Override
        public Stage on(FrameType type, ByteBuf content) throws LinkException {
            throw new LinkException(Refusal.BAD_FRAME, "unexpected frame " + type + " before the link was accepted");
        }

        Stage goOn() {
            handshake.say(
                    FrameType.ACCEPTED,
                    frame -> frame.writeByte(Opening.VERSION).writeBoolean(encrypts));
            handshake.encrypt(encrypts);
            return new AwaitingHello(handshake, service);
        }
    }

    private record AwaitingHello(Handshake handshake, Service service) implements Stage {
        @Override
        public int maxFrameBytes() {
            return Handshake.MAX_FRAME_BYTES;
        }

        @Override
        public Stage on(FrameType type, ByteBuf content) throws LinkException {
            handshake.hear(FrameType.HELLO, type, content);
            NodeIdentity peer = NodeIdentity.read(content);
            UUID called = Fields.readUuidOrNull(content);
            Fields.readBytes(content, Handshake.NONCE_BYTES);
            handshake.requireRelated(peer, service);
            Handshake.requireSame(called == null ? null : new NodeId(called), handshake.self());
            handshake.say(FrameType.CHALLENGE, frame -> {
                handshake.self().write(frame);
                handshake.writeNonce(frame);
            });
            return new AwaitingProof(handshake, peer);
        }
    }

    private record AwaitingProof(Handshake handshake, NodeIdentity peer) implements Stage {
        @Override
        public int maxFrameBytes() {
            return Handshake.MAX_FRAME_BYTES;
        }

        @Override
        public Stage on(FrameType type, ByteBuf content) throws LinkException {
            Fields.require(type == FrameType.PROOF, "expected frame PROOF, got " + type);
            handshake.requireProof(Part.CALLER, Fields.readBytes(content, content.readableBytes()), peer);
            handshake.out().admit(peer);
            byte[] proof = handshake.proof(Part.CALLED);
            Frames.write(handshake.out(), FrameType.WELCOME, frame -> frame.writeBytes(proof));
            return OpenLink.begin(handshake.out(), peer, false);
        }
    }
}
