package io.jumpmq.management.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AvailabilityTest {
    private final Availability availability = new Availability();

    @Test
    void aDrainedNodeStaysDrainedWhenItRegainsAQuorum() {
        availability.drain();
        availability.pauseInMinority(true);
        availability.pauseInMinority(false);
        assertThat(availability.whyNot()).contains("drained");
    }

    @Test
    void aRevivedNodeStaysPausedWhileItHasNoQuorum() {
        availability.pauseInMinority(true);
        availability.drain();
        availability.revive();
        assertThat(availability.whyNot()).contains("has lost quorum");
        availability.pauseInMinority(false);
        assertThat(availability.whyNot()).isEmpty();
    }
}
