package io.jumpmq.cli.ring;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.jumpmq.cli.common.Table;
import io.jumpmq.management.api.rings.document.Scaling;
import io.jumpmq.text.Amounts;

/**
 * What {@code --minimal} has made of the wanted weights, as text and as a part of a command's JSON.
 *
 * @param relative whether the wanted shares depend on weights that the command does not name
 * @param repeated whether the ring's last change has already had this command's effect
 */
record ScalingReport(@JsonUnwrapped Scaling scaling, boolean relative, boolean repeated) {
    String text() {
        Table table = new Table().alignRight(1).alignRight(2).add("destination", "wanted", "scaled");
        for (Scaling.Weight one : scaling.weights()) {
            table.add(
                    RingReport.cell(RingFile.name(one.name())),
                    String.valueOf(one.wanted()),
                    String.valueOf(one.weight()));
        }
        return "\nWeights with --minimal\n" + table.text() + rounding(scaling.roundingError()) + repetition()
                + MovedTraffic.warningLines(scaling.warnings());
    }

    private static String rounding(double error) {
        return error == 0
                ? "There is no error from rounding.\n"
                : "The error from rounding is at most " + Amounts.percent(error) + " of a destination's share.\n";
    }

    private String repetition() {
        if (repeated) {
            return "The ring's last change has already scaled these weights. To get other shares, name every"
                    + " destination.\n";
        }
        return relative
                ? "The other destinations count with their present weights. In a script, name every destination, so"
                        + " that each run gives the same shares.\n"
                : "";
    }
}
