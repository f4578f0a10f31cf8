package io.jumpmq.store.disk;

import java.io.IOException;

/**
 * A flush of a file or a directory has failed. It must not be retried, because the next one may succeed without
 * writing.
 */
public final class FlushFailedException extends IOException {
    private static final long serialVersionUID = 1L;

    public FlushFailedException(String message, IOException cause) {
        super(message, cause);
    }
}
