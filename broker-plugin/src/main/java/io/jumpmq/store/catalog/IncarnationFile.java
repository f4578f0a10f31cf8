package io.jumpmq.store.catalog;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.DualSlotFile;
import java.io.IOException;

/** Whose a data directory is: the node, and the last incarnation of it that has begun. Written before anything of that is. */
public final class IncarnationFile {
    public static final String NAME = "node";

    private IncarnationFile() {}

    /** Makes a file of it, in place of any that is there. */
    public static void create(Disk disk, Incarnation incarnation) throws IOException {
        DualSlotFile.create(
                disk,
                NAME,
                incarnation.number(),
                incarnation.node().value().getMostSignificantBits(),
                incarnation.node().value().getLeastSignificantBits());
    }

    /**
     * Reads it.
     *
     * @throws DamagedException when it is not as it was written
     */
    public static Incarnation read(Disk disk) throws IOException {
        long[] numbers = DualSlotFile.read(disk, NAME);
        return new Incarnation(NodeId.of(numbers[1], numbers[2]), numbers[0]);
    }
}
