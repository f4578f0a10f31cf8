package io.jumpmq.broker.queue.settings;

/**
 * The settings of a queue's deduplication window.
 *
 * @param windowMillis for how long after a message others with its id are discarded as duplicates; 0 if the queue does
 *     not deduplicate
 * @param sparesRetries whether a repeated id is accepted while a consumer holds its message, because it may be that
 *     consumer's retry. That holds unless the user has set the window
 */
public record DeduplicationSettings(long windowMillis, IdSource ids, boolean sparesRetries) {
    public static final DeduplicationSettings NONE = new DeduplicationSettings(0, IdSource.DEFAULT, false);

    public boolean isEnabled() {
        return windowMillis > 0;
    }
}
