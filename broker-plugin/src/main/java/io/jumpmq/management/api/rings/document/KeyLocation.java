package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import org.jspecify.annotations.Nullable;

/**
 * Where a ring routes a key: the document of {@code /locate}.
 *
 * @param node null for an exchange
 */
public record KeyLocation(
        String key,
        String algorithm,
        long seed,
        String hash,
        int bucket,
        int bucketCount,
        @JsonUnwrapped DestinationName name,
        @Nullable String node,
        String state,
        long epoch) {}
