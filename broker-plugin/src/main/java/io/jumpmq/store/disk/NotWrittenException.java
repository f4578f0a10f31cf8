package io.jumpmq.store.disk;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A file could not be created, replaced or extended, usually because the disk is full. Nothing has changed. */
public final class NotWrittenException extends IOException {
    private static final long serialVersionUID = 1L;

    public NotWrittenException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    public NotWrittenException(String file, long needed, long free) {
        super("not enough disk space for " + file + ": " + needed + " bytes needed, " + free
                + " free; free disk space");
    }
}
