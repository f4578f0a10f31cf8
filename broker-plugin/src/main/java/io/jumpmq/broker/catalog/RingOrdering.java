package io.jumpmq.broker.catalog;

import io.jumpmq.value.FieldTable;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a ring whose changes keep each key in order.
 *
 * @param isRequested whether the ring has {@code x-ordered=true} or that policy. Otherwise it is ordered only by default
 * @param explicitTimeoutMillis the value of {@code x-ordered-timeout} or of that policy key; empty if the ring has neither
 */
public record RingOrdering(boolean isRequested, OptionalLong explicitTimeoutMillis) {
    /** The ordering of a ring without settings. */
    public static final RingOrdering DEFAULT = new RingOrdering(false, OptionalLong.empty());

    private static final long DEFAULT_TIMEOUT_MILLIS = 30_000;

    /** Null if the ring is not ordered. */
    static @Nullable RingOrdering of(FieldTable arguments, EffectivePolicy policy) {
        Object ordered = RingSettings.setting(RingSettings.ORDERED, arguments, policy);
        if (Boolean.FALSE.equals(ordered)) {
            return null;
        }
        return new RingOrdering(
                Boolean.TRUE.equals(ordered),
                RingSettings.setting(RingSettings.TIMEOUT, arguments, policy) instanceof Long millis
                        ? OptionalLong.of(millis)
                        : OptionalLong.empty());
    }

    /** Whether the application has asked for the order of this queue's keys, by a setting of the ring or of the queue. */
    public boolean isRequestedFor(QueueRecord queue) {
        return isRequested || queue.isElastic() || queue.hasSingleActiveConsumer();
    }

    /**
     * Whether a queue holds back the keys that it gains. An exclusive or auto-delete queue does so only if the ring asks for order,
     * because its consumer could finish all that it gets and leave, and the waiting messages would be deleted unseen.
     */
    public boolean appliesTo(QueueRecord gaining) {
        return isRequested || !(gaining.isExclusive() || gaining.autoDelete());
    }

    /** How long a {@link RingWait} that can time out may make no progress; 0 for no limit. */
    public long timeoutMillis() {
        return explicitTimeoutMillis.orElse(DEFAULT_TIMEOUT_MILLIS);
    }
}
