package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Shows that {@link ReplacedLeaderInvariant} can fail, by reporting deliveries that a leader which is cut off does not make. */
class ReplacedLeaderInvariantTest extends ReplicationScenario {
    @Test
    void aDeliveryMoreThanTenSecondsAfterTheReplacementFails() throws IOException {
        start(3);
        ReplacedLeaderInvariant invariant = new ReplacedLeaderInvariant(cluster, new EventCounts());
        cluster.afterEachTick(() -> {
            invariant.catalogChanged();
            invariant.update();
        });
        faults.isolate(leader);
        cluster.await("the replacement", () -> invariant.on(leader, queue.name) != null);

        cluster.run(9_500);
        assertThat(invariant.checkDelivery(leader, queue.name)).isNotNull();

        cluster.run(1_000);
        assertThat(invariant.checkDelivery(follower, queue.name)).isNull();
        assertThatThrownBy(() -> invariant.checkDelivery(leader, queue.name))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("the replaced leader of q");
    }
}
