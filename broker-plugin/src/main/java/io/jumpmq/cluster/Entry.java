package io.jumpmq.cluster;

import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the log: requests, decided in their order, and what nodes compare their rings by.
 *
 * @param known what the leader's rings were when it had applied an earlier entry; null: nothing new
 * @param takesDigest whether everybody notes what his rings are when he has applied this one
 * @param requests as {@link Request#encode} makes them
 * @param elected in a leader's first entry, which has nothing else, the number that identifies it; otherwise null
 */
record Entry(
        @Nullable RingDigest known,
        boolean takesDigest,
        List<byte[]> requests,
        @Nullable Long elected) {
    /**
     * What all rings were at an entry.
     *
     * @param index of that entry
     */
    record RingDigest(long index, long digest) {}

    private static final int FORMAT = 1;

    /** Only once the cluster replicates queues: older nodes cannot read it. */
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
     * The entry with these bytes.
     *
     * @throws IllegalArgumentException when it is of a format that this version does not know
     * @throws IndexOutOfBoundsException when it is none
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
