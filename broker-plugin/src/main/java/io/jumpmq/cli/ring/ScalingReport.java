package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.management.api.rings.MinimalChange;
import java.util.Locale;

/** Formats what {@code --minimal} has made of the wanted weights. */
final class ScalingReport {
    /** Whether the wanted shares depend on weights that the command does not name. */
    static final String RELATIVE = "relative";

    /** Whether the ring's last change has already had this command's effect. */
    static final String REPEATED = "repeated";

    private ScalingReport() {}

    /** Describes the scaling in a preview; empty if there is none. */
    static String text(JsonNode preview) {
        JsonNode scaling = preview.path(MinimalChange.FIELD);
        if (scaling.isMissingNode()) {
            return "";
        }
        JsonNode weights = scaling.path("weights");
        int width = RingReport.nameWidth(
                weights.valueStream().map(RingReport::nameOf).toList());
        StringBuilder text = new StringBuilder("\nWeights with --minimal\n")
                .append(RingReport.padded("destination", width))
                .append("  wanted  scaled\n");
        for (JsonNode one : weights) {
            text.append(RingReport.padded(RingReport.nameOf(one), width))
                    .append(String.format(
                            Locale.ROOT,
                            "  %6d  %6d\n",
                            one.path("wanted").asInt(),
                            one.path("weight").asInt()));
        }
        return text
                + rounding(scaling.path("rounding_error").asDouble())
                + repetition(scaling)
                + MovedTraffic.warningLines(scaling);
    }

    private static String rounding(double error) {
        return error == 0
                ? "There is no error from rounding.\n"
                : "The error from rounding is at most " + RingReport.percent(error) + " of a destination's share.\n";
    }

    private static String repetition(JsonNode scaling) {
        if (scaling.path(REPEATED).asBoolean()) {
            return "The ring's last change has already scaled these weights. To get other shares, name every"
                    + " destination.\n";
        }
        return scaling.path(RELATIVE).asBoolean()
                ? "The other destinations count with their present weights. In a script, name every destination, so"
                        + " that each run gives the same shares.\n"
                : "";
    }
}
