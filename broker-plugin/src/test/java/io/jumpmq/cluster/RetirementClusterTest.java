package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.SimulatedNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * The classic queue a has all keys of an ordered ring, and is retired: it leaves the ring, and its messages and keys
 * move to the classic queue b on another node.
 */
class RetirementClusterTest extends ReplicationScenario {
    private final List<RingClient> clients = new ArrayList<>();
    private ClusteredNode stable;
    private ClusteredNode homeOfB;
    private RingClient publisher;
    private int published;

    private void start() throws IOException {
        start(Map.of());
    }

    private void start(Map<String, Object> ofB) throws IOException {
        cluster.start(3, node -> {});
        stable = cluster.nodes().get(0);
        leader = cluster.nodes().get(1);
        homeOfB = cluster.nodes().get(2);
        cluster.command(stable, RingCatalogCommands.declareRing(stable.broker(), 0));
        cluster.command(leader, RingCatalogCommands.declareQueue(leader.broker(), "a", Map.of()));
        cluster.command(homeOfB, RingCatalogCommands.declareQueue(homeOfB.broker(), "b", ofB));
        cluster.command(
                stable, RingCatalogCommands.setWeights(List.of("a", "b"), queue -> queue.equals("a") ? 10_000 : 1));
        publisher = connect(stable.broker());
        publish(20);
        run(500);
    }

    private RingClient connect(SimulatedNode node) {
        clients.add(new RingClient(node, clients.size() + 1));
        return clients.get(clients.size() - 1);
    }

    private void publish(int count) {
        IntStream.range(0, count).forEach(i -> publisher.publish("key", Integer.toString(published++)));
    }

    private void run(long millis) {
        cluster.run(millis);
        clients.forEach(RingClient::listen);
    }

    private List<Retirement> retirements() {
        return stable.broker().vhost().retirements().of(RingClient.RING);
    }

    private void assertEndsInOrder() {
        cluster.await("the retirement has ended", () -> retirements().isEmpty());
        RingClient consumer = connect(stable.broker()).consume("b", 0);
        run(2_000);
        assertThat(publisher.confirmed).hasSize(published);
        assertThat(consumer.held().stream().distinct()).containsExactlyElementsOf(publisher.confirmed.values());
    }

    @Test
    void whileTheNewQueueIsDownTheRetiringOneKeepsAcceptingItsKeys() throws IOException {
        start();
        faults.crash(homeOfB);
        cluster.command(stable, RingCatalogCommands.retire("a"));
        run(5_000);
        publish(20);
        run(500);
        assertThat(publisher.confirmed).hasSize(published);
        faults.start(homeOfB);
        assertEndsInOrder();
    }

    @Test
    void aMessageThatMovesAgainAfterABrokenLinkIsFlaggedAsRedelivered() throws IOException {
        start();
        RingClient consumer = connect(homeOfB.broker()).consume("b", 0);
        var unused = cluster.ask(stable, RingCatalogCommands.retire("a"));
        cluster.await("a moved message", () -> {
            consumer.listen();
            return !consumer.held().isEmpty();
        });
        faults.breakLanes(leader, homeOfB);
        cluster.await("the retirement has ended", () -> retirements().isEmpty());
        run(2_000);

        assertThat(consumer.held()).as("some messages have moved twice").hasSizeGreaterThan(published);
        List<String> unflagged = new ArrayList<>(consumer.held());
        consumer.redelivered.forEach(unflagged::remove);
        assertThat(unflagged).doesNotHaveDuplicates();
    }

    @Test
    void aRetirementEndsAlthoughThePublisherIsFasterThanTheMove() throws IOException {
        // With this overflow mode, the retirement moves one message per round trip.
        start(Map.of("x-max-length", 1_000_000, "x-overflow", "reject-publish"));
        cluster.brokers.network().faults(new SimulatedNetwork.Faults(10, 0, 0));
        cluster.command(stable, RingCatalogCommands.retire("a"));
        String padding = " ".repeat(30_000);
        cluster.await("the retirement has ended", 20_000, () -> {
            publisher.listen();
            for (int i = 0; i < 3 && !publisher.mustWait(); i++) {
                publisher.publish("key", published++ + padding);
            }
            return retirements().isEmpty();
        });
    }

    @Test
    void aQueueWithoutConsumersRetiresOnceAQueueOnAnotherNodeHasOne() throws IOException {
        start();
        Policy policy = Policy.of("p", "", Policy.Target.EXCHANGES, 0, Map.of("retire-after", 1_000), false);
        cluster.command(stable, new Command.SetPolicy(SimulatedNode.VHOST, policy));
        run(5_000);
        assertThat(leader.broker().vhost().queue("a").port().figures().ready()).isEqualTo(published);
        RingClient consumer = connect(stable.broker()).consume("b", 0);
        run(6_000);
        assertThat(consumer.held()).containsExactlyElementsOf(publisher.confirmed.values());
    }

    @Test
    void aRetiringQueueAcceptsPublishesAgainIfItsLastMessagesCannotMove() throws IOException {
        start();
        cluster.command(stable, RingCatalogCommands.retire("a"));
        long epoch = retirements().get(0).epoch();
        cluster.await(
                "the backlog has moved",
                () -> homeOfB.broker().vhost().queue("b").port().figures().ready() == 20);
        faults.freezeDisk(homeOfB);
        // Queue a asks the catalog to end the detour, but its node applies that change late. So it still accepts the
        // first five messages.
        run(500);
        faults.stall(leader, leader.broker().broker().commands().loop(), 1_500);
        run(1_000);
        publish(5);
        cluster.await(
                "the detour closes", () -> leader.broker().vhost().queue("a").epoch() > epoch);
        run(100);
        publish(5);
        run(500);
        assertThat(publisher.unanswered()).isEqualTo(5);
        run(2_000);
        assertThat(publisher.unanswered()).isZero();
        faults.healDisk(homeOfB);
        assertEndsInOrder();
    }
}
