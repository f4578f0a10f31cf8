package io.jumpmq.cli.demo;

import static io.jumpmq.cli.demo.FloodedFleet.SMALL_TENANTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.demo.FloodedFleet.Reading;
import org.junit.jupiter.api.Test;

/** Tests the measurements of {@code demo tenants}. The test sets the clock. */
class FloodedFleetTest {
    private static final int FLOOD_KEY = SMALL_TENANTS;

    private long nowMillis;
    private final FloodedFleet fleet = new FloodedFleet(10, () -> nowMillis);

    private void publish(int... keys) {
        for (int key : keys) {
            fleet.publishing(key);
            nowMillis += 100;
        }
    }

    @Test
    void theFloodCountsInTheBacklogButNotInTheWaitingTime() {
        publish(FLOOD_KEY, 1, 2);
        fleet.process(1, 1, 1);

        assertThat(fleet.read()).isEqualTo(new Reading(2, 100, 200, 0));
    }

    @Test
    void onlyTheFloodFailsInTheOutage() {
        publish(FLOOD_KEY, 1);
        fleet.setFloodFails(true);

        assertThat(fleet.process(1, FLOOD_KEY, 0)).isFalse();
        assertThat(fleet.process(1, 1, 1)).isTrue();
        assertThat(fleet.read()).isEqualTo(new Reading(1, 0, 100, 1));
    }
}
