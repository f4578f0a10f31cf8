package io.jumpmq.app.cluster;

import io.jumpmq.broker.cluster.Member;
import java.io.IOException;
import java.io.Serial;
import java.time.Instant;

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

    public static ExcludedException forgotten(String directory) {
        return new ExcludedException(
                "this node was removed from its cluster (forgotten), or has left it: start it with an empty --data-dir to join again."
                        + " To get the messages in " + directory + ", " + standalone(directory));
    }

    /** Which directory is the copy cannot be known, so the advice destroys neither. */
    static ExcludedException copy(String directory) {
        return new ExcludedException(
                "another process is already running as this node, so one of the two runs on a copy of"
                        + " the other's data directory. If " + directory + " is the copy, " + standalone(directory)
                        + ". If it is the original, stop the other process, run 'jumpmq store mark-restored --new-address "
                        + directory
                        + "', and start this node again. " + keepOther());
    }

    static ExcludedException outdated(String directory, Instant started) {
        return new ExcludedException(directory
                + " is outdated: this node has since run on another data directory, which it"
                + " started at " + started + ". Start the node on that one. To continue on this one instead, run"
                + " 'jumpmq store mark-restored --new-address " + directory + "', and start it again. " + keepOther());
    }

    static String keepOther() {
        return "Keep the other directory, because it may hold confirmed messages that this one lacks: to get them, run"
                + " 'jumpmq store recover' on it, and start it without the cluster options";
    }

    static ExcludedException backupElsewhere(String directory, Member original, Member self) {
        return new ExcludedException(directory + " is a copy of the data of node '" + original.name() + "' at "
                + original.host() + ":" + original.port() + ", and would take its place from " + self.host() + ":"
                + self.port() + ". To rehearse a restore, " + standalone(directory)
                + ". If that node is gone for good, run 'jumpmq store mark-restored --new-address " + directory
                + "', and start this one again");
    }

    private static String standalone(String directory) {
        return "run 'jumpmq store recover " + directory + "', and start it without the cluster options";
    }
}
