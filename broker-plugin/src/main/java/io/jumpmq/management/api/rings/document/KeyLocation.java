package io.jumpmq.management.api.rings.document;

import io.jumpmq.management.http.Inline;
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
        @Inline DestinationName name,
        @Nullable String node,
        String state,
        long epoch) {}
