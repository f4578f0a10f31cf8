package io.jumpmq.cluster;

import io.jumpmq.broker.Load;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.control.Heartbeat;
import io.jumpmq.cluster.link.Fragments;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneAcceptor;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.LoadCodec;
import io.jumpmq.cluster.link.Wire;
import io.microraft.model.message.RaftMessage;
import io.netty.buffer.ByteBuf;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The lanes that carry Raft messages, catalog requests, status reports and heartbeats to the other members. Each node
 * opens a lane to every member that it knows. To a member that it does not know yet, it replies over the lane that the
 * member has opened. A message is lost if there is no lane. It is also lost if the lane is full, unless it is a catalog
 * request or a heartbeat. That is safe, because each message is either repeated or serves only to end a wait that has a
 * timeout. It runs on the catalog's loop.
 */
final class Peers {
    /** The limit for a message: the largest entry with its headers. */
    private static final int MAX_BYTES = 64 << 20;

    private static final int ENGINE = 1;
    private static final int REQUESTS = 2;
    private static final int STATUS = 3;
    private static final int AWAIT = 4;
    private static final int FORGOTTEN = 5;
    private static final int HEARTBEAT = 6;
    private static final int ABANDON = 7;
    private static final int READ = 8;
    private static final int READ_INDEX = 9;

    /** Receives the messages of other nodes. */
    interface Listener {
        void engine(RaftMessage message);

        /** Another node's requests for the leader. */
        void requests(Incarnation origin, List<byte[]> requests);

        /** A node asks the leader for the read index: see {@link RedundantRequests}. */
        void reads(NodeId node, long round);

        void readIndex(long round, long index);

        void status(Incarnation node, Status status);

        /** A node asks for a report once this one has applied the log up to an index. */
        void awaits(NodeId node, long index);

        /**
         * A peer reports that, as of this log index, this node is not a member: it was removed, or not yet admitted.
         */
        void forgotten(long index);

        void heartbeat(Incarnation node, Heartbeat heartbeat);

        /**
         * An operator is forgetting this member. If this node was restored from a backup, it must stop waiting for the
         * member's report: see {@link RestoreGuard}.
         */
        void abandon(NodeId member);

        /** The status to send first on a new lane; null while this node has not started. */
        @Nullable Status greeting();

        /** A lane was opened or lost. */
        void reachabilityChanged();
    }

    /**
     * A node's status report.
     *
     * @param appliedIndex its applied log index
     * @param alarm its problem, for operators: it no longer follows the log, its disk is stalled or full, or it does
     *     not vote yet after a restore; empty if there is none
     * @param load its connections and resource alarms, which count cluster-wide
     * @param log the state of its Raft log; null if it does not take part in Raft
     */
    record Status(
            long appliedIndex,
            String alarm,
            Load load,
            @Nullable LogState log) {
        private ByteBuf encode() {
            ByteBuf out = Fragments.newMessage().writeByte(STATUS).writeLong(appliedIndex);
            Wire.writeString(out, alarm);
            LoadCodec.write(out, load);
            if (log != null) {
                log.write(out);
            }
            return out;
        }

        private static Status read(ByteBuf in) {
            return new Status(
                    in.readLong(), Wire.readString(in), LoadCodec.read(in), in.isReadable() ? LogState.read(in) : null);
        }
    }

    private final NodeId self;
    private final Links links;
    private final Loop loop;
    private final Listener listener;
    private final Map<NodeId, Outgoing> peers = new HashMap<>();
    private final Map<NodeId, Incoming> callers = new HashMap<>();
    private boolean isClosed;

    Peers(NodeId self, Links links, Loop loop, Listener listener) {
        this.self = self;
        this.links = links;
        this.loop = loop;
        this.listener = listener;
        links.serve(Links.Service.CONSENSUS, new LaneAcceptor(List.of(loop), (peer, on) -> new Incoming(peer.node())));
    }

    /** Sets the other members, and keeps a lane to each. */
    void follow(Collection<NodeId> others) {
        for (NodeId gone : List.copyOf(peers.keySet())) {
            if (!others.contains(gone)) {
                Outgoing lane = peers.remove(gone);
                if (lane != null) {
                    lane.close("the node is no longer a cluster member");
                }
            }
        }
        others.forEach(this::follow);
    }

    /** Adds another member. */
    void follow(NodeId other) {
        peers.computeIfAbsent(other, Outgoing::new);
    }

    private @Nullable Lane lane(NodeId to) {
        Outgoing own = peers.get(to);
        Incoming its = callers.get(to);
        return own != null && own.open != null ? own.open : its == null ? null : its.open;
    }

