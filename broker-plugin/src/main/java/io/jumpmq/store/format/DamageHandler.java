package io.jumpmq.store.format;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Receives reports of damage that would prevent a node from starting. During startup the handler throws at the first
 * report, while the offline store check collects all of them.
 */
@FunctionalInterface
public interface DamageHandler {
    /** The handler for node startup, which throws at the first report. */
    DamageHandler REFUSED = (file, offset, what) -> {
        throw new DamagedException(file, offset, what);
    };

    /**
     * Reports damage.
     *
     * @param file the file's name, relative to the data directory
     */
    void found(String file, long offset, String what) throws DamagedException;

    /** Returns a handler that prefixes file names with this directory. */
    default DamageHandler in(String directory) {
        return (file, offset, what) -> found(directory + "/" + file, offset, what);
    }

    /** A read that may find damage. */
    interface Read<T> {
        T run() throws IOException;
    }

    /** Returns the result of a read, or reports the damage that it found and returns null. */
    default <T> @Nullable T attempt(Read<T> read) throws IOException {
        try {
            return read.run();
        } catch (DamagedException e) {
            found(e.file(), e.offset(), e.what());
            return null;
        }
    }
}
