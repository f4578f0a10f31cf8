package io.jumpmq.app.cluster;

import java.io.IOException;
import java.io.Serial;

/**
 * This node has been excluded from its cluster. It must stop, or its clients would see outdated state and lose what
 * they publish.
 */
public final class ExcludedException extends IOException {
    @Serial
    private static final long serialVersionUID = 1;

    private ExcludedException(String message) {
        super(message);
    }

    static ExcludedException forgotten() {
        return new ExcludedException(
                "this node was removed from its cluster (forgotten): start it with an empty --data-dir to join again");
    }

    static ExcludedException copy() {
        return new ExcludedException(
                "another process is already running as this node, and this data directory is a copy of its data: use"
                        + " an empty --data-dir to join as a new node");
    }
}
