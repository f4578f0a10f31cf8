package io.jumpmq.store.format;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Told of what is not as it was written, and why a start cannot go on. A start throws at the first; who inspects a store
 * goes on to see the rest.
 */
@FunctionalInterface
public interface DamageHandler {
    /** A start goes no further. */
    DamageHandler REFUSED = (file, offset, what) -> {
        throw new DamagedException(file, offset, what);
    };

    /**
     * Something is wrong.
     *
     * @param file its name, within the data directory
     */
    void found(String file, long offset, String what) throws DamagedException;

    /** The same for files of one directory. */
    default DamageHandler in(String directory) {
        return (file, offset, what) -> found(directory + "/" + file, offset, what);
    }

    /** A read that may find damage. */
    interface Read<T> {
        T run() throws IOException;
    }

    /** The result of a read; null when it found damage, which is reported here. */
    default <T> @Nullable T attempt(Read<T> read) throws IOException {
        try {
            return read.run();
        } catch (DamagedException e) {
            found(e.file(), e.offset(), e.what());
            return null;
        }
    }
}
