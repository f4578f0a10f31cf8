package io.jumpmq.management.api.rings.document;

import io.jumpmq.management.http.Inline;
import java.util.List;

/**
 * A ring's whole document. The status repeats the epoch and the bucket count, which the JSON has only once.
 *
 * @param buckets the bucket array, run-length encoded as pairs of a destination's index and a length
 */
public record RingDocument(
        String vhost,
        String exchange,
        String algorithm,
        long seed,
        String hashOn,
        @Inline RingHead head,
        @Inline StatusDocument status,
        List<int[]> buckets) {}
