package io.jumpmq.cluster.router;

import io.jumpmq.broker.catalog.Change;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;

/**
 * What one entry of the cluster's log has changed in the catalog.
 *
 * @param previous the index of the entry that these changes follow; entries in between have changed nothing
 */
record LogEntry(long previous, long index, List<Change> changes) {
    /**
     * Whether routers need a change. They evaluate no requests, so they need none of the records that track the log.
     */
    static boolean isForRouters(Change change) {
        return !(change instanceof Change.LogApplied || change instanceof Change.RequestDecided);
    }

    byte[] encode() {
        ByteBuf out = Unpooled.buffer().writeLong(previous).writeLong(index);
        UplinkCodec.CHANGES.write(out, changes);
        return ByteBufUtil.getBytes(out);
    }

    static LogEntry read(ByteBuf in) {
        return new LogEntry(in.readLong(), in.readLong(), UplinkCodec.CHANGES.read(in));
    }
}
