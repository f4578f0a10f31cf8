package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.cluster.link.BatchReader;
import io.jumpmq.cluster.link.BatchWriter;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.MessageReader;
import io.jumpmq.cluster.link.MessageWriter;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Carries the records of all queues that one loop leads to one loop of a follower. It reconnects while any queue needs
 * it.
 *
 * <pre>
 * idle       -> connecting   a queue adds a follower
 * connecting -> connected    the link has opened the lane
 * connected  -> open         the follower has reported its number of loops; each queue begins a session
 * any        -> connecting   the lane closes or cannot be opened; it counts as down until it is open again
 * any        -> idle         the same, but no queue needs the lane
 * </pre>
 *
 * <p>The lane counts the approximate size of its records as an <i>offset</i>, which keeps growing across connections.
 * It asks the follower to flush up to an offset, and the follower repeats that offset once it has flushed. One such
 * answer covers the marks of all queues on the lane, and returns credit to flow control.
 *
 * <p><b>Threads.</b> Only the leader's loop uses this object, and the link delivers its events there.
 *
 * <p><b>Races.</b> The link delivers records in order or closes the lane, so only these cases remain:
 *
 * <ul>
 *   <li>A mark may follow an earlier request to flush without any record between them. {@link #requestFlush} advances
 *       the offset, so the answer to the earlier request cannot count for the mark.
 *   <li>An answer may arrive for a session that has ended. Each session has a new id, so the answer finds no session.
 *   <li>When the lane closes, the fate of the unflushed records is unknown. The lane drops its sessions and pending
 *       marks before it returns their credit, so none of those marks counts as flushed.
 * </ul>
 */
final class LeaderLane implements LaneHandler {

    /**
     * The lane closes if the follower is far behind, and this many bytes of records other than new messages (deletions,
     * for example) were sent since its last flush. Flow control does not limit those records, so they would fill this
     * node's memory.
     */
    private static final long MAX_OTHER_BYTES = 32 << 20;

    /**
     * The follower is asked to flush this many times per flow-control window (the lane's limit of unflushed bytes),
     * even if no confirm waits for it.
     */
    private static final int MARKS_PER_WINDOW = 16;

    /** Within this time, all nodes and routers have tried again to connect to a node that was unreachable. */
    private static final long RECONNECT_MILLIS = Links.MAX_PAUSE_MILLIS + 250;

    /**
     * A queue's {@link Safety.Mark}, which counts as flushed once the follower reports this byte offset of the lane.
     */
    private record Pending(long offset, int session, Safety.Mark mark) {}

    private final ReplicaLoop shared;
    private final NodeId node;
    private final int there;
    private final Set<FollowerSession> followers = new LinkedHashSet<>();
    private final Map<Integer, FollowerSession> sessions = new HashMap<>();
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();
    private final CatchUpQueue catchUp;
    private final Comparisons comparisons;
    private @Nullable Connection connection;
    private boolean isConnecting;
    private boolean isOpen;
    private boolean isDown;
    private boolean isFull;
    private boolean isBacklogged;

    private int lastSession;
    private long reconnectedAtMillis;

    // Byte offsets in the lane: how much was sent, how much the follower was asked to flush, and how much it has
    // flushed.
    private long sent;
    private long marked;
    private long flushed;

    /** The size of the records other than new messages since the follower last reported a flush. */
    private long otherBytes;

    private boolean isMarkDue;
    private boolean awaitsCommit;

    private record Connection(Lane lane, BatchWriter out, BatchReader in, MessageWriter writer, MessageReader reader) {}

    LeaderLane(ReplicaLoop shared, NodeId node, int there) {
        this.shared = shared;
        this.node = node;
        this.there = there;
        this.catchUp = new CatchUpQueue(shared, this);
        this.comparisons = new Comparisons(shared.loop, shared.limits.comparisons(), sessions::get);
    }

    void add(FollowerSession follower) {
        followers.add(follower);
        if (isOpen) {
            follower.begin();
        } else {
            connect();
        }
    }

    void remove(FollowerSession follower) {
        followers.remove(follower);
    }

    boolean hasFollowers() {
        return !followers.isEmpty();
    }

    private void connect() {
        if (!isConnecting) {
            isConnecting = true;
            shared.links.open(node, Links.Service.REPLICATION, there, shared.loop, this);
        }
    }

    boolean isInReach() {
        return shared.isResponsive(node);
    }

    /** Makes each queue that uses this lane check the state of its followers again. */
    void changed() {
        List.copyOf(followers).forEach(FollowerSession::laneChanged);
    }

    /** Whether the lane has closed or could not be opened, and has not opened since. */
    boolean isDown() {
        return isDown;
    }

    /** Whether the follower was unreachable so recently that other nodes may not have connected to it again. */
    boolean hasJustReturned() {
        return shared.loop.nowMillis() < reconnectedAtMillis;
    }

    /** Whether the follower is low on disk space. */
    boolean isFull() {
        return isFull;
    }

    /**
     * Whether the follower has disk space and the lane is below its limit of unflushed bytes. Otherwise only messages
     * whose confirms wait for this follower are sent.
     */
    boolean hasRoom() {
        return !isFull && isBelowLimit();
    }

    /** Whether the lane is below its limit of unflushed bytes. */
    boolean isBelowLimit() {
        return sent - flushed < shared.limits.laneBytes();
    }

    boolean isBacklogged() {
        return isBacklogged;
    }

    Comparisons comparisons() {
        return comparisons;
    }

    CatchUpQueue catchUp() {
        return catchUp;
    }

    /** The index of the follower's loop that holds its replica of a queue. */
    int loopOf(long queue) {
        return (int) (queue % shared.loopCount(node));
    }

    boolean leadsTo(int loop) {
        return there % shared.loopCount(node) == loop;
    }

    // Sending.

    /** Asks the follower to accept a session, and returns its id. */
    int begin(FollowerSession follower, long queue, long epoch, Replica replica) {
        assert isOpen : follower + " begins a session on a lane that is not open";
        lastSession = lastSession == Integer.MAX_VALUE ? 1 : lastSession + 1;
        sessions.put(lastSession, follower);
        ByteBuf out = begin(Protocol.Request.BEGIN, lastSession);
        out.writeLong(queue).writeLong(epoch).writeLong(replica.storeId()).writeInt(replica.generation());
        endRecord(Long.BYTES * 4);
        return lastSession;
    }

    void end(int session) {
        sessions.remove(session);
        begin(Protocol.Request.END, session);
        endRecord(Long.BYTES);
    }

    void send(Protocol.Request type, int session, long position) {
        begin(type, session).writeLong(position);
        endRecord(Long.BYTES * 2);
    }

    void send(Protocol.Request type, int session, long position, long value) {
        begin(type, session).writeLong(position).writeLong(value);
        endRecord(Long.BYTES * 3);
    }

    void sendTable(int session, byte[] table) {
        Wire.writeBytes(begin(Protocol.Request.TABLE, session), table);
        endRecord(table.length);
    }

    /** Sends a record with a message, and returns its size. */
    int send(Protocol.Request type, int session, Stored message) {
        Connection open = Objects.requireNonNull(connection);
        Protocol.write(begin(type, session), message, open.writer);
        open.out.end();
        int bytes = message.message().footprint();
        sent += bytes;
        otherBytes += type == Protocol.Request.PUT ? 0 : bytes;
        return bytes;
    }

    /**
     * Begins a record. A new message, or the deletion of a single one, waits for the loop's next {@link GroupCommit},
     * unless its batch fills up or another kind of record causes the batch to be sent first.
     */
    private ByteBuf begin(Protocol.Request type, int session) {
        BatchWriter out = Objects.requireNonNull(connection).out;
        if (type != Protocol.Request.PUT && type != Protocol.Request.DELETE) {
            return Protocol.begin(out, type, session);
        }
        if (!awaitsCommit) {
            awaitsCommit = true;
            shared.commits.add(this);
        }
        return Protocol.writeHeader(out.beginDeferred(), type, session);
    }

    /** Sends the records that have waited for a commit. */
    void commit() {
        awaitsCommit = false;
        if (connection != null) {
            connection.out.wake();
        }
    }

    /**
     * Ends a record, and counts it as sent.
     *
     * @param bytes the record's approximate size
     */
    private void endRecord(int bytes) {
        Objects.requireNonNull(connection).out.end();
        sent += bytes;
        otherBytes += bytes;
    }

    /**
     * Asks the follower to flush all records so far. When it has, this lane reports the {@link Safety.Mark} to the
     * session as flushed.
     */
    void mark(int session, Safety.Mark mark) {
        long offset = requestFlush();
        assert offset > marked && (pending.isEmpty() || offset > pending.getLast().offset)
                : "offset " + offset + " of the lane to " + node + " is not above " + marked + " and "
                        + pending.peekLast();
        pending.add(new Pending(offset, session, mark));
    }

    /**
     * Asks the follower to flush, and returns the byte offset that it will report. The offset is advanced by one, so
     * that an earlier report cannot be mistaken for the answer.
     */
    long requestFlush() {
        isMarkDue = true;
        Objects.requireNonNull(connection).out.wake();
        return ++sent;
    }

    private void endRound() {
        Connection open = connection;
        if (open == null) {
            return;
        }
        open.writer.endRound();
        if (otherBytes > MAX_OTHER_BYTES && sent - flushed > 2L * shared.limits.laneBytes() && marked > flushed) {
            open.lane.close("the follower does not keep up");
        } else if (isMarkDue || sent - marked >= shared.limits.laneBytes() / MARKS_PER_WINDOW) {
            isMarkDue = false;
            marked = sent;
            begin(Protocol.Request.MARK, 0).writeLong(marked);
            open.out.end();
        }
        isBacklogged = sent - flushed > shared.limits.laneBytes() / 2;
    }

    // Receiving.

    @Override
    public void opened(Lane lane) {
        assert isConnecting && connection == null && sessions.isEmpty() && pending.isEmpty()
                : "the lane to " + node + " opens with the sessions " + sessions + " of an earlier connection";
        BatchWriter out = new BatchWriter(shared.loop, true, this::endRound);
        connection = new Connection(
                lane,
                out,
                new BatchReader(shared.node.incarnation(), true),
                new MessageWriter(),
                new MessageReader(shared.formats));
        out.open(lane);
        out.extend(Protocol.READS_CHECKSUMS, Unpooled.buffer(0));
    }

    @Override
    public void writable() {
        Objects.requireNonNull(connection).out.goOn();
    }

    @Override
    public void received(ByteBuf fragment) {
        Connection open = Objects.requireNonNull(connection);
        ByteBuf in = open.in.receive(fragment);
        while (in.isReadable()) {
            Protocol.Response type = Protocol.readResponse(in);
            int session = in.readInt();
            FollowerSession follower = sessions.get(session);
            switch (type) {
                case HELLO -> onHello(in.readInt());
                case PONG -> {}
                case HAVE -> onFlushed(in.readLong());
                case FULL -> onFull(in.readBoolean());
                case INVENTORY, INVENTORY_WITH_CHECKSUMS ->
                    comparisons.receive(session, in, type == Protocol.Response.INVENTORY_WITH_CHECKSUMS);
                case ADOPTED -> {
                    long version = in.readLong();
                    if (follower != null) {
                        follower.adopted(version);
                    }
                }
                case ENDED -> {
                    if (follower != null) {
                        follower.begin();
                    }
                }
                case FETCHED -> {
                    long position = in.readLong();
                    Stored message = in.readBoolean() ? Protocol.readStored(in, open.reader) : null;
                    if (follower != null) {
                        follower.fetched(position, message);
                    }
                }
            }
        }
    }

    private void onHello(int itsLoops) {
        Wire.require(itsLoops > 0, "a follower without loops");
        shared.loopCounts.put(node, itsLoops);
        if (isDown) {
            reconnectedAtMillis = shared.loop.nowMillis() + RECONNECT_MILLIS;
        }
        isOpen = true;
        isDown = false;
        List.copyOf(followers).forEach(FollowerSession::begin);
        changed();
    }

    private void onFlushed(long offset) {
        flushed = offset;
        otherBytes = 0;
        isBacklogged = sent - flushed > shared.limits.laneBytes() / 2;
        while (!pending.isEmpty() && pending.element().offset <= offset) {
            Pending next = pending.remove();
            FollowerSession follower = sessions.get(next.session);
            if (follower != null) {
                follower.flushed(next.mark);
            }
        }
        catchUp.flushed(offset);
    }

    private void onFull(boolean full) {
        isFull = full;
        changed();
        catchUp.advance();
    }

    @Override
    public void closed(String reason) {
        if (connection != null) {
            connection.out.close();
            connection = null;
        }
        boolean wasDown = isDown;
        isOpen = false;
        isConnecting = false;
        isDown = !followers.isEmpty();
        isFull = false;
        isMarkDue = false;
        sessions.clear();
        pending.clear();
        marked = sent;
        if (!wasDown) {
            followers.forEach(FollowerSession::disconnected);
            changed();
        }
        onFlushed(sent);
        if (!followers.isEmpty()) {
            connect();
        }
    }
}
