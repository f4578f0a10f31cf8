package io.jumpmq.cluster.queue;

import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;

/** The wire format of queue statistics. */
final class FiguresCodec {
    // The bits that announce the optional fields of a QueueStat.
    private static final int HAS_TIMESTAMP = 1;
    private static final int HAS_SERVICE = 2;

    private FiguresCodec() {}

    static void write(ByteBuf out, QueueFigures figures) {
        out.writeInt(figures.ready());
        out.writeLong(figures.readyBytes());
        out.writeInt(figures.unacknowledged());
        out.writeLong(figures.unacknowledgedBytes());
        out.writeInt(figures.pagedOut());
        out.writeInt(figures.dead());
        out.writeLong(figures.deadBytes());
        out.writeLong(figures.heldBytes());
        out.writeInt(figures.persistent());
        out.writeLong(figures.persistentBytes());
        out.writeBoolean(figures.stopped());
        out.writeInt(figures.consumers());
        String tag = figures.activeTag();
        out.writeBoolean(tag != null);
        if (tag != null) {
            Wire.writeString(out, tag);
        }
        long[] counters = figures.counters().numbers();
        out.writeInt(counters.length);
        for (long counter : counters) {
            out.writeLong(counter);
        }
    }

    /** @param protocol the reader's {@link Numbers#PROTOCOL} version */
    static void write(ByteBuf out, QueueStat stat, int protocol) {
        out.writeInt(stat.ready());
        out.writeInt(stat.dead());
        out.writeInt(stat.consumers());
        out.writeLong(stat.next());
        Long timestamp = stat.headTimestamp();
        boolean readsService = protocol >= Numbers.PROTOCOL_WITH_SERVICE;
        out.writeByte((timestamp == null ? 0 : HAS_TIMESTAMP) | (readsService ? HAS_SERVICE : 0));
        if (timestamp != null) {
            out.writeLong(timestamp);
        }
        if (readsService) {
            out.writeLong(stat.servedMillis());
        }
    }

    static QueueStat readStat(ByteBuf in) {
        int ready = in.readInt();
        int dead = in.readInt();
        int consumers = in.readInt();
        long next = in.readLong();
        int fields = in.readByte();
        QueueStat stat =
                new QueueStat(ready, dead, consumers, (fields & HAS_TIMESTAMP) == 0 ? null : in.readLong(), next);
        return (fields & HAS_SERVICE) == 0 ? stat : stat.withServedMillis(in.readLong());
    }

    static QueueFigures read(ByteBuf in) {
        return new QueueFigures(
                in.readInt(),
                in.readLong(),
                in.readInt(),
                in.readLong(),
                in.readInt(),
                in.readInt(),
                in.readLong(),
                in.readLong(),
                in.readInt(),
                in.readLong(),
                in.readBoolean(),
                in.readInt(),
                in.readBoolean() ? Wire.readString(in) : null,
                /* backlogSinceMillis= */ 0,
                counters(in));
    }

    private static QueueCounters counters(ByteBuf in) {
        long[] numbers = new long[in.readInt()];
        for (int i = 0; i < numbers.length; i++) {
            numbers[i] = in.readLong();
        }
        return QueueCounters.of(numbers);
    }
}
