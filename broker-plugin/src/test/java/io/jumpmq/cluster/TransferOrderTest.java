package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.Move;
import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Redrive;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.shovel.Shovels;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that shovels and retirements keep their order while queues refuse, routes change and nodes stall. */
@Tag("slow")
class TransferOrderTest extends ReplicationScenario {
    private static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");

    private final List<RingClient> clients = new ArrayList<>();
    private final List<String> published = new ArrayList<>();
    private final Map<ClusteredNode, Shovels> shovels = new HashMap<>();

    /** The catalog's leader, which no fault affects. */
    private ClusteredNode stable;

    private ClusteredNode second;
    private ClusteredNode third;
    private RingClient publisher;

    @BeforeEach
    void startCluster() throws IOException {
        cluster.start(3, node -> {});
        stable = cluster.nodes().get(0);
        second = cluster.nodes().get(1);
        third = cluster.nodes().get(2);
        cluster.command(stable, RingCatalogCommands.declareRing(stable.broker(), 0));
        publisher = connect(stable);
    }

    private RingClient connect(ClusteredNode node) {
        clients.add(new RingClient(node.broker(), clients.size() + 1));
        return clients.get(clients.size() - 1);
    }

    private void run(long millis) {
        cluster.run(millis);
        clients.forEach(RingClient::listen);
    }

    private void declare(ClusteredNode node, String name, Map<String, Object> arguments) {
        cluster.command(node, RingCatalogCommands.declareQueue(node.broker(), name, arguments));
    }

    private void routeTo(String owner, String... others) {
        List<String> queues = new ArrayList<>(List.of(others));
        queues.add(owner);
        cluster.command(stable, RingCatalogCommands.moveTo(queues, owner));
    }

    /** Publishes numbered messages with one key to the ring, and waits for their confirms. */
    private void publish(int count, int padding) {
        for (int i = 0; i < count; i++) {
            published.add(published.size() + " ".repeat(padding));
            publisher.publish("key", published.get(published.size() - 1));
        }
        cluster.await("confirms", () -> {
            publisher.listen();
            return publisher.confirmed.size() == published.size();
        });
    }

    /** Retires the queue "a", which owns the key, so that the key goes to this queue. */
    private void retireInto(String successor) {
        var unused = cluster.ask(stable, RingCatalogCommands.retire("a"));
        cluster.await("the retirement of a into " + successor, this::isRetiring);
    }

    /** Gives the queue "a" so much weight that it owns the key. */
    private void bindBesideA(String other) {
        cluster.command(
                stable, RingCatalogCommands.setWeights(List.of("a", other), name -> name.equals("a") ? 10_000 : 1));
    }

    private boolean isRetiring() {
        return !stable.broker().vhost().retirements().of(RingClient.RING).isEmpty();
    }

    private long ready(ClusteredNode leading, String queue) {
        return leading.broker().vhost().queue(queue).port().figures().ready();
    }

    private void limit(String queue, String key, int value) {
        Map<String, Object> definition = Map.of(key, value, "overflow", "reject-publish");
        cluster.command(
                stable,
                new Command.SetPolicy(
                        VHOST, Policy.of("limit", "^" + queue + "$", Policy.Target.QUEUES, 0, definition, false)));
    }

    private void stallEventLoops(ClusteredNode node, long millis) {
        node.broker().broker().loops().forEach(loop -> faults.stall(node, loop, millis));
    }

    private RingClient consumeAll(String queue) {
        RingClient consumer = connect(stable).consume(queue, 0);
        run(5_000);
        return consumer;
    }

    /** Declares a shovel from the queue "a", and returns the node that runs it. */
    private ClusteredNode shovel(String name, Map<String, Object> keys) {
        for (ClusteredNode node : cluster.nodes()) {
            shovels.computeIfAbsent(node, TransferOrderTest::runShovels);
        }
        Map<String, Object> all = new TreeMap<>(keys);
        all.putAll(Map.of("src-uri", "amqp://", "dest-uri", "amqp://", "src-queue", "a", "reconnect-delay", 1));
        Shovel shovel = new Shovel(VHOST, name, "", FieldTable.of(all));
        var unused = cluster.ask(stable, new Command.SetShovel(shovel));
        cluster.await("a worker", () -> shovels.values().stream().anyMatch(one -> one.status(shovel) != null));
        return cluster.nodes().stream()
                .filter(node -> shovels.get(node).status(shovel) != null)
                .findAny()
                .orElseThrow();
    }

