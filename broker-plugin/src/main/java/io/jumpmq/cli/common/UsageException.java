package io.jumpmq.cli.common;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** An error in the user's arguments or input. It is printed as one line, with exit code 2. */
public final class UsageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public UsageException(String message) {
        super(message);
    }

    /** An error that names a file and says why it could not be read or written. */
    public static UsageException of(Path file, IOException failure) {
        if (failure instanceof NoSuchFileException) {
            return new UsageException("file not found: " + file);
        } else if (failure instanceof AccessDeniedException) {
            return new UsageException("permission denied: " + file);
        } else if (Files.isDirectory(file)) {
            return new UsageException(file + " is a directory");
        }
        return new UsageException(file + ": " + failure.getMessage());
    }
}
