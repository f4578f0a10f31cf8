package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.LostOrder.Cause;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules of {@link RingWaitRulesTest} that need other nodes. All keys move from queue a, on the node {@code leader}, to queue b. */
@Tag("slow")
class RingWaitRulesClusterTest extends ReplicationScenario {
    private static final List<String> QUEUES = List.of("a", "b");

    private final List<RingClient> clients = new ArrayList<>();

    /** It has queue b and all clients. */
    private ClusteredNode stable;

    private RingClient publisher;

    private void start(String type) throws IOException {
        cluster.start(3, node -> {});
        stable = cluster.nodes().get(0);
        leader = cluster.nodes().get(1);
        cluster.command(stable, RingCatalogCommands.declareRing(stable.broker(), Map.of()));
        cluster.command(leader, RingCatalogCommands.declareQueue(leader.broker(), "a", Map.of("x-queue-type", type)));
        cluster.command(stable, RingCatalogCommands.declareQueue(stable.broker(), "b", Map.of()));
        moveTo("b");
        moveTo("a");
        publisher = connect();
        pass(1);
    }

    private RingClient connect() {
        RingClient client = new RingClient(stable.broker(), clients.size() + 1);
        clients.add(client);
        return client;
    }

    private void moveTo(String queue) {
        cluster.command(stable, RingCatalogCommands.moveTo(QUEUES, queue));
    }

    private void pass(int seconds) {
        for (int second = 0; second < seconds; second++) {
            cluster.nodes().stream()
                    .filter(ClusteredNode::hasBegun)
                    .forEach(node -> node.broker().broker().queues().reviewConsumers());
            cluster.run(1_000);
            clients.stream().filter(RingClient::isOpen).forEach(RingClient::listen);
        }
    }

    private void visitA() {
        RingClient consumer = connect().consume("a", 1);
        pass(1);
        consumer.close();
        pass(1);
    }

    private void publish(String body) {
        publisher.publish("key", body);
        pass(1);
    }

    @Test
    void aClientOfAnotherNodeCannotDeleteAQueueThatOnlyLooksEmpty() throws IOException {
        start("classic");
        moveTo("b");
        connect().consume("b", 1);
        publish("old");
        moveTo("a");
        connect().consume("a", 1);
        publish("new");

        connect().delete("a");
        pass(1);

        assertThat(stable.broker().vhost().queue("a")).isNotNull();
    }

    private List<Cause> lostOrders() {
        return stable.broker().vhost().ringWaits().lostOrders(RING).stream()
                .map(LostOrder::cause)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"false, STALLED", "true, UNREACHABLE"})
    void aQueueThatHasLongBeenDeadDelaysNothing(boolean losesNode, Cause cause) throws IOException {
        start("classic");
        RingClient consumer = connect().consume("b", 1);
        visitA();
        publish("old");
        if (losesNode) {
            faults.crash(leader);
        }
        pass(45);

        moveTo("b");
        publish("new");

        assertThat(consumer.held()).containsExactly("new");
        assertThat(lostOrders()).containsExactly(cause);
    }

    @Test
    void aWaitForAnUnreachableQueueCountsOnlyWhileTheRingHasClients() throws IOException {
        start("classic");
        visitA();
        publish("old");
        faults.crash(leader);
        pass(10);
        moveTo("b");
        publish("new");
        pass(35);

        RingClient consumer = connect().consume("b", 1);
        pass(27);
        assertThat(consumer.held()).isEmpty();

        pass(6);
        assertThat(consumer.held()).containsExactly("new");
    }

    @ParameterizedTest
    @CsvSource({
        "quorum, true, true",
        "quorum, true, false",
        "quorum, false, true",
        "classic, true, false",
        "classic, false, false"
    })
    void aNewLeaderKnowsWhetherItsQueueHasHadAConsumer(String type, boolean hadConsumer, boolean crashes)
            throws IOException {
        start(type);
        moveTo("b");
        pass(1);
        moveTo("a");
        if (hadConsumer) {
            visitA();
        }
        publish("old");
        ClusteredNode third = cluster.nodes().get(2);
        if (crashes) {
            faults.crash(leader);
        } else if (type.equals("quorum")) {
            cluster.command(stable, new Command.TransferLead(VHOST, "a", third.id()));
        } else {
            cluster.command(stable, new Command.MoveQueue(VHOST, "a", third.id()));
        }
        pass(10);
        assertThat(stable.broker().vhost().queue("a").leaderNode().node()).isNotEqualTo(leader.id());
        RingClient consumer = connect().consume("b", 1);

        moveTo("b");
        publish("new");
        pass(3);

        assertThat(consumer.held()).hasSize(hadConsumer ? 0 : 1);
        assertThat(lostOrders()).isEmpty();
    }
}
