package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import org.jspecify.annotations.Nullable;

/**
 * A retirement, in the ring's document and in that of {@code /retirements}.
 *
 * @param bindDeferred whether the queue was bound again, and returns to the ring afterwards
 * @param expiryDeferred whether the queue does not expire until it is empty
 */
public record RetiringQueue(
        String queue,
        long epoch,
        boolean detour,
        boolean bindDeferred,
        boolean expiryDeferred,
        @JsonUnwrapped Progress progress) {
    /**
     * What the queue's leader reports. The counts are null while it reports nothing.
     *
     * @param obstacle why no message moves now; null if nothing prevents that
     */
    public record Progress(
            @Nullable Long moved,
            @Nullable Long messages,
            @Nullable String obstacle,
            boolean blocked) {}
}
