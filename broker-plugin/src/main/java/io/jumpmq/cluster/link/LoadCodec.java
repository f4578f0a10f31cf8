package io.jumpmq.cluster.link;

import io.jumpmq.broker.Load;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.heap.HeapLevel;
import io.netty.buffer.ByteBuf;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Encodes the {@link Load} that a node reports to other nodes and to routers. */
public final class LoadCodec {
    private static final int MEMORY = 1;
    private static final int DISK = 2;

    /**
     * The other bits hold the heap's level, as its index here. A node of 1.1.0 sends 3 also if only its reserve for a failover
     * exhausts the heap, which must not keep consumers out.
     */
    private static final List<HeapLevel> LEVELS =
            List.of(HeapLevel.NORMAL, HeapLevel.HIGH, HeapLevel.FULL, HeapLevel.FULL, HeapLevel.EXHAUSTED);

    private static final int LEVEL_SHIFT = 2;

    private LoadCodec() {}

    public static void write(ByteBuf out, Load load) {
        out.writeByte((load.alarms().contains(Congestion.MEMORY) ? MEMORY : 0)
                | (load.alarms().contains(Congestion.DISK) ? DISK : 0)
                | (LEVELS.indexOf(load.heap()) << LEVEL_SHIFT));
        write(out, load.vhostConnections());
        write(out, load.userConnections());
        write(out, load.userChannels());
    }

    public static Load read(ByteBuf in) {
        int bits = in.readUnsignedByte();
        Set<Congestion> alarms = EnumSet.noneOf(Congestion.class);
        if ((bits & MEMORY) != 0) {
            alarms.add(Congestion.MEMORY);
        }
        if ((bits & DISK) != 0) {
            alarms.add(Congestion.DISK);
        }
        int level = bits >> LEVEL_SHIFT;
        HeapLevel heap = level < LEVELS.size() ? LEVELS.get(level) : HeapLevel.NORMAL; // Unknown values are ignored.
        return new Load(alarms, heap, readCounts(in), readCounts(in), readCounts(in));
    }

    private static void write(ByteBuf out, Map<String, Integer> counts) {
        out.writeInt(counts.size());
        counts.forEach((name, count) -> {
            Wire.writeString(out, name);
            out.writeInt(count);
        });
    }

    private static Map<String, Integer> readCounts(ByteBuf in) {
        Map<String, Integer> counts = new HashMap<>();
        for (int left = Wire.readCount(in); left > 0; left--) {
            counts.put(Wire.readString(in), Wire.readCount(in));
        }
        return counts;
    }
}
