package io.jumpmq.broker.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.Origin;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StampsTest {
    @Test
    void theOriginThatResumedLongestAgoIsDroppedWhenThereAreTooManyOrigins() {
        Stamps stamps = new Stamps();
        NodeId node = new NodeId(new UUID(1, 1));
        for (int i = 0; i <= Stamps.MAX_ORIGINS; i++) {
            stamps.resume(new Stamps.History(new Origin(i, node, i, Stamps.MAX_ORIGINS + 1)));
        }
        assertThat(stamps.of(0)).isNull();
        assertThat(stamps.of(1)).isNotNull();
    }
}
