package io.jumpmq.broker.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishSource;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import org.junit.jupiter.api.Test;

/** Tests the fence of a queue whose node has stalled, and so has a catalog that lacks the latest failover. */
class TransferFenceTest {
    private static final long SUCCESSOR = 1_000;

    private final ClusterRecord cluster = new ClusterRecord();
    private final TransferFence fence = new TransferFence(cluster);
    private final long known = cluster.availability().version();

    private boolean refuses(long origin, long availability) {
        Message message = BasicFormat.INSTANCE.message("ring", new byte[0], MessageProperties.NONE, new byte[0]);
        RouteVersion route = new RouteVersion(RouteVersion.CURRENT, RouteVersion.CURRENT, 1, availability);
        return fence.refuses(
                origin,
                new Publication(message, 0, 0, PublishSource.BROKER_RETRYING, 1, null, (sent, outcome) -> {})
                        .routedBy(route));
    }

    @Test
    void aReplacedSenderIsRefusedOnceItsSuccessorHasPublished() {
        assertThat(refuses(TransferFence.THIS_NODE, known)).isFalse();
        assertThat(refuses(SUCCESSOR, known + 1)).isFalse();

        assertThat(refuses(TransferFence.THIS_NODE, known)).isTrue();
        assertThat(refuses(SUCCESSOR, known + 1)).isFalse();
    }

    @Test
    void aSenderThatCannotBeReplacedFencesNoOther() {
        assertThat(refuses(SUCCESSOR, RouteVersion.CURRENT)).isFalse();

        assertThat(refuses(TransferFence.THIS_NODE, known)).isFalse();
    }
}
