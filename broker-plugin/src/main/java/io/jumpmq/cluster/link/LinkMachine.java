package io.jumpmq.cluster.link;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one end of a connection between nodes. It receives bytes and ticks, and calls {@link
 * LinkOutput}. An invalid frame or identity closes the connection, with a reason that the peer receives. It belongs to
 * one loop.
 */
final class LinkMachine {
    /** The interval of {@link #onTick}. */
    static final int TICK_MILLIS = 2_000;

    private static final int MAX_HANDSHAKE_MILLIS = 10_000;

    /** What the connection expects next. */
    interface Stage {
        /** The size limit of a frame, without its length field. */
        int maxFrameBytes();

        Stage on(FrameType type, ByteBuf content) throws LinkException;
    }

    private final LinkOutput out;
    private Stage stage;
    private final long begunMillis;
    private long heardMillis;
    private long tickedMillis;
    private boolean isOver;

    private LinkMachine(LinkOutput out, long nowMillis, Stage first) {
        this.out = out;
        this.stage = first;
        begunMillis = nowMillis;
        heardMillis = nowMillis;
        tickedMillis = nowMillis;
    }

    /** Creates the connecting end, which sends first. */
    static LinkMachine calling(
            Credentials credentials,
            LinkOutput out,
            long nowMillis,
            Service service,
            int loop,
            @Nullable NodeId called) {
        return new LinkMachine(out, nowMillis, Caller.begin(new Handshake(credentials, out), service, loop, called));
    }

    /** Creates the accepting end. */
    static LinkMachine called(Credentials credentials, LinkOutput out, long nowMillis) {
        return new LinkMachine(out, nowMillis, new Called.AwaitingOpening(new Handshake(credentials, out)));
    }

    /** Processes all complete frames in the input. */
    void onBytes(ByteBuf in, long nowMillis) {
        heardMillis = nowMillis;
        try {
            while (!isOver && in.readableBytes() >= Frames.LENGTH_BYTES) {
                int length = in.getInt(in.readerIndex());
                if (length < 1 || length > stage.maxFrameBytes()) {
                    throw new LinkException(
                            Refusal.BAD_FRAME,
                            "the peer does not speak JumpMQ's cluster protocol: check the address and cluster.port");
                }
                if (in.readableBytes() < Frames.LENGTH_BYTES + length) {
                    return;
                }
                int code = in.skipBytes(Frames.LENGTH_BYTES).readUnsignedByte();
                onFrame(code, in.readSlice(length - 1));
            }
        } catch (LinkException e) {
            end(e);
        }
    }

    private void onFrame(int code, ByteBuf content) throws LinkException {
        FrameType type = FrameType.of(code);
        if (type == FrameType.GOODBYE) {
            Refusal refusal = Refusal.of(content.isReadable() ? content.readUnsignedByte() : 0);
            over(new LinkException(refusal, Fields.readText(content)), true);
        } else if (type != null) {
            stage = stage.on(type, content);
        } else if (code >= FrameType.MIN_OPTIONAL) {
            out.ignored();
        } else {
            throw new LinkException(Refusal.BAD_FRAME, "unknown frame type " + code);
        }
    }

    /** Continues the handshake once the socket is on the loop that {@link LinkOutput#moveTo} has selected. */
    void moved() {
        if (!isOver && stage instanceof Called.Moving moving) {
            stage = moving.goOn();
        }
    }

    /** Sends a heartbeat and checks the timeouts. It is called about every {@value #TICK_MILLIS} ms. */
    void onTick(long nowMillis) {
        // A pause of this process must not count as the peer's silence.
        heardMillis += Math.max(0, nowMillis - tickedMillis - TICK_MILLIS);
        tickedMillis = nowMillis;
        try {
            if (nowMillis - heardMillis >= Links.SILENCE_MILLIS) {
                throw new LinkException(
                        Refusal.SILENCE, "missed heartbeats: no data received for " + Links.SILENCE_MILLIS + " ms");
            } else if (stage instanceof OpenLink open) {
                open.onTick();
            } else if (nowMillis - begunMillis >= MAX_HANDSHAKE_MILLIS) {
                throw new LinkException(Refusal.SILENCE, "handshake timed out after " + MAX_HANDSHAKE_MILLIS + " ms");
            }
        } catch (LinkException e) {
            end(e);
        }
    }

    /** Writes a heartbeat between two ticks, and returns whether the link is open. */
    boolean sendHeartbeat() {
        if (!isOver && stage instanceof OpenLink open) {
            open.sendHeartbeat();
            return true;
        }
        return false;
    }

    /** Tells the lanes that the socket is writable again. */
    void onWritable() {
        if (stage instanceof OpenLink open) {
            open.onWritable();
        }
    }

    /** The socket has closed, so nothing more can be sent. */
    void onClosed(LinkException reason) {
        if (!isOver) {
            over(reason, false);
        }
    }

    /** Ends the connection and tells the peer why. */
    void end(LinkException reason) {
        if (!isOver) {
            Frames.write(out, FrameType.GOODBYE, frame -> {
                frame.writeByte(reason.refusal().code());
                Fields.writeText(frame, reason.reason());
            });
            over(reason, false);
        }
    }

    private void over(LinkException reason, boolean isPeers) {
        isOver = true;
        if (stage instanceof OpenLink open) {
            open.onClosed(reason.reason());
        }
        out.close(reason, isPeers);
    }
}
