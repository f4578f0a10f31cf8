package io.jumpmq.broker.queue.settings;

/**
 * The settings of a queue's deduplication window.
 *
 * @param windowMillis for how long after a message others with its id are discarded as duplicates; 0 if the queue does
 *     not deduplicate
 */
public record DeduplicationSettings(long windowMillis, IdSource ids) {
    public static final DeduplicationSettings NONE = new DeduplicationSettings(0, IdSource.DEFAULT);

    public boolean isEnabled() {
        return windowMillis > 0;
    }
}
