package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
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
        @JsonUnwrapped RingHead head,
        @JsonUnwrapped StatusDocument status,
        List<int[]> buckets) {}
