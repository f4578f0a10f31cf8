package io.jumpmq.broker.catalog;

import io.jumpmq.value.FieldTable;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a ring whose changes keep each key in order.
 *
 * @param timeoutMillis a {@link Drain} ends when it has made no progress for this long; 0: never
 */
public record RingOrdering(long timeoutMillis) {
    public static final RingOrdering DEFAULT = new RingOrdering(30_000);

    /** Null if the ring is not ordered. An argument overrides the policy. */
    static @Nullable RingOrdering of(FieldTable arguments, EffectivePolicy policy) {
        if (!Boolean.TRUE.equals(setting("ordered", arguments, policy))) {
            return null;
        }
        return setting("ordered-timeout", arguments, policy) instanceof Number millis && millis.longValue() >= 0
                ? new RingOrdering(millis.longValue())
                : DEFAULT;
    }

    private static @Nullable Object setting(String key, FieldTable arguments, EffectivePolicy policy) {
        Object argument = arguments.get("x-" + key);
        return argument == null ? policy.definition().get(key) : TextValues.parse(argument);
    }
}
