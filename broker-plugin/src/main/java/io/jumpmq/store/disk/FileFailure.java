package io.jumpmq.store.disk;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;

/** Adds the file and the attempted operation to an error of the operating system. */
public final class FileFailure {
    private FileFailure() {}

    /**
     * Returns an error such as "/data/lock cannot be opened: permission denied for user 'nobody'". If {@code cause} is
     * a {@link FlushFailedException}, it is returned unchanged, because it already names its file.
     */
    public static IOException of(Path file, String deed, IOException cause) {
        return cause instanceof FlushFailedException ? cause : new IOException(text(file, deed, cause), cause);
    }

    static String text(Path file, String deed, IOException cause) {
        return file + " cannot be " + deed + ": " + reason(cause);
    }

    /** Describes the cause, because the JDK's own message is often only the file name. */
    private static String reason(IOException cause) {
        if (cause instanceof AccessDeniedException) {
            return "permission denied for user '" + System.getProperty("user.name") + "'";
        } else if (cause instanceof NoSuchFileException) {
            return "no such file or directory";
        } else if (cause instanceof FileAlreadyExistsException || cause instanceof NotDirectoryException) {
            return "not a directory";
        }
        String reason = cause instanceof FileSystemException told ? told.getReason() : cause.getMessage();
        return reason == null ? cause.toString() : reason;
    }
}
