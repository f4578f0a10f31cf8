package io.jumpmq.store.catalog;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.DualSlotFile;
import java.io.IOException;

/**
 * The file that identifies the node that owns a data directory, and that node's latest incarnation. At startup it is
 * written before any other data.
 */
public final class IncarnationFile {
    public static final String NAME = "node";

    private IncarnationFile() {}

    /** Creates or replaces the file. */
    public static void create(Disk disk, Incarnation incarnation) throws IOException {
        DualSlotFile.create(
                disk,
                NAME,
                incarnation.number(),
                incarnation.node().value().getMostSignificantBits(),
                incarnation.node().value().getLeastSignificantBits());
    }

    /**
     * Reads the file.
     *
     * @throws DamagedException if it is corrupt
     */
    public static Incarnation read(Disk disk) throws IOException {
        long[] numbers = DualSlotFile.read(disk, NAME);
        return new Incarnation(NodeId.of(numbers[1], numbers[2]), numbers[0]);
    }
}
