package io.jumpmq.broker.catalog.log;

import java.io.IOException;

/**
 * Stores a node's catalog. Changes are written before they are applied, so that nothing depends on state that a restart
 * would lose. On the catalog's loop.
 *
 * <p>An {@link IOException} means a disk failure. It stops the node, because the stored state is unknown.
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
     * Runs an action, on any thread, once all records so far are flushed; never, if the disk fails first. Other records
     * are flushed together with the first later one that a caller waits for.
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
