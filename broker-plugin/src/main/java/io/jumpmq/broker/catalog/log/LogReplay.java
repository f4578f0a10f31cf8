package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.node.Incarnation;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;

/** Decides the entries of a stopped cluster node's log that its stored catalog lacks. */
@FunctionalInterface
public interface LogReplay {
    /**
     * Continues a catalog to the end of the log, or up to the first entry that cannot be applied. It stores nothing.
     *
     * @param catalog the changes that rebuild the stored catalog
     * @param snapshot the serialized parts of the log's snapshot
     * @param entries the serialized entries after the snapshot, in order
     * @return the changes of the snapshot and of each entry that was applied, by log index
     */
    NavigableMap<Long, List<Change>> run(
            Incarnation node, List<Change> catalog, List<byte[]> snapshot, Collection<byte[]> entries);
}
