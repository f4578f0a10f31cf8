package io.jumpmq.cluster.link;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Handshake.Part;
import io.jumpmq.cluster.link.LinkMachine.Stage;
import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** The stages of the handshake on the connecting side. */
final class Caller {
    private Caller() {}

    /**
     * Sends the opening frame.
     *
     * @param called the expected node; null to accept any
     */
    static Stage begin(Handshake handshake, Service service, int loop, @Nullable NodeId called) {
        Opening opening = new Opening(Opening.VERSION, Opening.VERSION, service, loop, handshake.isTls(), true);
        handshake.say(FrameType.OPENING, opening::write);
        return new AwaitingAcceptance(handshake, service, called);
    }

    private record AwaitingAcceptance(
            Handshake handshake, Service service, @Nullable NodeId called) implements Stage {
        @Override
        public int maxFrameBytes() {
            return Handshake.MAX_FRAME_BYTES;
        }

        @Override
        public Stage on(FrameType type, ByteBuf content) throws LinkException {
            handshake.hear(FrameType.ACCEPTED, type, content);
            Fields.require(
                    content.isReadable() && content.readUnsignedByte() == Opening.VERSION,
                    "the peer chose an unsupported protocol version");
            handshake.encrypt(content.isReadable() && content.readBoolean());
            handshake.say(FrameType.HELLO, frame -> {
                handshake.self().write(frame);
                Fields.writeUuid(frame, called == null ? null : called.value());
                handshake.writeNonce(frame);
            });
            return new AwaitingChallenge(handshake, service, called);
        }
    }

    private record AwaitingChallenge(
            Handshake handshake, Service service, @Nullable NodeId called) implements Stage {
        @Override
        public int maxFrameBytes() {
            return Handshake.MAX_FRAME_BYTES;
        }

        @Override
        public Stage on(FrameType type, ByteBuf content) throws LinkException {
            handshake.hear(FrameType.CHALLENGE, type, content);
            NodeIdentity peer = NodeIdentity.read(content);
            Fields.readBytes(content, Handshake.NONCE_BYTES);
            handshake.requireRelated(peer, service);
            Handshake.requireSame(called, peer);
            byte[] proof = handshake.proof(Part.CALLER);
            Frames.write(handshake.out(), FrameType.PROOF, frame -> frame.writeBytes(proof));
            return new AwaitingWelcome(handshake, peer);
        }
    }

    private record AwaitingWelcome(Handshake handshake, NodeIdentity peer) implements Stage {
        @Override
        public int maxFrameBytes() {
            return Handshake.MAX_FRAME_BYTES;
        }

        @Override
        public Stage on(FrameType type, ByteBuf content) throws LinkException {
            Fields.require(type == FrameType.WELCOME, "expected frame WELCOME, got " + type);
            handshake.requireProof(Part.CALLED, Fields.readBytes(content, content.readableBytes()), peer);
            handshake.out().admit(peer);
            return OpenLink.begin(handshake.out(), peer, true);
        }
    }
}
