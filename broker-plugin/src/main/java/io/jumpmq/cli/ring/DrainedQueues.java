package io.jumpmq.cli.ring;

import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.management.api.rings.StartupQueues;
import java.util.List;
import java.util.Set;

/**
 * Tells whether the queues of a drain will stay off their ring.
 *
 * @param status the broker's document of the ring before the drain
 * @param retires whether the drain retires the queues, which leaves their pins as they are
 * @param deletes whether the drain deletes the queues, which ends their pins
 */
record DrainedQueues(JsonNode status, List<String> queues, boolean retires, boolean deletes) {
    /** The ring's document without the pins that the drain ends, so that a preview does not promise them. */
    JsonNode withLastingPins() {
        JsonNode copy = status.deepCopy();
        for (JsonNode destination : copy.path("destinations")) {
            if (deletes && queues.contains(RingReport.nameOf(destination)) && destination instanceof ObjectNode one) {
                one.put("pinned", false);
            }
        }
        return copy;
    }

    /** A line about the queues that a node's start will bind again; empty if there are none. */
    String warning() {
        Set<String> inFile = status.path(StartupQueues.FIELD)
                .valueStream()
                .map(JsonNode::asText)
                .collect(toSet());
        Set<String> keptOff = keptOffByPins();
        List<String> returning = queues.stream()
                .filter(queue -> inFile.contains(queue) && !keptOff.contains(queue))
                .toList();
        return returning.isEmpty()
                ? ""
                : "WARNING: load_definitions binds these queues, so its next import will bring them back, unless you"
                        + " have removed them from the file on every node since that node started: "
                        + RingReport.printable(String.join(", ", returning)) + ".\n";
    }

    /** The destinations that will be pinned at the weight 0. */
    private Set<String> keptOffByPins() {
        Set<String> onRing = status.path("destinations")
                .valueStream()
                .map(RingReport::nameOf)
                .collect(toSet());
        return status.path("pins")
                .valueStream()
                .filter(pin -> !deletes
                        && (pin.path("weight").asInt() == 0 || (!retires && onRing.contains(RingReport.nameOf(pin)))))
                .map(RingReport::nameOf)
                .collect(toSet());
    }
}
