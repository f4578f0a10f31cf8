package io.jumpmq.broker.queue.settings;

/** A number of deliveries in a second, a minute or an hour. */
public record Rate(long count, long periodMillis) {}
