package io.jumpmq.store;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BiFunction;

/**
 * The three subdirectories of a data directory.
 *
 * @param consensus the Raft log's directory, which does not exist until the node joins a cluster
 */
public record StoreDisks(Disk catalog, Disk messages, Disk consensus) {
    public static final String CATALOG = "catalog";
    public static final String MESSAGES = "messages";
    public static final String CONSENSUS = "consensus";

    /** The subdirectory with this name. */
    public Disk of(String directory) {
        return switch (directory) {
            case CATALOG -> catalog;
            case CONSENSUS -> consensus;
            default -> messages;
        };
    }

    /**
     * Opens the subdirectories of a data directory. It creates those for the catalog and the messages if they are
     * missing.
     */
    public static StoreDisks of(Path directory) throws IOException {
        return new StoreDisks(
                new FileDisk(directory.resolve(CATALOG)),
                new FileDisk(directory.resolve(MESSAGES)),
                FileDisk.madeWhenNeeded(directory.resolve(CONSENSUS)));
    }

    /** Wraps each disk. The function receives the directory's name and its disk. */
    StoreDisks map(BiFunction<String, Disk, Disk> wrap) {
        return new StoreDisks(
                wrap.apply(CATALOG, catalog), wrap.apply(MESSAGES, messages), wrap.apply(CONSENSUS, consensus));
    }
}
