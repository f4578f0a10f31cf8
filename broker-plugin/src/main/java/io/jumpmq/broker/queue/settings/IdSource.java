package io.jumpmq.broker.queue.settings;

import org.jspecify.annotations.Nullable;

/**
 * Where a queue's deduplication window finds the id of a message.
 *
 * @param header the header that holds the id. If null, {@link #DEFAULT_HEADER} is used, or else the message id property
 */
public record IdSource(@Nullable String header) {
    public static final String DEFAULT_HEADER = "x-deduplication-header";
    public static final IdSource DEFAULT = new IdSource(null);
}
