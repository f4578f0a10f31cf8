package io.jumpmq.cluster.replication;

import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Stamp;
import io.jumpmq.cluster.link.BatchWriter;
import io.jumpmq.cluster.link.MessageReader;
import io.jumpmq.cluster.link.MessageWriter;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.ByteBufOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * The records of a replication lane. Each consists of a type (1 byte), a session id (4 bytes) and its fields. A session
 * replicates one queue; id 0 means that the record concerns the whole lane.
 */
final class Protocol {
    /** The records from the leader. The ordinal is the type, so new ones go last. */
    enum Request {
        /**
         * Opens a session, which replicates one queue. It contains the queue's id, the leader epoch, the replica's key
         * in the follower's store, and the replica's generation, which rises whenever it may have lost data.
         */
        BEGIN,
        END,
        /** Stores a message. */
        PUT,
        /** Replaces a message that was annotated. */
        REPLACE,
        /** Deletes the message at a position. */
        DELETE,
        /** Deletes the messages from a first to a last position. */
        DELETE_RANGE,
        /** Sets the delivery count and the death reason of the message at a position. */
        STATE,
        /** Asks for the message at a position. */
        FETCH,
        /** Asks the follower to flush all earlier records. It contains their total size. */
        MARK,
        /** No longer used. It remains so that the later constants keep their ordinals. */
        PING,
        /** Stores an elastic queue's table of bucket assignments. */
        TABLE,
        /**
         * Records how far the replica has caught up: the leader epoch, and a counter of the {@linkplain GroupCommit
         * commits} in which the queue took part. All records of those commits have been sent before this one.
         */
        PROGRESS
    }

    /** The records from the follower. The ordinal is the type, so new ones go last. */
    enum Response {
        /** The follower's first record, with the number of its event loops. */
        HELLO,
        /** Accepts a session, and lists the messages that the replica holds. */
        INVENTORY,
        /** Says that the follower has ended the session, and ignores its further records. */
        ENDED,
        /** Confirms that all records before a {@link Request#MARK} are flushed. It repeats the mark's byte count. */
        HAVE,
        /** Whether the follower is low on disk space. */
        FULL,
        /** A position, and its message if the follower can read one. */
        FETCHED,
        PONG,
        /** The version of the queue's replica set that the follower has flushed. */
        ADOPTED,
        /**
         * As {@link #INVENTORY}, followed by a checksum (8 bytes) for each annotated message. A follower of release
         * 1.1.0 omits them until it has received {@link Protocol#READS_CHECKSUMS}.
         */
        INVENTORY_WITH_CHECKSUMS
    }

    /**
     * The id of an empty lane extension (an optional message) that the leader sends first. It asks a follower of release
     * 1.1.0 for {@link Response#INVENTORY_WITH_CHECKSUMS}.
     */
    static final int READS_CHECKSUMS = 0;

    private static final List<Request> REQUESTS = List.of(Request.values());
    private static final List<Response> RESPONSES = List.of(Response.values());
    private static final int PERSISTENT = 1;
    private static final int ANNOTATED = 2;
    private static final int STAMPED = 4;
    private static final int BUCKETED = 8;
    private static final int STATE_RECORD = 16;

    private Protocol() {}

    static ByteBuf begin(BatchWriter out, Enum<?> type, int session) {
        return writeHeader(out.begin(), type, session);
    }

    @SuppressWarnings("EnumOrdinal") // ProtocolTest pins the numbers.
    static ByteBuf writeHeader(ByteBuf out, Enum<?> type, int session) {
        return out.writeByte(type.ordinal()).writeInt(session);
    }

    static Request readRequest(ByteBuf in) {
        return REQUESTS.get(in.readByte());
    }

    static Response readResponse(ByteBuf in) {
        return RESPONSES.get(in.readByte());
    }

    static void write(ByteBuf out, Stored stored, MessageWriter messages) {
        Stamp stamp = stored.stamp();
        out.writeByte((stored.persistent() ? PERSISTENT : 0)
                | (stored.annotated() ? ANNOTATED : 0)
                | (stamp == null ? 0 : STAMPED)
                | (Stored.isBucket(stored.bucket()) ? BUCKETED : 0)
                | (stored.isState() ? STATE_RECORD : 0));
        out.writeLong(stored.position()).writeLong(stored.expiresAtMillis());
        out.writeInt(Inventory.state(stored.deliveryCount(), stored.death()));
        if (stamp != null) {
            out.writeLong(stamp.origin()).writeLong(stamp.number()).writeLong(stamp.refused());
        }
        if (Stored.isBucket(stored.bucket())) {
            out.writeShort(stored.bucket());
        }
        messages.write(out, stored.message());
    }

    static Stored readStored(ByteBuf in, MessageReader messages) {
        int flags = in.readByte();
        long position = in.readLong();
        long expiresAtMillis = in.readLong();
        int state = in.readInt();
        Stamp stamp = (flags & STAMPED) == 0 ? null : new Stamp(in.readLong(), in.readLong(), in.readLong());
        int bucket = (flags & BUCKETED) == 0 ? Stored.NO_BUCKET : in.readUnsignedShort();
        return new Stored(
                position,
                messages.read(in),
                expiresAtMillis,
                Inventory.count(state),
                Inventory.death(state),
                (flags & PERSISTENT) != 0,
                (flags & ANNOTATED) != 0,
                stamp,
                (flags & STATE_RECORD) == 0 ? bucket : Stored.STATE);
    }

    static void write(ByteBuf out, Inventory inventory) {
        List.of(inventory.live(), inventory.annotated(), inventory.damaged())
                .forEach(positions -> write(out, positions));
        Wire.writeList(
                out,
                inventory.states().entrySet(),
                (to, state) -> to.writeLong(state.getKey()).writeInt(state.getValue()));
        out.writeLong(inventory.bytes());
        for (long checksum : inventory.checksums()) {
            out.writeLong(checksum);
        }
    }

    static Inventory readInventory(ByteBuf in, boolean withChecksums) {
        Roaring64NavigableMap live = readPositions(in);
        Roaring64NavigableMap annotated = readPositions(in);
        Roaring64NavigableMap damaged = readPositions(in);
        Map<Long, Integer> states = readStates(in);
        long bytes = in.readLong();
        long count = annotated.getLongCardinality();
        Wire.require(!withChecksums || count <= in.readableBytes() / Long.BYTES, "an inventory lacks checksums");
        long[] checksums = new long[Math.toIntExact(count)];
        for (int i = 0; i < checksums.length; i++) {
            checksums[i] = withChecksums ? in.readLong() : Inventory.NO_CHECKSUM;
        }
        return new Inventory(live, annotated, checksums, damaged, states, bytes, null);
    }

    private static Map<Long, Integer> readStates(ByteBuf in) {
        Map<Long, Integer> states = new HashMap<>();
        for (int left = Wire.readCount(in); left > 0; left--) {
            states.put(in.readLong(), in.readInt());
        }
        return states;
    }

    private static void write(ByteBuf out, Roaring64NavigableMap positions) {
        positions.runOptimize();
        try {
            positions.serializePortable(new ByteBufOutputStream(out));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Roaring64NavigableMap readPositions(ByteBuf in) {
        Roaring64NavigableMap positions = new Roaring64NavigableMap();
        try {
            positions.deserializePortable(new ByteBufInputStream(in));
        } catch (IOException e) {
            throw new IllegalArgumentException("malformed set of positions", e);
        }
        return positions;
    }
}
