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
     * Writes the changes of one batch of commands atomically, and applies them. The entries for ring histories are
     * included if the disk has space for them.
     *
     * @param decision it must have changes, and not be {@linkplain CatalogLog.Decision#tooLarge too large}
     * @return false if the disk is full, in which case nothing has changed. Removals are always recorded
     */
    boolean record(CatalogLog.Decision decision, CatalogLog.Machine catalog) throws IOException;

    /**
     * Runs an action, on any thread, once all records so far are flushed; never, if the disk fails first. A record that
     * no caller waits for is flushed together with the next one that a caller does wait for.
     */
    void whenFlushed(Runnable action);

    /**
     * Whether the disk has space for a log entry and its changes, which take this many bytes. Do not ask for removals,
     * which are always accepted.
     */
    boolean hasRoom(long bytes);

    /** Blocks until all records so far are flushed. */
    void flush() throws IOException;

    /** Replaces the journal with a snapshot once it has grown large, if the disk has space for that. */
    void compact(CatalogLog.Machine catalog);
}
