package io.jumpmq.broker.catalog.log;

import java.io.IOException;

/**
 * Where a node keeps its catalog, whoever decides on the order of its changes: on the disk first, then applied, so that nothing builds
 * on what the next start would not find. On the catalog's loop.
 *
 * <p>Each method that throws {@link IOException} has met a disk that fails, which ends the node: nobody knows what is recorded.
 */
public interface CatalogRecorder {
    /**
     * Writes a decision as one run of records, which come back together or not at all, and has it applied: with its notes if there
     * is room for them.
     *
     * @param decision with changes, and not {@linkplain CatalogLog.Decision#tooLarge too large}
     * @return false: the disk has no room for it, and nothing has changed. What only takes away is always recorded
     */
    boolean record(CatalogLog.Decision decision, CatalogLog.Machine catalog) throws IOException;

    /**
     * Has something run, by any thread, when a loss of power would take nothing any more that is recorded by now; never, if the disk fails
     * before. What nobody waits for is flushed when something is that builds on it.
     */
    void whenFlushed(Runnable action);

    /**
     * Whether the disk has room to add so much, in bytes of an entry of the log and of what it comes to. What only takes away is not to be
     * asked for.
     */
    boolean hasRoom(long bytes);

    /** Returns when all that is recorded by now is flushed. */
    void flush() throws IOException;

    /** Puts a snapshot in the place of records that have become many, if the disk has room for it. */
    void compact(CatalogLog.Machine catalog);
}
