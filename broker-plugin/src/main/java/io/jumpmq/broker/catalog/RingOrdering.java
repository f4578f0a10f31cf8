package io.jumpmq.broker.catalog;

import io.jumpmq.value.FieldTable;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a ring whose changes keep each key in order.
 *
 * @param timeoutMillis a {@link RingWait} ends when it has made no progress for this long; 0: never
 */
public record RingOrdering(long timeoutMillis) {
    public static final RingOrdering DEFAULT = new RingOrdering(30_000);

    /** Null if the ring is not ordered. */
    public static @Nullable RingOrdering of(FieldTable arguments, EffectivePolicy policy) {
        if (!Boolean.TRUE.equals(RingSettings.setting(RingSettings.ORDERED, arguments, policy))) {
            return null;
        }
        return RingSettings.setting(RingSettings.TIMEOUT, arguments, policy) instanceof Long millis
                ? new RingOrdering(millis)
                : DEFAULT;
    }
}
