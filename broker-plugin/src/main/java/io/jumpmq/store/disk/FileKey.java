package io.jumpmq.store.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;

/**
 * A file's identity: its device and inode. No other file has the same identity while this one is open.
 *
 * @param key null if the operating system provides none; then only the file's existence is checked
 */
public record FileKey(@Nullable Object key) {
    public static FileKey of(Path file) throws IOException {
        return new FileKey(Files.readAttributes(file, BasicFileAttributes.class).fileKey());
    }

    /**
     * Checks that the path still refers to this file.
     *
     * @throws IOException if it does not, because data written to the file would be lost when the process ends
     */
    public void require(Path file) throws IOException {
        FileKey found;
        try {
            found = of(file);
        } catch (IOException e) {
            throw FileFailure.of(file, "found (it was deleted, or its directory was moved or unmounted)", e);
        }
        if (!found.equals(this)) {
            throw new IOException(file + " or its directory was replaced while the file was open");
        }
    }
}
