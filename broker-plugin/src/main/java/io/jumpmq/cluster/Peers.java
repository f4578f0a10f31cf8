package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.Load;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneAcceptor;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.Links;
import io.microraft.model.message.RaftMessage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The lanes to the other members on which they agree: each node opens one to each other that it knows of, and speaks to
 * those that it does not know yet on theirs. What is sent while there is none is lost, and so is what a slow one has no room for: everything
 * here is said again. On the catalog's loop.
 */
final class Peers {
    /** Of the largest entry with what goes with it. */
    private static final int MAX_BYTES = 64 << 20;

    private static final int ENGINE = 1;
    private static final int REQUESTS = 2;
    private static final int POSITION = 3;
    private static final int AWAIT = 4;
    private static final int FORGOTTEN = 5;

    /** What others say. */
    interface Listener {
        void engine(RaftMessage message);

        /** Requests of another node, for whoever leads. */
        void requests(Incarnation origin, List<byte[]> requests);

        void position(Incarnation node, Position position);

        /** A node wants to be told when this one has applied the log up to there. */
        void awaits(NodeId node, long index);

        /** As of this entry of the log, this node is no member of the cluster: or not yet. */
        void forgotten(long index);

        /** A lane was opened or lost. */
        void reachabilityChanged();
    }

    /**
     * How a node stands.
     *
     * @param appliedIndex of the log
     * @param alarm why it does not follow the log any more; empty: it does
     * @param load what it has that counts everywhere
     */
    record Position(long appliedIndex, String alarm, Load load) {}

    private final Links links;
    private final Loop loop;
    private final Listener listener;
    private final Map<NodeId, Outgoing> peers = new HashMap<>();
    private final Map<NodeId, Incoming> callers = new HashMap<>();

    Peers(Links links, Loop loop, Listener listener) {
        this.links = links;
        this.loop = loop;
        this.listener = listener;
        links.serve(Links.Service.CONSENSUS, new LaneAcceptor() {
            @Override
            public Loop loop(int index) {
                return loop;
            }

            @Override
            public LaneHandler accept(Incarnation peer, Loop on) {
                return new Incoming(peer.node());
            }
        });
    }

    /** From now on, these are the others. */
    void follow(Collection<NodeId> others) {
        for (NodeId gone : List.copyOf(peers.keySet())) {
            if (!others.contains(gone)) {
                Outgoing lane = peers.remove(gone);
                if (lane != null) {
                    lane.close("the node belongs to the cluster no more");
                }
            }
        }
        others.forEach(this::follow);
    }

    /** From now on, this is one of the others. */
    void follow(NodeId other) {
        peers.computeIfAbsent(other, Outgoing::new);
    }

    private @Nullable Lane lane(NodeId to) {
        Outgoing own = peers.get(to);
        Incoming its = callers.get(to);
        return own != null && own.open != null ? own.open : its == null ? null : its.open;
    }

    void close() {
        follow(List.of());
    }

    /** Whether a node can be reached, as far as anybody knows. */
    boolean isReachable(NodeId node) {
        return lane(node) != null;
    }

    void send(NodeId to, RaftMessage message) {
        ByteBuf out = Unpooled.buffer().writeByte(ENGINE);
        MessageCodec.encode(out, message);
        send(to, out);
    }

    /** Whether they are on their way. */
    boolean send(NodeId to, List<byte[]> requests) {
        ByteBuf out = Unpooled.buffer().writeByte(REQUESTS).writeInt(requests.size());
        requests.forEach(request -> out.writeInt(request.length).writeBytes(request));
        return send(to, out);
    }

    void send(NodeId to, Position position) {
        ByteBuf out = Unpooled.buffer().writeByte(POSITION).writeLong(position.appliedIndex);
        EngineCodec.write(out, position.alarm.getBytes(UTF_8));
        LoadCodec.write(out, position.load);
        send(to, out);
    }

    void await(NodeId node, long index) {
        send(node, Unpooled.buffer().writeByte(AWAIT).writeLong(index));
    }

    void tellForgotten(NodeId node, long index) {
        send(node, Unpooled.buffer().writeByte(FORGOTTEN).writeLong(index));
    }

    private boolean send(NodeId to, ByteBuf message) {
        Lane lane = lane(to);
        if (lane == null || !lane.isWritable()) {
            return false;
        }
        Pieces.send(lane, ByteBufUtil.getBytes(message));
        return true;
    }

    private void read(Incarnation from, ByteBuf in) {
        switch (in.readByte()) {
            case ENGINE -> listener.engine(MessageCodec.decode(in, new Voter(from.node())));
            case REQUESTS -> {
                List<byte[]> requests = new ArrayList<>();
                for (int left = EngineCodec.readCount(in); left > 0; left--) {
                    requests.add(EngineCodec.readBytes(in));
                }
                listener.requests(from, requests);
            }
            case POSITION ->
                listener.position(
                        from,
                        new Position(in.readLong(), new String(EngineCodec.readBytes(in), UTF_8), LoadCodec.read(in)));
            case AWAIT -> listener.awaits(from.node(), in.readLong());
            case FORGOTTEN -> listener.forgotten(in.readLong());
            default -> throw new IllegalArgumentException("a message of an unknown kind");
        }
    }

    /** One end of a lane, whoever has opened it. */
    private class End implements LaneHandler {
        private final Pieces pieces = new Pieces(MAX_BYTES);

        @Nullable Lane open;

        @Override
        public void opened(Lane lane) {
            open = lane;
            loop.atTurnEnd(listener::reachabilityChanged);
        }

        @Override
        public void received(ByteBuf message) {
            byte[] whole = pieces.add(message);
            if (whole != null && open != null) {
                read(open.peer(), Unpooled.wrappedBuffer(whole));
            }
        }

        @Override
        public void closed(String reason) {
            open = null;
            loop.atTurnEnd(listener::reachabilityChanged);
        }
    }

    /** Opened here, and again whenever it is lost. */
    private final class Outgoing extends End {
        private final NodeId peer;
        private boolean closed;

        Outgoing(NodeId peer) {
            this.peer = peer;
            links.open(peer, Links.Service.CONSENSUS, 0, loop, this);
        }

        @Override
        public void opened(Lane lane) {
            super.opened(lane);
            if (closed) {
                lane.close("not wanted any more");
            }
        }

        @Override
        public void closed(String reason) {
            super.closed(reason);
            if (!closed) {
                peers.remove(peer, this);
                follow(peer);
            }
        }

        void close(String reason) {
            closed = true;
            if (open != null) {
                open.close(reason);
            }
        }
    }

    /** Opened by somebody of whom this node may not know where he is. */
    private final class Incoming extends End {
        private final NodeId peer;

        Incoming(NodeId peer) {
            this.peer = peer;
        }

        @Override
        public void opened(Lane lane) {
            super.opened(lane);
            callers.put(peer, this);
        }

        @Override
        public void closed(String reason) {
            super.closed(reason);
            callers.remove(peer, this);
        }
    }
}
