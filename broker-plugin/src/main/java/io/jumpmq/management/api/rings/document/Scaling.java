package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.jumpmq.text.Amounts;
import java.util.List;

/**
 * What a minimal change has made of the wanted weights.
 *
 * @param roundingError the largest error of a destination's share, as a part of that share
 */
public record Scaling(List<Weight> weights, double roundingError, List<Warning> warnings) {
    public record Weight(@JsonUnwrapped DestinationName name, int weightBefore, int wanted, int weight) {}

    /** The error from rounding, in words. */
    @JsonProperty(value = "description", access = JsonProperty.Access.READ_ONLY)
    public String description() {
        return roundingError == 0
                ? "There is no error from rounding."
                : "The error from rounding is at most " + Amounts.percent(roundingError) + " of a destination's share.";
    }
}
