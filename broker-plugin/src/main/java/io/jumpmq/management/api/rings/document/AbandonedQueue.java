package io.jumpmq.management.api.rings.document;

/**
 * A queue that has messages and no consumer, while other queues of its ring have consumers.
 *
 * @param milliseconds how long it has had messages and no consumer
 * @param command the command that retires it
 */
public record AbandonedQueue(String queue, long messages, long milliseconds, boolean expiryDeferred, String command) {}
