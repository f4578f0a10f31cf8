package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.LostOrder.Cause;
import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.metrics.QueueEvent;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Timeouts of chained ring waits. A key of an ordered ring moves from queue a through b, c and d to e, and a never
 * settles its message.
 */
class ChainedWaitsTest extends SimulatedRing {
    /** The state of the queues in the middle of the chain. */
    enum Middle {
        WITHOUT_CONSUMERS,
        WITH_HANGING_CONSUMERS,
        FIRST_IS_EMPTY,
        FIRST_IS_DELETED
    }

    private RingClient startChain(Middle middle) throws IOException {
        start(Map.of());
        for (String queue : QUEUES.subList(1, QUEUES.size())) {
            moveTo(queue);
            if (middle != Middle.FIRST_IS_EMPTY || !queue.equals("b")) {
                publish(queue);
            }
        }
        if (middle == Middle.FIRST_IS_DELETED) {
            delete("b");
        } else if (middle == Middle.WITH_HANGING_CONSUMERS) {
            List.of("b", "c", "d").forEach(queue -> connect().consume(queue, 1));
        }
        return consume("e");
    }

    private List<LostOrder> lostOrders() {
        return node.vhost().ringWaits().lostOrders(RING);
    }

    @ParameterizedTest
    @EnumSource
    void aChainOfRingWaitsEndsAfterOneTimeout(Middle middle) throws IOException {
        RingClient last = startChain(middle);
        run(TIMEOUT_MILLIS - 1_000);
        assertThat(last.held()).isEmpty();

        run(1_000 + TIMEOUT_MILLIS / 4);

        assertThat(last.held()).containsExactly("e");
        assertThat(node.vhost().ringWaits().all()).isEmpty();
        assertThat(events(QueueEvent.WaitTimedOut.class)).hasSize(1);
        assertThat(events(QueueEvent.ChainTimedOut.class)).hasSize(1);
    }

    @Test
    void aQueueThatSettlesAMessageAfterItsOwnWaitTimedOutGetsAFullTimeout() throws IOException {
        start(Map.of());
        moveTo("b");
        publish("first");
        publish("second");
        moveTo("c");
        publish("third");
        RingClient b = consume("b");
        RingClient c = consume("c");
        run(TIMEOUT_MILLIS);

        ack(b, "first");
        run(TIMEOUT_MILLIS - 1_000);
        assertThat(c.held()).isEmpty();
        ack(b, "second");

        ack(c, "third");
        assertThat(lostOrders()).extracting(LostOrder::queue).containsExactly("a");
    }

    @Test
    void allWaitsForAStalledQueueTimeOutTogether() throws IOException {
        start(Map.of());
        QUEUES.subList(1, QUEUES.size()).forEach(this::bind);

        run(TIMEOUT_MILLIS + 300);

        assertThat(node.vhost().ringWaits().all()).isEmpty();
        assertThat(events(QueueEvent.WaitTimedOut.class)).hasSize(1);
        assertThat(lostOrders()).hasSize(4);
    }

    @Test
    void theCatalogRecordsEachLossOfOrderingUntilTheRingIsDeleted() throws IOException {
        startChain(Middle.WITHOUT_CONSUMERS);
        Catalog lagging = new Catalog(node.broker().catalog().exchangeTypes(), CatalogObserver.NONE);
        lagging.applyAll(node.broker().catalog().snapshot());
        long began = node.nowMillis();
        run(2 * TIMEOUT_MILLIS);
        moveTo("a");
        command(new Command.ReleaseRing(VHOST, RING));

        crash();

        assertThat(lostOrders())
                .extracting(LostOrder::queue, LostOrder::cause)
                .containsExactly(
                        tuple("e", Cause.RELEASED),
                        tuple("d", Cause.CHAIN),
                        tuple("c", Cause.CHAIN),
                        tuple("b", Cause.STALLED),
                        tuple("a", Cause.STALLED));
        assertThat(lostOrders()).allMatch(lost -> lost.atMillis() > began);
        lagging.applyAll(
                CatalogDifference.between(lagging, node.broker().catalog().snapshot()));
        assertThat(lagging.vhost(VHOST).ringWaits().lostOrders(RING)).isEqualTo(lostOrders());

        command(new Command.DeleteExchange(VHOST, RING, false));
        assertThat(lostOrders()).isEmpty();
    }

    private void declareRingAgain() {
        command(new Command.DeleteExchange(VHOST, RING, false));
        command(RingCatalogCommands.declareRing(node, TIMEOUT_MILLIS));
    }

    @Test
    void aWaitThatOutlastsItsRingIsNotRecordedForANewRingOfTheSameName() throws IOException {
        start(Map.of());
        moveTo("b");
        publish("new");
        RingClient consumer = consume("b");
        declareRingAgain();
        run(1_000);
        assertThat(consumer.held()).isEmpty();
        run(TIMEOUT_MILLIS);
        assertThat(consumer.held()).containsExactly("new");
        assertThat(lostOrders()).isEmpty();
    }

    @Test
    void aNodeThatCatchesUpBySnapshotForgetsTheLostOrderOfADeletedRing() throws IOException {
        start(Map.of());
        moveTo("b");
        run(TIMEOUT_MILLIS + 1_000);
        Catalog catalog = node.broker().catalog();
        Catalog lagging = new Catalog(catalog.exchangeTypes(), CatalogObserver.NONE);
        lagging.applyAll(catalog.snapshot());
        assertThat(lagging.vhost(VHOST).ringWaits().lostOrders(RING)).hasSize(1);

        declareRingAgain();
        moveTo("b");
        lagging.applyAll(CatalogDifference.between(lagging, catalog.snapshot()));
        assertThat(lagging.vhost(VHOST).ringWaits().lostOrders(RING)).isEmpty();
        assertThat(CatalogDifference.between(lagging, catalog.snapshot())).isEmpty();
    }
}
