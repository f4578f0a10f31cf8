package io.jumpmq.cli.ring;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.jumpmq.cli.common.Table;
import io.jumpmq.management.api.rings.document.Scaling;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What {@code --minimal} has made of the wanted weights, as text and as a part of a command's JSON.
 *
 * @param relative whether the wanted shares depend on weights that the command does not name
 * @param repeated whether the ring's last change has already had this command's effect
 */
record ScalingReport(@JsonUnwrapped Scaling scaling, boolean relative, boolean repeated) {
    String text() {
        Map<String, List<String>> rows = new LinkedHashMap<>();
        scaling.weights()
                .forEach(one -> rows.put(
                        RingFile.name(one.name()),
                        List.of(String.valueOf(one.wanted()), String.valueOf(one.weight()))));
        String table = ShortLists.table(
                new Table().alignRight(1).alignRight(2).add("destination", "wanted", "scaled"),
                rows.keySet(),
                name -> rows.getOrDefault(name, List.of()));
        return "\nWeights with --minimal\n" + table + scaling.description() + "\n" + repetition()
                + MovedTraffic.warningLines(scaling.warnings());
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
