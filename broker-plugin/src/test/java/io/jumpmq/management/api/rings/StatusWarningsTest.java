package io.jumpmq.management.api.rings;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.management.api.rings.document.DestinationName;
import io.jumpmq.management.api.rings.document.DestinationState;
import io.jumpmq.management.api.rings.document.StatusDocument.Destination;
import io.jumpmq.management.api.rings.document.Warning;
import java.util.List;
import org.junit.jupiter.api.Test;

class StatusWarningsTest {
    private static Destination queue(String name, String state, int weight) {
        DestinationState described =
                DestinationState.withoutBacklog(DestinationName.of(name, false), "n1", state, null, false);
        return new Destination(described, weight, weight / 2.0, 0, null, 0, false, 0, null, null);
    }

    private static List<String> warnings(Destination... all) {
        return StatusWarnings.ofDestinations(List.of(all)).map(Warning::message).toList();
    }

    @Test
    void aWeightOfZeroIsAdvisedIfAnotherDestinationCanTakeTheKeys() {
        assertThat(warnings(queue("a", "down", 1), queue("b", "running", 1)))
                .singleElement()
                .asString()
                .endsWith("Start the nodes, or set these weights to 0 to send the keys elsewhere");
    }

    @Test
    void noWeightIsAdvisedIfAllKeysAreDown() {
        assertThat(warnings(queue("a", "down", 1), queue("b", "down", 1), queue("drained", "running", 0)))
                .singleElement()
                .asString()
                .startsWith("100.0% of all keys")
                .endsWith("Start the nodes");
    }
}
