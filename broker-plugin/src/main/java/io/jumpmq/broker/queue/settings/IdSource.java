package io.jumpmq.broker.queue.settings;

import org.jspecify.annotations.Nullable;

/**
 * Where a queue's deduplication window finds the id of a message.
 *
 * @param header the only header that counts; null: {@link #DEFAULT_HEADER}, or else the message id
 */
public record IdSource(@Nullable String header) {
    public static final String DEFAULT_HEADER = "x-deduplication-header";
    public static final IdSource DEFAULT = new IdSource(null);
}
