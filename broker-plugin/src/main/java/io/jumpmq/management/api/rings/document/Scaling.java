package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;

/**
 * What a minimal change has made of the wanted weights.
 *
 * @param roundingError the largest error of a destination's share, as a part of that share
 */
public record Scaling(List<Weight> weights, double roundingError, List<Warning> warnings) {
    public record Weight(@JsonUnwrapped DestinationName name, int weightBefore, int wanted, int weight) {}
}
