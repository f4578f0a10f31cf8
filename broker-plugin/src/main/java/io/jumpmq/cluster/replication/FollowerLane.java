package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.cluster.link.BatchReader;
import io.jumpmq.cluster.link.BatchWriter;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.MessageReader;
import io.jumpmq.cluster.link.MessageWriter;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The follower's end of a {@link LeaderLane}: writes the leader's records to the replicas' logs, and reports what is
 * flushed. Rule numbers refer to {@code docs/decisions/0012-replication.md}.
 */
final class FollowerLane implements LaneHandler {

    /**
     * A leader's replication session for one queue. It is accepted once this node's catalog has the same leader and
     * epoch.
     */
    final class Session {
        private final int id;
        private final long queue;
        private final long epoch;
        private final Replica replica;

        /** The replica that has accepted this session; null while the session waits. */
        private @Nullable LocalReplica acceptedBy;

        Session(int id, ByteBuf in) {
            this.id = id;
            this.queue = in.readLong();
            this.epoch = in.readLong();
            this.replica = new Replica(shared.node.incarnation().node(), in.readLong(), in.readInt());
        }

        long epoch() {
            return epoch;
        }

        /**
         * Whether this session comes from the replica set's current leader and leader epoch, and is meant for the
         * replica's current generation, a counter that rises whenever the replica may have lost data. A replica accepts
         * records from no other session (rules 6 and 8).
         */
        boolean matches(ReplicaSet set) {
            return set.epoch() == epoch
                    && set.leader().equals(leader)
                    && set.replicas().contains(replica);
        }

        /**
         * Tells the leader which version of the queue's replica set this node's catalog has flushed. After a replica
         * was removed from those in sync, the leader confirms nothing without it until enough followers have reported
         * that version (rule 4).
         */
        void report(ReplicaSet flushed) {
            if (sessions.containsKey(id)) {
                Protocol.begin(out, Protocol.Response.ADOPTED, id).writeLong(flushed.version());
                out.end();
            }
        }

        /**
         * Ends the session and tells the leader. The leader thus learns of the end before any later flush report, and
         * does not take that report to cover the session's further records, which are ignored.
         */
        void end() {
            if (sessions.remove(id) != null) {
                Protocol.begin(out, Protocol.Response.ENDED, id);
                out.end();
            }
        }
    }

    private final ReplicaLoop shared;
    private final Incarnation leader;
    private final BatchWriter out;
    private final BatchReader batches;
    private final MessageReader reader;
    private final MessageWriter writer = new MessageWriter();
    private final Map<Integer, Session> sessions = new HashMap<>();

    /** The sessions that are not accepted yet, by queue id. */
    private final Map<Long, Session> waiting = new HashMap<>();

    private boolean isFull;
    private boolean isFlushDue;
    private long marked;

    FollowerLane(ReplicaLoop shared, Incarnation leader) {
        this.shared = shared;
        this.leader = leader;
        this.out = new BatchWriter(shared.loop, true, writer::endRound);
        this.batches = new BatchReader(shared.node.incarnation(), true);
        this.reader = new MessageReader(shared.formats);
    }

    @Override
    public void opened(Lane lane) {
        shared.incoming.add(this);
        out.open(lane);
        Protocol.begin(out, Protocol.Response.HELLO, 0)
                .writeInt(shared.node.loops().size());
        out.end();
        reportIfFull();
    }

    @Override
    public void writable() {
        out.goOn();
    }

    @Override
    public void closed(String reason) {

        shared.incoming.remove(this);
        sessions.clear();
        waiting.clear();
        out.close();
    }

    @Override
    public void received(ByteBuf fragment) {
        ByteBuf in = batches.receive(fragment);
        while (in.isReadable()) {
            Protocol.Request type = Protocol.readRequest(in);
            int id = in.readInt();
            switch (type) {
                case BEGIN -> begin(new Session(id, in));
                case END -> end(id);
                case MARK -> mark(in.readLong());
                default -> write(type, id, in);
            }
        }
    }

    @Override
    public boolean extended(int extension, ByteBuf content) {
        return extension == Protocol.READS_CHECKSUMS;
    }

    private void begin(Session session) {
        sessions.put(session.id, session);
        waiting.put(session.queue, session);
        LocalReplica replica = shared.replicas.get(session.queue);
        if (replica != null) {
            offer(replica);
        }
    }

    private void end(int id) {
        Session session = sessions.remove(id);
        if (session != null) {
            waiting.remove(session.queue, session);
        }
    }

    /** Accepts the session that waits for this replica, if the replica may follow it. */
    void offer(LocalReplica replica) {
        Session session = waiting.get(replica.queue().id());
        if (session == null || !replica.follow(session)) {
            return;
        }
        waiting.remove(session.queue);
        session.acceptedBy = replica;
        replica.log().inventory(inventory -> {
            if (sessions.containsKey(session.id)) {
                Protocol.write(Protocol.begin(out, Protocol.Response.INVENTORY_WITH_CHECKSUMS, session.id), inventory);
                out.end();
            }
        });
    }

    /** Reads a record, and applies it if its session is still open. */
    private void write(Protocol.Request type, int id, ByteBuf in) {
        Session session = sessions.get(id);
        ReplicaLog log = session == null || session.acceptedBy == null ? null : session.acceptedBy.logFor(session);
        if (type == Protocol.Request.PUT || type == Protocol.Request.REPLACE) {
            Stored message = Protocol.readStored(in, reader);
            if (log != null && type == Protocol.Request.PUT) {
                log.put(message);
            } else if (log != null) {
                log.replace(message);
            }
            return;
        }
        if (type == Protocol.Request.TABLE) {
            byte[] table = Wire.readBytes(in);
            if (log != null) {
                log.saveTable(table);
            }
            return;
        }
        long position = in.readLong();
        long value = type == Protocol.Request.DELETE || type == Protocol.Request.FETCH ? 0 : in.readLong();
        if (log == null) {
            return;
        }
        switch (type) {
            case PROGRESS -> log.saveProgress(position, value);
            case DELETE -> log.delete(position);
            case DELETE_RANGE -> log.deleteAll(position, value);
            case STATE -> log.setState(position, Inventory.count((int) value), Inventory.death((int) value));
            default -> log.read(position, 1, 1, loaded -> answerFetch(id, position, loaded));
        }
    }

    private void answerFetch(int id, long position, Loaded loaded) {
        List<Stored> found = loaded.messages().stream()
                .filter(message -> message.position() == position)
                .toList();
        ByteBuf record = Protocol.begin(out, Protocol.Response.FETCHED, id);
        record.writeLong(position).writeBoolean(!found.isEmpty());
        found.forEach(message -> Protocol.write(record, message, writer));
        out.end();
    }

    /**
     * Schedules a flush of all records up to a byte offset of the lane. Requests that arrive together share one flush,
     * and one answer covers the lane's earlier requests too.
     */
    private void mark(long offset) {
        marked = offset;
        if (!isFlushDue) {
            isFlushDue = true;
            shared.loop.atRoundEnd(this::flush);
        }
    }

    private void flush() {
        isFlushDue = false;
        long offset = marked;
        shared.node.store().whenFlushed(shared.loop, () -> {
            Protocol.begin(out, Protocol.Response.HAVE, 0).writeLong(offset);
            out.end();
        });
    }

    void reportIfFull() {
        if (isFull != shared.isDiskFull()) {
            isFull = !isFull;
            Protocol.begin(out, Protocol.Response.FULL, 0).writeBoolean(isFull);
            out.end();
        }
    }
}
