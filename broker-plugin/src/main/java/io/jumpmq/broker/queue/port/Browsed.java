package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;

/**
 * A page of a queue's ready and unacknowledged messages.
 *
 * @param messages by position; a page that is not the last may be empty too
 * @param next the position at which the next page begins; {@code end} after the last page
 * @param end the position of the next message that is published
 */
public record Browsed(List<LogListener.Stored> messages, long next, long end) {}
