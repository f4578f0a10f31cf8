package io.jumpmq.store.disk;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.jumpmq.text.Shell;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Keeps files with messages or passwords from the machine's other users. An existing file keeps its group's permissions,
 * because a container may reach its volume only through that group. On Windows, files inherit their directory's access
 * rules instead.
 */
public final class PrivateFiles {
    /** Unlike {@link Files#setPosixFilePermissions}, this attribute preserves a directory's setgid bit. */
    private static final String MODE = "unix:mode";

    private static final int OTHERS = 0b111;

    private PrivateFiles() {}

    /**
     * Writes a file in place. Only its owner can read a new file, and an existing one is {@linkplain #closeToOthers closed
     * to others} first. A pipe or a device keeps its permissions.
     */
    public static void write(Path file, byte[] content, Consumer<String> warnings) throws IOException {
        try (OutputStream out = Channels.newOutputStream(
                Files.newByteChannel(file, Set.of(CREATE, TRUNCATE_EXISTING, WRITE), permissions(file, "rw-------")))) {
            if (Files.isRegularFile(file)) {
                closeToOthers(file, warnings);
            }
            out.write(content);
        }
    }

    /** The attributes that create a file with at most these permissions, such as {@code rw-------}. */
    static FileAttribute<?>[] permissions(Path path, String permissions) {
        return Directories.isPosix(path)
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
                }
                : new FileAttribute<?>[0];
    }

    /**
     * Removes the permissions of everyone but the owner and the group. Only the owner can do that, so a failure is a
     * warning: the file is still usable.
     */
    static void closeToOthers(Path path, Consumer<String> warnings) {
        if (!Directories.isPosix(path)) {
            return;
        }
        try {
            int mode = (Integer) Files.getAttribute(path, MODE);
            if ((mode & OTHERS) != 0) {
                Files.setAttribute(path, MODE, mode & ~OTHERS);
            }
        } catch (IOException e) {
            warnings.accept(FileFailure.text(path, "made private", e) + ". As its owner, run: chmod o= "
                    + Shell.quote(path.toString()));
        }
    }
}
