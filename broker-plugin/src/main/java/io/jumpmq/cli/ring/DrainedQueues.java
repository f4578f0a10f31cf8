package io.jumpmq.cli.ring;

import static java.util.stream.Collectors.toSet;

import io.jumpmq.management.api.rings.document.DestinationName;
import io.jumpmq.management.api.rings.document.StatusDocument;
import java.util.List;
import java.util.Set;

/**
 * Tells whether the queues of a drain will stay off their ring.
 *
 * @param status the broker's document of the ring before the drain
 * @param retires whether the drain retires the queues, which leaves their pins as they are
 * @param deletes whether the drain deletes the queues, which ends their pins
 */
record DrainedQueues(StatusDocument status, List<String> queues, boolean retires, boolean deletes) {

    /** A line about the queues that a node's start will bind again; empty if there are none. */
    String warning() {
        Set<String> inFile = Set.copyOf(status.loadDefinitionsQueues());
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
        Set<DestinationName> onRing = status.destinations().stream()
                .map(StatusDocument.Destination::name)
                .collect(toSet());
        return status.pins().stream()
                .filter(pin -> !deletes && (pin.weight() == 0 || (!retires && onRing.contains(pin.name()))))
                .map(pin -> RingFile.name(pin.name()))
                .collect(toSet());
    }
}
