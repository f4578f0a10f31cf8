package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** An entry in the list of rings. The last two components are left out if the request does not need them. */
public record RingSummary(
        String vhost,
        String exchange,
        String algorithm,
        long seed,
        @JsonUnwrapped RingHead head,
        int destinations,
        boolean ordered,
        @Nullable Double downShare,
        Optional<List<AbandonedQueue>> abandoned,
        @JsonUnwrapped @Nullable RingCondition condition) {}
