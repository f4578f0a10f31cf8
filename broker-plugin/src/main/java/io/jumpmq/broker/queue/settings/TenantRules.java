package io.jumpmq.broker.queue.settings;

/**
 * The rules that are in effect for one tenant of an elastic queue.
 *
 * @param weight its share of the consumers' time, relative to other tenants with work
 * @param maxLength the most ready messages, or {@link DeliveryLimits#UNLIMITED}
 * @param pausedUntilMillis the end of an operator's pause: {@link #NOT_PAUSED}, a time, or {@link Long#MAX_VALUE}
 */
public record TenantRules(double weight, DeliveryLimits limits, int maxLength, long pausedUntilMillis) {
    public static final long NOT_PAUSED = Long.MIN_VALUE;
    public static final TenantRules DEFAULT =
            new TenantRules(1, DeliveryLimits.NONE, DeliveryLimits.UNLIMITED, NOT_PAUSED);
}
