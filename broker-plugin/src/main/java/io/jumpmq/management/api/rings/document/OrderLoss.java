package io.jumpmq.management.api.rings.document;

/**
 * A wait that ended before the queue had finished its older messages, so that moved keys may be out of order.
 *
 * @param at milliseconds since 1970
 */
public record OrderLoss(long epoch, long at, String queue, String cause) {}
