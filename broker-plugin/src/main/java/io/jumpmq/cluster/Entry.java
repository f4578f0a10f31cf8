package io.jumpmq.cluster;

import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the cluster's Raft log: requests, which are evaluated in order, and the digests by which nodes compare
 * their rings.
 *
 * @param known the digest that the leader took of its rings at an earlier entry, which each node compares with its own;
 *     null if there is no new one
 * @param takesDigest whether every node takes a digest of its rings after it has applied this entry
 * @param requests each encoded by {@link Request#encode}
 * @param elected in the first entry of a leader's term, which contains nothing else, a number that identifies the
 *     leader's incarnation; otherwise null
 */
record Entry(
        @Nullable RingDigest known,
        boolean takesDigest,
        List<byte[]> requests,
        @Nullable Long elected) {
    /**
     * The digest of all rings at a log entry.
     *
     * @param index the index of that entry
     */
    record RingDigest(long index, long digest) {}

    private static final int FORMAT = 1;

    /** The format code of the first entry of a leader's term. */
    private static final int ELECTION = 2;

    Entry(@Nullable RingDigest known, boolean takesDigest, List<byte[]> requests) {
        this(known, takesDigest, requests, null);
    }

    byte[] encode() {
        ByteBuf out = Unpooled.buffer();
        if (elected != null) {
            return ByteBufUtil.getBytes(out.writeByte(ELECTION).writeLong(elected));
        }
        out.writeByte(FORMAT).writeBoolean(takesDigest).writeBoolean(known != null);
        if (known != null) {
            out.writeLong(known.index).writeLong(known.digest);
        }
        Wire.writeList(out, requests, Wire::writeBytes);
        return ByteBufUtil.getBytes(out);
    }

    /**
     * Decodes an entry.
     *
     * @throws IllegalArgumentException if this version does not know its format
     * @throws IndexOutOfBoundsException if it is truncated
     */
    static Entry decode(byte[] bytes) {
        return EngineCodec.whole(Unpooled.wrappedBuffer(bytes), Entry::read);
    }

    private static Entry read(ByteBuf in) {
        int format = in.readUnsignedByte();
        if (format == ELECTION) {
            return new Entry(null, false, List.of(), in.readLong());
        }
        Wire.require(format == FORMAT, "unknown entry format " + format);
        boolean takesDigest = in.readBoolean();
        RingDigest known = in.readBoolean() ? new RingDigest(in.readLong(), in.readLong()) : null;
        return new Entry(known, takesDigest, Wire.readList(in, Wire::readBytes));
    }
}
