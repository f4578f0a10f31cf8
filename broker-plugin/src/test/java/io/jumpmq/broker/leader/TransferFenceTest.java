package io.jumpmq.broker.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishSource;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the fence of a queue. Its node may have stalled, and then has a catalog that lacks the latest failover. */
class TransferFenceTest {
    private static final long SUCCESSOR = 1_000;

    private final ClusterRecord cluster = new ClusterRecord();
    private final TransferFence fence = new TransferFence(cluster);
    private final long known = cluster.availability().version();

    private static Publication publish(PublishSource source, RouteVersion route) {
        Message message = BasicFormat.INSTANCE.message("ring", new byte[0], MessageProperties.NONE, new byte[0]);
        return new Publication(message, 0, 0, source, 1, null, (sent, outcome) -> {}).routedBy(route);
    }

    private static RouteVersion round(long round) {
        return new RouteVersion(RouteVersion.CURRENT, RouteVersion.CURRENT, round);
    }

    private static Publication ofTransfer(RouteVersion route) {
        return publish(PublishSource.BROKER_RETRYING, route);
    }

    private boolean refuses(long origin, long availability) {
        return fence.refuses(
                origin, ofTransfer(new RouteVersion(RouteVersion.CURRENT, RouteVersion.CURRENT, 1, availability)));
    }

    @Test
    void aRefusalEndsOnlyThatRoundOfThatOrigin() {
        fence.noteRefusal(SUCCESSOR, ofTransfer(round(1)));
        fence.noteRefusal(SUCCESSOR, ofTransfer(round(2)));

        assertThat(fence.refuses(SUCCESSOR, ofTransfer(round(1)))).isTrue();
        assertThat(fence.refuses(SUCCESSOR, ofTransfer(round(2)))).isTrue();
        assertThat(fence.refuses(SUCCESSOR, ofTransfer(round(3)))).isFalse();
        assertThat(fence.refuses(TransferFence.THIS_NODE, ofTransfer(round(1)))).isFalse();
    }

    @Test
    void aPublishIsRefusedIfAnEarlierLeaderHasEndedItsRound() {
        assertThat(fence.refuses(SUCCESSOR, ofTransfer(round(1).asStale()))).isTrue();
    }

    @Test
    void theRefusalOfAClientsPublishOrADeadLetterStopsNoLaterOne() {
        for (Publication other : List.of(
                publish(PublishSource.CLIENT, round(1)), publish(PublishSource.BROKER_RETRYING, RouteVersion.NONE))) {
            fence.noteRefusal(SUCCESSOR, other);
            assertThat(fence.refuses(SUCCESSOR, other)).isFalse();
        }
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

    @Test
    void aClientsPublishIsNoConcernOfTheFenceEvenIfItsRouteIsStale() {
        assertThat(fence.refuses(SUCCESSOR, publish(PublishSource.CLIENT, round(1).asStale())))
                .isFalse();
    }
}
