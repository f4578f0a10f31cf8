package io.jumpmq.broker.queue.settings;

import org.jspecify.annotations.Nullable;

/**
 * Limits on the deliveries of a queue, or of one tenant, to all consumers together.
 *
 * @param rate null for no limit
 * @param maxUnacked the most unsettled deliveries, or {@link #UNLIMITED}
 */
public record DeliveryLimits(@Nullable Rate rate, int maxUnacked) {
    public static final int UNLIMITED = Integer.MAX_VALUE;
    public static final DeliveryLimits NONE = new DeliveryLimits(null, UNLIMITED);
}
