package io.jumpmq.cluster.link;

import io.jumpmq.broker.node.Incarnation;
import io.netty.buffer.ByteBuf;
import java.util.BitSet;

/** One end of a lane on an open link. */
final class LinkLane implements Lane {
    /** The largest frame: type, lane number, extension number and content. */
    static final int MAX_FRAME_BYTES = 1 + 4 + 2 + MAX_MESSAGE_BYTES;

    /** A message up to this size is copied into the output buffer, which is cheaper than a separate write. */
    private static final int MAX_COPIED_BYTES = 4 << 10;

    private final OpenLink link;
    private final LinkOutput out;
    private final int number;
    private final LaneHandler handler;
    private final BitSet unknownToPeer = new BitSet();
    private long openedMillis;
    private boolean isOpen;
    private boolean isOver;

    LinkLane(OpenLink link, int number, LaneHandler handler) {
        this.link = link;
        this.out = link.out();
        this.number = number;
        this.handler = handler;
    }

    int number() {
        return number;
    }

    void opened() {
        isOpen = true;
        openedMillis = out.nowMillis();
        guarded(() -> handler.opened(this));
    }

    void on(FrameType type, ByteBuf content) throws LinkException {
        if (type == FrameType.CLOSE_LANE) {
            over(Fields.readText(content));
            return;
        }
        Fields.require(isOpen != (type == FrameType.LANE_OPENED), "unexpected frame " + type);
        switch (type) {
            case LANE_OPENED -> opened();
            case MESSAGE -> guarded(() -> handler.received(content));
            case EXTENSION -> {
                int extension = readExtension(content);
                guarded(() -> extended(extension, content));
            }
            case UNKNOWN_EXTENSION -> unknownToPeer.set(readExtension(content));
            default -> throw new IllegalStateException(type + " is not a lane frame");
        }
    }

    private static int readExtension(ByteBuf content) throws LinkException {
        Fields.require(content.readableBytes() >= 2, "truncated extension frame");
        return content.readUnsignedShort();
    }

    private void extended(int extension, ByteBuf content) {
        if (!handler.extended(extension, content)) {
            out.ignored();
            Frames.write(
                    out,
                    FrameType.UNKNOWN_EXTENSION,
                    frame -> frame.writeInt(number).writeShort(extension));
        }
    }

    void onWritable() {
        if (isOpen && !isOver) {
            guarded(handler::writable);
        }
    }

    /** Calls the handler, and closes the lane if it throws. */
    private void guarded(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException e) {
            out.laneFailed(link.peer(), e);
            close("cannot process a message from the peer: " + e, false);
        }
    }

    /** Ends the lane and tells its handler, because the peer has closed it or the connection is lost. */
    void over(String reason) {
        if (!isOver) {
            isOver = true;
            boolean hasLasted = isOpen && out.nowMillis() - openedMillis >= Backoff.SUCCESS_MILLIS;
            link.forget(this, hasLasted);
            guarded(() -> handler.closed(reason));
        }
    }

    @Override
    public Incarnation peer() {
        return link.peer().incarnation();
    }

    @Override
    public void send(ByteBuf message) {
        send(FrameType.MESSAGE, -1, message);
    }

    @Override
    public void extend(int extension, ByteBuf content) {
        if (unknownToPeer.get(extension)) {
            content.release();
        } else {
            send(FrameType.EXTENSION, extension, content);
        }
    }

    private void send(FrameType type, int extension, ByteBuf content) {
        int size = content.readableBytes();
        if (size > MAX_MESSAGE_BYTES) {
            content.release();
            throw new IllegalArgumentException(
                    "message of " + size + " bytes exceeds the limit of " + MAX_MESSAGE_BYTES);
        }
        if (isOver || !link.hasRoom()) {
            content.release();
            return;
        }
        boolean isCopied = size <= MAX_COPIED_BYTES;
        int headerBytes = extension < 0 ? 5 : 7;
        ByteBuf frame = out.reserve(Frames.LENGTH_BYTES + headerBytes + (isCopied ? size : 0));
        frame.writeInt(headerBytes + size).writeByte(type.code()).writeInt(number);
        if (extension >= 0) {
            frame.writeShort(extension);
        }
        if (isCopied) {
            frame.writeBytes(content);
            content.release();
        } else {
            out.write(content);
        }
    }

    @Override
    public boolean isWritable() {
        return out.isWritable();
    }

    @Override
    public long unsentBytes() {
        return out.unsentBytes();
    }

    @Override
    public void close(String reason) {
        close(reason, true);
    }

    private void close(String reason, boolean isWanted) {
        if (!isOver) {
            isOver = true;
            link.forget(this, isWanted);
            Frames.write(out, FrameType.CLOSE_LANE, frame -> {
                frame.writeInt(number);
                Fields.writeText(frame, reason);
            });
            out.defer(() -> guarded(() -> handler.closed(reason)));
        }
    }
}
