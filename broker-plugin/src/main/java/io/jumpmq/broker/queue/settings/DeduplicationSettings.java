package io.jumpmq.broker.queue.settings;

/**
 * A queue's deduplication window.
 *
 * @param windowMillis how long an id marks later messages as duplicates; 0: the queue does not deduplicate
 */
public record DeduplicationSettings(long windowMillis, IdSource ids) {
    public static final DeduplicationSettings NONE = new DeduplicationSettings(0, IdSource.DEFAULT);

    public boolean isEnabled() {
        return windowMillis > 0;
    }
}
