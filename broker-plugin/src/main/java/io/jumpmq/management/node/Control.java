package io.jumpmq.management.node;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Operators' commands for a node as a whole, as opposed to changes of its catalog. Thread-safe. */
public interface Control {
    /** The settings in effect, by key; passwords are not among them. */
    Map<String, String> settings();

    /** The keys of the settings that were set explicitly; the others have their defaults. */
    Set<String> chosen();

    /**
     * The last lines of the log, the oldest first. Empty if the log belongs to an application that embeds the broker.
     */
    List<String> recentLog();

    /**
     * Changes a setting until the next start.
     *
     * @throws IllegalArgumentException if the setting cannot be changed while the node runs, or the value is invalid
     */
    void set(String key, String value);

    /**
     * Rotates the log files.
     *
     * @throws IllegalArgumentException if the node has no log files
     */
    void rotateLogs();

    /** Stops the broker cleanly, while the process and its HTTP servers keep running. */
    void stop();

    /**
     * Starts the broker again, in the same way as at the start of the process.
     *
     * @throws IOException if it cannot start; it then stays stopped
     */
    void start() throws IOException;

    /**
     * Discards all of the node's data, and starts it as a member of another node's cluster.
     *
     * @param contact HOST:PORT of that node, or only its host if it has the same cluster port as this node
     * @throws IllegalArgumentException if this node cannot join, or has data while {@code discard} is false
     * @throws IOException if the broker did not start; it then stays stopped
     */
    void joinCluster(String contact, boolean discard) throws IOException;
}