    void close() {
        isClosed = true;
        follow(List.of());
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Whether a node is this one, or this node has an open lane to it. */
    boolean isConnected(NodeId node) {
        return node.equals(self) || lane(node) != null;
    }

    void send(NodeId to, RaftMessage message) {
        ByteBuf out = Fragments.newMessage().writeByte(ENGINE);
        MessageCodec.encode(out, message);
        send(to, out);
    }

    /** Whether there is a lane to a node, and it is below its limit of unsent bytes. */
    boolean isWritable(NodeId node) {
        Lane lane = lane(node);
        return lane != null && lane.isWritable();
    }

    /**
     * Sends catalog requests to the leader. They are not dropped if the lane is full, because a large request would be
     * repeated only after minutes. So check {@link #isWritable} first.
     */
    void send(NodeId to, List<byte[]> requests) {
        Lane lane = lane(to);
        if (lane != null) {
            ByteBuf out = Fragments.newMessage().writeByte(REQUESTS);
            Wire.writeList(out, requests, Wire::writeBytes);
            Fragments.send(lane, out);
        }
    }

    void send(NodeId to, Status status) {
        send(to, status.encode());
    }

    /**
     * Tells a node to stop waiting for a member's report (see {@link RestoreGuard}). Send this only to a node that has
     * reported that it was restored from a backup.
     */
    void tellAbandoned(NodeId node, NodeId member) {
        send(node, Wire.writeUuid(Fragments.newMessage().writeByte(ABANDON), member.value()));
    }

    void askForReadIndex(NodeId leader, long round) {
        send(leader, Fragments.newMessage().writeByte(READ).writeLong(round));
    }

    void tellReadIndex(NodeId node, long round, long index) {
        send(node, Fragments.newMessage().writeByte(READ_INDEX).writeLong(round).writeLong(index));
    }

    void await(NodeId node, long index) {
        send(node, Fragments.newMessage().writeByte(AWAIT).writeLong(index));
    }

    void tellForgotten(NodeId node, long index) {
        send(node, Fragments.newMessage().writeByte(FORGOTTEN).writeLong(index));
    }

    /** Sends a heartbeat, even if the lane is full. */
    void send(NodeId to, Heartbeat heartbeat) {
        Lane lane = lane(to);
        if (lane != null) {
            ByteBuf out = Fragments.newMessage().writeByte(HEARTBEAT);
            heartbeat.write(out);
            Fragments.send(lane, out);
        }
    }

    private void send(NodeId to, ByteBuf message) {
        Lane lane = lane(to);
        if (lane != null && lane.isWritable()) {
            Fragments.send(lane, message);
        }
    }

    private void read(Incarnation from, ByteBuf in) {
        switch (in.readByte()) {
            case ENGINE -> listener.engine(MessageCodec.decode(in, new Voter(from.node())));
            case REQUESTS -> listener.requests(from, Wire.readList(in, Wire::readBytes));
            case READ -> listener.reads(from.node(), in.readLong());
            case READ_INDEX -> listener.readIndex(in.readLong(), in.readLong());
            case STATUS -> listener.status(from, Status.read(in));
            case AWAIT -> listener.awaits(from.node(), in.readLong());
            case FORGOTTEN -> listener.forgotten(in.readLong());
            case HEARTBEAT -> listener.heartbeat(from, Heartbeat.read(in));
            case ABANDON -> listener.abandon(NodeId.of(in.readLong(), in.readLong()));
            default -> throw new IllegalArgumentException("unknown message type");
        }
    }

    /** This node's end of a lane, whichever node has opened it. */
    private class End implements LaneHandler {
        private final Fragments fragments = new Fragments(MAX_BYTES);

        @Nullable Lane open;

        @Override
        public void opened(Lane lane) {
            open = lane;
            Status greeting = listener.greeting();
            if (greeting != null) {
                Fragments.send(lane, greeting.encode());
            }
            loop.atTurnEnd(listener::reachabilityChanged);
        }

        @Override
        public void received(ByteBuf message) {
            ByteBuf whole = fragments.receive(message);
            if (whole != null && open != null) {
                read(open.peer(), whole);
            }
        }

        @Override
        public void closed(String reason) {
            open = null;
            loop.atTurnEnd(listener::reachabilityChanged);
        }
    }

    /** A lane that this node opens, and reopens whenever it is lost. */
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
                lane.close("the lane is no longer needed");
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

    /** A lane that another node has opened. This node may not know that node's address. */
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