    /** As {@link #shovel}, with a name that makes another node than the stable one run it. */
    private ClusteredNode shovelOnUnstableNode(Map<String, Object> keys) {
        for (int i = 0; ; i++) {
            if (shovel("s" + i, Map.of("dest-exchange", "missing")) != stable) {
                return shovel("s" + i, keys);
            }
            cluster.command(stable, new Command.DeleteShovel(VHOST, "s" + i));
            run(100);
        }
    }

    private static Shovels runShovels(ClusteredNode node) {
        Shovels.Wiring wiring = new Shovels.Wiring(
                node.broker().authenticator(),
                (request, owner) -> {
                    throw new AssertionError("a local shovel connects");
                },
                BasicFormat.INSTANCE,
                () -> "cluster",
                (shovel, status) -> {});
        Shovels started = Shovels.attach(node.broker().broker(), wiring);
        started.startAfter(CompletableFuture.completedFuture(null));
        return started;
    }

    @Test
    void aQueueThatRefusesALargeMessageAlsoRefusesTheSmallOnesBehindIt() {
        declare(second, "a", Map.of());
        declare(third, "b", Map.of());
        limit("b", "max-length-bytes", 500);
        bindBesideA("b");
        publish(3, 0);
        publish(1, 1_000);
        publish(3, 0);

        retireInto("b");
        run(3_000);
        assertThat(ready(third, "b")).isEqualTo(3);
        limit("b", "max-length-bytes", 5_000);

        assertThat(consumeAll("b").held()).isEqualTo(published);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPurgeDropsTheMessagesThatABlockedRetirementHolds(boolean hasOneInFlight) {
        declare(second, "a", Map.of());
        declare(third, "b", Map.of());
        limit("b", "max-length", 0);
        bindBesideA("b");
        publish(50, 0);
        retireInto("b");
        run(2_000);
        if (hasOneInFlight) {
            stallEventLoops(third, 600);
            run(300);
        }

        CompletableFuture<Integer> purged = new OperatorChannel(second.broker().broker())
                .purge(second.broker().vhost().queue("a"));
        cluster.await("the retirement has ended", () -> !isRetiring());

        assertThat(purged.join()).isBetween(49, 50);
    }

    @Test
    void aLengthLimitThatIsNotReachedDoesNotMakeATransferWaitForEachConfirm() {
        declare(second, "a", Map.of());
        declare(third, "b", Map.of());
        limit("b", "max-length", 1_000_000);
        routeTo("a");
        publish(500, 0);
        cluster.brokers.network().faults(new SimulatedNetwork.Faults(10, 0, 0));

        shovel("s", Map.of("dest-queue", "b"));

        assertThat(millisUntil("all have moved", () -> ready(third, "b") == 500))
                .as("simulated milliseconds, of which a round trip takes about 10")
                .isLessThan(500);
    }

    @Test
    void aMessageDoesNotTakeItsKeysNewRouteWhileAnOlderOneIsInFlightOnTheOldRoute() {
        declare(second, "a", Map.of());
        declare(third, "full", Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
        declare(stable, "c", Map.of());
        bindBesideA("full");
        publish(1, 0);
        run(500);

        stallEventLoops(third, 3_000);
        retireInto("full");
        run(300);
        var unused = cluster.ask(stable, RingCatalogCommands.moveTo(List.of("full", "c"), "c"));
        run(300);
        publish(1, 0);
        cluster.await("the retirement has ended", () -> !isRetiring());

        assertThat(consumeAll("c").held()).isEqualTo(published);
    }

    @Test
    void aLeaderThatWakesAfterAnotherHasFinishedItsRetirementMovesNothing() {
        declare(second, "a", QUORUM);
        declare(stable, "b", Map.of());
        bindBesideA("b");
        publish(200, 20_000);
        cluster.brokers.network().faults(new SimulatedNetwork.Faults(10, 0, 0));
        retireInto("b");
        cluster.await("a moved message", () -> ready(stable, "b") > 0);

        faults.pause(second);
        cluster.await("the retirement has ended", () -> !isRetiring());
        publish(1, 0);
        long moved = ready(stable, "b");
        faults.resume(second);
        run(5_000);

        assertThat(ready(stable, "b")).isEqualTo(moved);
    }

    /** Reads the queue "a" on the node that leads it, and returns an action that redrives these messages to "b". */
    private Runnable prepareRedrive(ClusteredNode leading) {
        QueueRecord dead = leading.broker().vhost().queue("a");
        QueuePort target = leading.broker().vhost().queue("b").port();
        QueueLeader reader =
                leading.broker().broker().queues().localQueue(dead.site().id());
        Loop loop = leading.broker().broker().queues().loopOf(dead);
        List<Stored> stored = new ArrayList<>();
        loop.submit(
                leader -> leader.browse(
                        loop, 0, page -> stored.addAll(page.orThrow(dead).messages())),
                reader);
        cluster.await("the dead letters", () -> !stored.isEmpty());
        List<Redrive.Letter> letters = stored.stream()
                .map(one -> new Redrive.Letter(one, one.message()))
                .toList();
        return () ->
                loop.submit(leader -> leader.redrive(loop, new Redrive(reader, target, letters), reply -> {}), reader);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReplacedLeaderRedrivesNothingMoreAndItsSuccessorFlagsTheMessages(boolean pagesOut) {
        declare(second, "a", QUORUM);
        declare(stable, "b", QUORUM);
        routeTo("a");
        publish(20, 1_000);
        Runnable interrupted = prepareRedrive(second);

        faults.isolate(second);
        interrupted.run();
        run(100);
        faults.pause(second);
        faults.breakLanes(second, stable);
        QueueRecord dead = stable.broker().vhost().queue("a");
        cluster.await("another leader", () -> !dead.leaderNode().node().equals(second.id()));
        faults.healNetwork();
        faults.resume(second);
        run(10_000);
        assertThat(ready(stable, "b")).isZero();

        ClusteredNode successor = dead.leaderNode().node().equals(stable.id()) ? stable : third;
        Runnable repeated = prepareRedrive(successor);
        if (pagesOut) {
            successor.broker().broker().queues().pageOut();
            run(100);
        }
        repeated.run();
        assertThat(consumeAll("b").redelivered).isEqualTo(published);
    }

    /** Starts an operator's move from the queue "a" to "b" on the node that leads "a". */
    private CompletableFuture<Move.Outcome> move(ClusteredNode leading) {
        VirtualHost vhost = leading.broker().vhost();
        QueueRecord source = vhost.queue("a");
        Broker broker = leading.broker().broker();
        return new OperatorChannel(broker)
                .move(
                        source,
                        broker.queues().localQueue(source.site().id()),
                        new Move(vhost, vhost.requireExchange(""), "b", 1_000, "guest", message -> null));
    }

    private Move.Outcome outcomeOf(CompletableFuture<Move.Outcome> move) {
        cluster.await("the move has ended", move::isDone);
        return move.join();
    }

    /** Starts a move of 500 messages from a quorum queue on the second node, and lets a few of them arrive. */
    private CompletableFuture<Move.Outcome> beginMove() {
        declare(second, "a", QUORUM);
        declare(third, "b", Map.of());
        routeTo("a");
        publish(500, 0);
        run(10_000); // A node that has just joined takes no lead.
        cluster.brokers.network().faults(new SimulatedNetwork.Faults(50, 0, 0));
        CompletableFuture<Move.Outcome> move = move(second);
        cluster.await("moved messages", () -> ready(third, "b") > 1);
        return move;
    }

    private ClusteredNode awaitSuccessorOfSecond() {
        QueueRecord source = stable.broker().vhost().queue("a");
        cluster.await("another leader", () -> !source.leaderNode().node().equals(second.id()));
        ClusteredNode successor = cluster.node(source.leaderNode().node());
        cluster.await(
                "its start",
                () -> successor
                        .broker()
                        .broker()
                        .queues()
                        .runs(successor.broker().vhost().queue("a")));
        return successor;
    }

    @Test
    void aSecondMoveIsRefusedUntilTheFirstHasEnded() {
        CompletableFuture<Move.Outcome> first = beginMove();

        assertThat(outcomeOf(move(second))).isEqualTo(Move.Outcome.BUSY);

        assertThat(outcomeOf(first)).isEqualTo(new Move.Outcome(500, null));
        assertThat(outcomeOf(move(second))).isEqualTo(new Move.Outcome(0, null));
    }

    @Test
    void aMoveOnTheNextLeaderStartsWithTheMessagesThatAStalledMoveHeld() {
        CompletableFuture<Move.Outcome> first = beginMove();

        faults.pause(second);
        assertThat(outcomeOf(move(awaitSuccessorOfSecond())).stopped()).isNull();
        long moved = ready(third, "b");
        faults.resume(second);

        assertThat(outcomeOf(first).stopped()).contains("leader is changing");
        assertThat(ready(third, "b")).isEqualTo(moved);
        assertThat(consumeAll("b").held().stream().distinct()).containsExactlyElementsOf(published);
    }

    @Test
    void aLeaderTransferEndsAMoveAndRepeatsNothing() {
        CompletableFuture<Move.Outcome> first = beginMove();

        faults.stallDisk(third);
        var unused = cluster.ask(stable, new Command.TransferLead(VHOST, "a", stable.id()));
        run(4_000);
        faults.healDisk(third);

        assertThat(outcomeOf(first).stopped()).contains("leader is changing");
        assertThat(outcomeOf(move(awaitSuccessorOfSecond())).stopped()).isNull();
        assertThat(consumeAll("b").held()).isEqualTo(published);
    }

    @Test
    void aRetryGoesOnlyToTheQueuesThatLackTheMessage() {
        declare(stable, "a", Map.of());
        declare(second, "healthy", Map.of());
        declare(third, "full", Map.of());
        limit("full", "max-length", 0);
        for (String queue : List.of("healthy", "full")) {
            cluster.command(
                    stable,
                    new Command.Bind(
                            VHOST,
                            "amq.fanout",
                            DestinationKind.QUEUE,
                            queue,
                            "",
                            FieldTable.EMPTY,
                            stable.broker().broker().operator()));
        }
        routeTo("a");
        publish(20, 0);

        shovel("s", Map.of("dest-exchange", "amq.fanout"));
        run(5_000);
        limit("full", "max-length", 100);

        assertThat(consumeAll("full").held()).isEqualTo(published);
        assertThat(consumeAll("healthy").held()).isEqualTo(published);
    }

    @Test
    void aRetryWhoseRemainingQueueWasUnboundIsNotCountedAsUnroutable() {
        declare(stable, "a", Map.of());
        declare(second, "healthy", Map.of());
        declare(third, "full", Map.of());
        limit("full", "max-length", 0);
        for (String queue : List.of("healthy", "full")) {
            cluster.command(
                    stable, RingCatalogCommands.bind(stable.broker(), "amq.fanout", DestinationKind.QUEUE, queue, ""));
        }
        routeTo("a");
        publish(1, 0);
        ClusteredNode worker = shovel("s", Map.of("dest-exchange", "amq.fanout"));
        cluster.await("a copy", () -> ready(second, "healthy") == 1);

        cluster.command(
                stable,
                RingCatalogCommands.unbind(
                        stable.broker(),
                        new Change.BindingAdded(
                                VHOST, "amq.fanout", DestinationKind.QUEUE, "full", "", FieldTable.EMPTY)));
        run(5_000);

        assertThat(consumeAll("healthy").held()).isEqualTo(published);
        assertThat(stable.broker().vhost().queue("a").port().figures().unacknowledged())
                .isZero();
        Broker broker = worker.broker().broker();
        assertThat(broker.loops())
                .allMatch(loop -> broker.counters().channels(loop).dropped() == 0);
    }

    @Test
    void theSuccessorOfAStalledWorkerStartsWithTheOldestMessageAndMovesTheWholeBacklog() {
        declare(stable, "a", QUORUM);
        declare(stable, "b", Map.of());
        limit("b", "max-length", 5);
        routeTo("a");
        publish(40, 0);
        ClusteredNode worker = shovelOnUnstableNode(
                Map.of("dest-queue", "b", "src-prefetch-count", 10, "src-delete-after", "queue-length"));
        cluster.await("a full destination", () -> ready(stable, "b") == 5);
        run(500);

        faults.pause(worker);
        limit("b", "max-length", 1_000);
        cluster.await(
                "the shovel has ended",
                () -> stable.broker().broker().catalog().shovels().isEmpty());
        faults.resume(worker);
        run(5_000);

        assertThat(consumeAll("b").held()).isEqualTo(published);
    }
}
