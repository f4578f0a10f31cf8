package io.jumpmq.management.api.rings.document;

import io.jumpmq.management.http.Inline;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** An entry in the list of rings. The last two components are empty if the request does not need them, or with an earlier release. */
public record RingSummary(
        String vhost,
        String exchange,
        String algorithm,
        long seed,
        @Inline RingHead head,
        int destinations,
        boolean ordered,
        @Nullable Double downShare,
        Optional<List<AbandonedQueue>> abandoned,
        @Inline Optional<RingCondition> condition) {}
