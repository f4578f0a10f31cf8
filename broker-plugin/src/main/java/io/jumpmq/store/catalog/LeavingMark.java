package io.jumpmq.store.catalog;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.MarkFile;
import java.io.IOException;
import java.util.UUID;

/**
 * A marker file that says that a store repair has begun to turn a cluster member into a standalone node. That repair
 * erases the other signs of the membership. While the mark is set, the node does not start, and a repair finishes the
 * conversion.
 */
public final class LeavingMark extends MarkFile {
    public static final String NAME = "leaving";

    /** Reads the mark in a catalog's directory. */
    public LeavingMark(Disk disk) throws IOException {
        super(disk, NAME);
    }

    /**
     * Sets the mark durably.
     *
     * @param advice one line for the operator, from facts that the repair is about to erase
     * @param identity the one that the node gets
     */
    public static void set(Disk disk, String advice, NodeId identity) throws IOException {
        write(disk, NAME, advice + "\n" + identity + "\nThe repair of this directory is not finished.");
    }

    /** The new identity in a mark that is set; a random one if the mark is from 0.5.0 or earlier. */
    public static NodeId identity(Disk disk) throws IOException {
        return value(disk, NAME, "\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}")
                .map(line -> new NodeId(UUID.fromString(line)))
                .orElseGet(NodeId::random);
    }

    /** The advice of a mark that is set. */
    public static String advice(Disk disk) throws IOException {
        return value(disk, NAME, ".*").orElse("");
    }
}
