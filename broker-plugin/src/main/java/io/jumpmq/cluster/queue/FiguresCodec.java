package io.jumpmq.cluster.queue;

import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;

/** The wire format of queue statistics. */
final class FiguresCodec {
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

    static void write(ByteBuf out, QueueStat stat) {
        out.writeInt(stat.ready());
        out.writeInt(stat.dead());
        out.writeInt(stat.consumers());
        out.writeLong(stat.next());
        Long timestamp = stat.headTimestamp();
        out.writeBoolean(timestamp != null);
        if (timestamp != null) {
            out.writeLong(timestamp);
        }
    }

    static QueueStat readStat(ByteBuf in) {
        int ready = in.readInt();
        int dead = in.readInt();
        int consumers = in.readInt();
        long next = in.readLong();
        return new QueueStat(ready, dead, consumers, in.readBoolean() ? in.readLong() : null, next);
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
