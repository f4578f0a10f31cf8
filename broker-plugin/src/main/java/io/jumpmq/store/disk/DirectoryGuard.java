package io.jumpmq.store.disk;

import java.io.IOException;

/** A store's lock on its directory. It keeps a second server out, and checks that the directory still exists. */
@FunctionalInterface
public interface DirectoryGuard extends AutoCloseable {
    /**
     * Checks that the directory is still the locked one. This must be fast, because it runs before each batch of
     * confirms.
     *
     * @throws IOException if the directory was deleted or replaced
     */
    default void check() throws IOException {}

    /**
     * Also checks that all of the store's files still exist.
     *
     * @throws IOException if one was deleted or replaced
     */
    default void checkFiles() throws IOException {}

    @Override
    void close() throws IOException;
}
