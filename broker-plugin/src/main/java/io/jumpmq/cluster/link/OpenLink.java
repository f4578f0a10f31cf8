package io.jumpmq.cluster.link;

import io.jumpmq.cluster.link.LinkMachine.Stage;
import io.netty.buffer.ByteBuf;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** An authenticated connection and its lanes. Only the connecting side opens lanes. */
final class OpenLink implements Stage {
    private static final int MAX_LANES = 10_000;

    /**
     * The connecting side closes a connection that has had no lane for this many {@linkplain LinkMachine#onTick ticks}.
     */
    private static final int MAX_IDLE_TICKS = 30;

    private final LinkOutput out;
    private final NodeIdentity peer;
    private final boolean hasCalled;
    private final IntObjectMap<LinkLane> lanes = new IntObjectHashMap<>();
    private int lastLane;
    private int idleTicks;
    private boolean isOverfull;

    private OpenLink(LinkOutput out, NodeIdentity peer, boolean hasCalled) {
        this.out = out;
        this.peer = peer;
        this.hasCalled = hasCalled;
    }

    static OpenLink begin(LinkOutput out, NodeIdentity peer, boolean hasCalled) {
        OpenLink link = new OpenLink(out, peer, hasCalled);
        out.opened(peer, link);
        return link;
    }

    LinkOutput out() {
        return out;
    }

    NodeIdentity peer() {
        return peer;
    }

    /** Asks the peer for a lane. */
    void open(LaneHandler handler) {
        LinkLane lane = new LinkLane(this, ++lastLane, handler);
        lanes.put(lane.number(), lane);
        tell(FrameType.OPEN_LANE, lane.number());
    }

    @Override
    public int maxFrameBytes() {
        return LinkLane.MAX_FRAME_BYTES;
    }

    @Override
    public Stage on(FrameType type, ByteBuf content) throws LinkException {
        if (type == FrameType.HEARTBEAT) {
            return this;
        }
        Fields.require(type.isOfLane(), "unexpected frame " + type + " after the handshake");
        Fields.require(content.readableBytes() >= 4, "frame " + type + " has no lane number");
        int number = content.readInt();
        if (type == FrameType.OPEN_LANE) {
            accept(number);
            return this;
        }
        LinkLane lane = lanes.get(number);
        if (lane != null) {
            lane.on(type, content);
        } else {
            // A frame may still have been in flight to a lane that this end has closed.
            Fields.require(number >= 1 && number <= lastLane, "frame " + type + " for an unknown lane");
        }
        return this;
    }

    private void accept(int number) throws LinkException {
        Fields.require(!hasCalled && number == lastLane + 1, "lane opened out of sequence");
        lastLane = number;
        if (lanes.size() >= MAX_LANES) {
            throw new LinkException(Refusal.TOO_MANY, "more than " + MAX_LANES + " lanes");
        }
        LinkLane lane = new LinkLane(this, number, out.accept(peer));
        lanes.put(number, lane);
        tell(FrameType.LANE_OPENED, number);
        lane.opened();
    }

    private void tell(FrameType type, int lane) {
        Frames.write(out, type, frame -> frame.writeInt(lane));
    }

    /**
     * Whether a message may still be sent. Once the unsent bytes exceed {@link Lane#MAX_UNSENT_BYTES} it stays false,
     * and the next tick closes the connection.
     */
    boolean hasRoom() {
        isOverfull |= out.unsentBytes() > Lane.MAX_UNSENT_BYTES;
        return !isOverfull;
    }

    /** Removes a closed lane, and reports whether it counts as a success for the reconnect backoff. */
    void forget(LinkLane lane, boolean hasSucceeded) {
        lanes.remove(lane.number());
        if (hasCalled) {
            out.laneOver(hasSucceeded);
        }
    }

    void onTick() throws LinkException {
        if (isOverfull) {
            throw new LinkException(
                    Refusal.UNSENT,
                    "the peer is reading too slowly: more than " + Lane.MAX_UNSENT_BYTES + " bytes are unsent");
        }
        idleTicks = lanes.isEmpty() ? idleTicks + 1 : 0;
        if (hasCalled && idleTicks > MAX_IDLE_TICKS) {
            throw new LinkException(Refusal.GOODBYE, "the connection is idle");
        }
        sendHeartbeat();
    }

    void sendHeartbeat() {
        Frames.write(out, FrameType.HEARTBEAT, frame -> {});
    }

    void onWritable() {
        inOrder().forEach(LinkLane::onWritable);
    }

    void onClosed(String reason) {
        inOrder().forEach(lane -> lane.over(reason));
    }

    private List<LinkLane> inOrder() {
        List<LinkLane> all = new ArrayList<>(lanes.values());
        all.sort(Comparator.comparingInt(LinkLane::number));
        return all;
    }
}
