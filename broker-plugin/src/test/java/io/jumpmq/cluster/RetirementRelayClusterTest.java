package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.simulation.SimulatedNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The quorum queue a of an ordered ring has a backlog and no consumer. Its replacement b, led by another node, waits
 * for it. A fault strikes while b relays that backlog to its consumer.
 */
@Tag("slow")
class RetirementRelayClusterTest extends ReplicationScenario {
    private static final int KEYS = 12;

    enum Fault {
        NONE,
        BROKEN_LINK,
        CRASH_OF_RETIRING_LEADER,
        STALL_OF_RETIRING_LEADER,
        CRASH_OF_RELAYING_LEADER,
        STALL_OF_RELAYING_LEADER
    }

    private final List<String> processed = new ArrayList<>();
    private RingClient publisher;
    private RingClient consumer;
    private int published;

    private void publish() {
        String key = "k" + published % KEYS;
        publisher.publish(key, key + " " + published++);
    }

    private void work(boolean publishes) {
        if (publishes) {
            publish();
        }
        cluster.run(50);
        publisher.listen();
        consumer.listen();
        if (!consumer.held().isEmpty()) {
            processed.add(consumer.ack());
        }
    }

    @ParameterizedTest
    @EnumSource
    void eachKeyStaysInOrder(Fault fault) throws IOException {
        cluster.start(3, node -> {});
        ClusteredNode stable = cluster.nodes().get(0);
        leader = cluster.nodes().get(1);
        ClusteredNode leaderOfB = cluster.nodes().get(2);
        Map<String, Object> quorum = Map.of("x-queue-type", "quorum");
        Policy policy = Policy.of("p", "", Policy.Target.EXCHANGES, 0, Map.of("retire-after", 1_000), false);
        cluster.command(stable, RingCatalogCommands.declareRing(stable.broker(), 30_000));
        cluster.command(stable, new Command.SetPolicy(SimulatedNode.VHOST, policy));
        cluster.command(leader, RingCatalogCommands.declareQueue(leader.broker(), "a", quorum));
        cluster.command(leaderOfB, RingCatalogCommands.declareQueue(leaderOfB.broker(), "b", quorum));
        cluster.command(stable, RingCatalogCommands.bind(stable.broker(), "a"));
        publisher = new RingClient(stable.broker(), 1);
        while (published < 100) {
            publish();
        }
        cluster.run(1_000);
        cluster.command(stable, RingCatalogCommands.bind(stable.broker(), "b"));
        consumer = new RingClient(stable.broker(), 2).consume("b", 3);
        while (processed.size() < 20) {
            assertThat(published)
                    .as("messages published before the relay begins")
                    .isLessThan(400);
            work(true);
        }

        switch (fault) {
            case NONE -> {}
            case BROKEN_LINK -> faults.breakLanes(leader, leaderOfB);
            case CRASH_OF_RETIRING_LEADER -> faults.crash(leader);
            case STALL_OF_RETIRING_LEADER -> faults.stall(leader, 8_000);
            case CRASH_OF_RELAYING_LEADER -> faults.crash(leaderOfB);
            case STALL_OF_RELAYING_LEADER -> faults.stall(leaderOfB, 8_000);
        }
        for (int turn = 0; turn < 900; turn++) {
            work(turn < 400 && turn % 4 == 0);
        }

        assertThat(publisher.confirmed).hasSize(published);
        assertThat(processed).containsAll(publisher.confirmed.values());
        RetirementTest.assertInOrder(processed);
        List<String> unflagged = new ArrayList<>(processed);
        consumer.redelivered.forEach(unflagged::remove);
        assertThat(unflagged).doesNotHaveDuplicates();
        assertThat(stable.broker().vhost().retirements().of(RingClient.RING)).isEmpty();
        assertThat(stable.broker().vhost().ringWaits().lostOrders(RingClient.RING))
                .isEmpty();
    }
}
