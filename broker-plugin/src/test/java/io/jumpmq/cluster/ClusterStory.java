package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.NoQuorumException;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.ring.RingState;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Story;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * A seeded simulation of a cluster of whole brokers. Clients of all nodes declare, delete, bind, unbind, and set and pin
 * weights. Meanwhile nodes join and leave, are killed and restart, and lose power within a write; disks fill up, clocks
 * jump, leadership is transferred, and the network is slow or cut in one or both directions. {@link RaftInvariants} and
 * {@link RingInvariants} hold all the time. Then the faults end, and the cluster must converge:
 *
 * <ul>
 * <li>every request is answered, and no refused one has taken effect;
 * <li>all nodes have applied the same results in the same order, which is consistent with the order of the clients'
 *     requests and answers;
 * <li>all catalogs are equal, and each key goes to the same queue everywhere.
 * </ul>
 */
final class ClusterStory extends Story {
    private static final String VHOST = "/";
    private static final String RING = "ring";
    private static final List<String> QUEUES = List.of("a", "b", "c", "d", "e");
    private static final int MAX_NODES = 5;
    private static final int MAX_ENTRY_BYTES = 200 << 10;

    private record Operation(String mark, long askedMillis, CompletableFuture<List<Change>> answer) {}

    private final ClusterOfBrokers cluster;
    private final List<Operation> operations = new ArrayList<>();
    private final Map<String, Long> answeredMillis = new HashMap<>();

    /**
     * The queues that {@link #askEach} has declared in its pipelined commands, each with whether the declaration
     * succeeded. Nothing else in the simulation uses these queues.
     */
    private final Map<String, Boolean> inSequence = new HashMap<>();

    /** The one node that was lost permanently; null if there is none. */
    private @Nullable NodeId lost;

    /** Completes with the leaving node when its request is answered; null if no node is leaving. */
    private @Nullable CompletableFuture<ClusteredNode> leaving;

    ClusterStory(long seed, Set<Flaw> flaws) {
        super(seed);
        cluster = new ClusterOfBrokers(random.split(), flaws);
    }

    @Override
    protected void run() throws IOException {
        cluster.add();
        cluster.run(1_500);
        ClusteredNode first = cluster.nodes().get(0);
        ask(first, declareRing(first));
        cluster.await("there is a ring", 5_000, operations.get(0).answer::isDone);
        for (int i = random.nextInt(3); i > 0; i--) {
            cluster.add();
        }
        cluster.run(random.nextInt(4_000));
        int length = 60 + random.nextInt(100);
        for (int i = 0; i < length; i++) {
            happen();
            cluster.run(random.nextInt(4) == 0 ? random.nextInt(1_500) : random.nextInt(60));
            endWhoHasLeft();
        }
        makePeace();
        check();
        counts.add(
                "commits",
                operations.stream()
                        .filter(one -> !one.answer.isCompletedExceptionally())
                        .count());
        counts.add("failed writes", cluster.failedWrites());
        counts.add(
                "pins",
                vhost(cluster.nodes().get(0).broker().broker().catalog())
                        .ringWeights()
                        .pins(RING)
                        .size());
        counts.add("elections", cluster.invariants().elections());
        counts.add("entries", cluster.invariants().applied());
    }

    // Random client requests and faults.

    private ClusteredNode any() {
        return cluster.nodes().get(random.nextInt(cluster.nodes().size()));
    }

    private void happen() throws IOException {
        ClusteredNode node = any();
        ClusteredNode other = any();
        switch (random.nextInt(42)) {
            case 0, 1 -> {
                if (node.isUp()) {
                    trace("crash " + node.name());
                    counts.add("crashes");
                    node.crash();
                }
            }
            case 2, 3, 4, 13, 14 -> {
                if (!node.isUp()) {
                    cluster.start(node);
                }
            }
            case 5 -> cut(node, other, random.nextBoolean());
            case 6 -> {
                for (ClusteredNode each : cluster.nodes()) {
                    cut(node, each, true);
                }
            }
            case 7, 8 -> heal();
            case 9 -> cluster.links().reset(node.place(), other.place());
            case 10 -> {
                if (cluster.nodes().size() < MAX_NODES) {
                    cluster.add();
                }
            }
            case 11 -> transfer(node, other);
            case 12 -> lose(node);
            case 15 -> cluster.network().faults(new SimulatedNetwork.Faults(1 << random.nextInt(10), 0, 0));
            case 16 -> node.disks().heal();
            case 17, 18, 19 -> {
                if (node.isUp()) {
                    disturb(node);
                }
            }
            default -> {
                if (node.isUp()) {
                    operate(node);
                }
            }
        }
    }

    private void disturb(ClusteredNode node) {
        switch (random.nextInt(3)) {
            case 0 -> node.disks().failSoon(random);
            case 1 -> node.room(0);
            default -> node.broker().jumpClock(random.nextLong(-20_000, 20_000));
        }
    }

    private void cut(ClusteredNode one, ClusteredNode other, boolean both) {
        if (one != other) {
            trace("cut " + one.name() + (both ? " <-> " : " -> ") + other.name());
            counts.add("cuts");
            cluster.network().cut(one.place(), other.place());
            if (both) {
                cluster.network().cut(other.place(), one.place());
            }
        }
    }

    private void heal() {
        trace("heal the network");
        for (ClusteredNode one : cluster.nodes()) {
            for (ClusteredNode other : cluster.nodes()) {
                cluster.network().heal(one.place(), other.place());
            }
        }
    }

    /** Removes a node permanently, by a crash or a request to leave, if the others are a majority without it. */
    private void lose(ClusteredNode node) {
        if (lost == null && node.hasBegun() && cluster.nodes().stream().allMatch(ClusterStory::seesThreeVotes)) {
            trace("lose " + node.name());
            lost = node.cluster().self();
            if (random.nextBoolean()) {
                cluster.lose(node);
            } else {
                leave(node);
            }
        }
    }

    private void leave(ClusteredNode node) {
        CompletableFuture<?> answer = node.cluster().forget(node.id());
        node.owes(answer);
        leaving = answer.handle((unused, failure) -> node);
    }

    /** Stops a node that has asked to leave. If it is still a member, it counts as lost. */
    private void endWhoHasLeft() {
        if (leaving != null && leaving.isDone()) {
            cluster.lose(leaving.join());
            leaving = null;
        }
    }

    /**
     * Whether a node is down or sees at least three voters. The caller checks every node, because the membership that a
     * single node sees may not be committed yet.
     */
    private static boolean seesThreeVotes(ClusteredNode node) {
        return !node.isUp()
                || node.cluster().members().stream()
                                .filter(member -> member.role() != MemberState.Role.LEARNER)
                                .count()
                        >= 3;
    }

    /** Forgets the lost node, and retries while it is still a member. The answer is ignored, because it may be lost. */
    private void forgetLost() {
        NodeId gone = lost;
        for (int i = 0; gone != null && isMember(gone); i++) {
            assertThat(i).as("attempts to forget a node").isLessThan(10);
            CompletableFuture<Void> forgotten = cluster.nodes().get(0).cluster().forget(gone);
            cluster.await("an answer", 20_000, forgotten::isDone);
            cluster.run(500);
        }
    }

    private boolean isMember(NodeId node) {
        return cluster.nodes().stream()
                .anyMatch(each -> each.broker().broker().catalog().cluster().member(node) != null);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The request may fail, and is then repeated.
    private static void transfer(ClusteredNode by, ClusteredNode to) {
        if (by.isUp() && to.isUp()) {
            NodeId successor = to.cluster().self();
            by.cluster().transferLeadership(successor);
        }
    }

    private void ask(ClusteredNode node, Command... commands) {
        String mark = "operation " + operations.size();
        add(node, mark, node.broker().broker().commands().administer(List.of(commands), mark));
    }

    private void add(ClusteredNode node, String mark, CompletableFuture<List<Change>> answer) {
        trace(mark + " on " + node.name());
        Operation operation = new Operation(mark, cluster.nowMillis(), answer);
        operations.add(operation);
        var unused = answer.whenComplete((changes, failure) -> answeredMillis.put(mark, cluster.nowMillis()));
        node.owes(answer);
    }

    /**
     * Pipelines commands as a client with no-wait does. One of them is refused, and the later ones must not take
     * effect.
     */
    private void askEach(ClusteredNode node, String queue, int weight) {
        Broker broker = node.broker().broker();
        String mark = "operation " + operations.size();
        List<Command> commands = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            commands.add(declare(mark + "/" + i, broker.operator(), false));
        }
        commands.add(random.nextInt(7), bind(queue, weight, broker.operator()));
        commands.add(
                random.nextInt(8),
                new Command.DeclareExchange(
                        VHOST, RING, "topic", true, false, false, FieldTable.EMPTY, broker.operator()));
        CompletableFuture<List<Change>> answer = new CompletableFuture<>();
        Loop loop = node.broker().loops().get(0);
        node.broker()
                .execute(
                        loop,
                        () -> loop.run(() -> broker.commands()
                                .submitEach(loop, commands, mark, true, outcomes -> tell(commands, outcomes, answer))));
        add(node, mark, answer);
    }

    private void tell(
            List<Command> commands, List<CatalogLog.Outcome> outcomes, CompletableFuture<List<Change>> answer) {
        for (int i = 0; i < commands.size(); i++) {
            CatalogLog.Outcome outcome = i < outcomes.size() ? outcomes.get(i) : null;
            if (commands.get(i) instanceof Command.DeclareQueue declare
                    && !(outcome instanceof CatalogLog.Outcome.Unknown)) {
                inSequence.put(declare.name(), outcome instanceof CatalogLog.Outcome.Committed);
            }
        }
        AmqpException failure = outcomes.get(0).failure();
        if (failure == null) {
            answer.complete(List.of());
        } else if (outcomes.get(0) instanceof CatalogLog.Outcome.Refused) {
            answer.completeExceptionally(new RefusedCommandException(0, failure));
        } else {
            answer.completeExceptionally(failure);
        }
    }

    private Command declareRing(ClusteredNode node) {
        return new Command.DeclareExchange(
                VHOST,
                RING,
                "x-consistent-hash",
                true,
                false,
                false,
                FieldTable.of(Map.of("hash-seed", random.nextInt(2))),
                node.broker().broker().operator());
    }

    private void operate(ClusteredNode node) {
        Broker broker = node.broker().broker();
        String queue = QUEUES.get(random.nextInt(QUEUES.size()));
        int weight = 1 + random.nextInt(50);
        switch (random.nextInt(19)) {
            case 0, 1, 2 -> ask(node, declare(queue, broker.operator(), false));
            case 3 ->
                ask(
                        node,
                        declare(
                                "mine-" + operations.size(),
                                new ConnectionId(broker.incarnation(), operations.size()),
                                true));
            case 4 -> {
                QueueRecord there = queue(broker.catalog(), queue);
                if (there != null) {
                    ask(node, new Command.DeleteQueue(VHOST, queue, there.id()));
                }
            }
            case 5 ->
                ask(
                        node,
                        new Command.SetWeights(
                                VHOST,
                                RING,
                                List.of(
                                        new Command.Weight(DestinationKind.QUEUE, queue, weight),
                                        new Command.Weight(
                                                DestinationKind.QUEUE, QUEUES.get(random.nextInt(5)), weight)),
                                OptionalLong.empty()));
            case 6 -> ask(node, declare(queue, broker.operator(), false), bind(queue, weight, broker.operator()));
            case 7 ->
                ask(
                        node,
                        new Command.Unbind(
                                VHOST,
                                RING,
                                DestinationKind.QUEUE,
                                queue,
                                key(broker.catalog(), queue),
                                FieldTable.EMPTY,
                                broker.operator()));
            case 8 -> ask(node, bindTo("amq.fanout", queue, broker), bindTo("amq.direct", queue, broker));
            case 9, 10 -> askEach(node, queue, weight);
            // A few such large entries make each node take an early snapshot, at a different log index on each node.
            case 11 ->
                ask(
                        node,
                        new Command.SetGlobalParameter("large", "x".repeat(random.nextInt(MAX_ENTRY_BYTES))),
                        new Command.ClearGlobalParameter("large"));
            case 12, 13 -> pin(node, queue, random.nextInt(5) == 0 ? 0 : weight);
            case 14 -> ask(node, new Command.UnpinWeight(VHOST, RING, DestinationKind.QUEUE, queue));
            default -> ask(node, bind(queue, weight, broker.operator()));
        }
    }

    private void pin(ClusteredNode node, String queue, int weight) {
        List<Command.Weight> weights = List.of(new Command.Weight(DestinationKind.QUEUE, queue, weight));
        ask(
                node,
                declare(queue, node.broker().broker().operator(), false),
                new Command.SetWeights(VHOST, RING, weights, OptionalLong.empty()),
                new Command.PinWeights(VHOST, RING, weights));
    }

    private static Command declare(String queue, ConnectionId connection, boolean exclusive) {
        return new Command.DeclareQueue(VHOST, queue, true, exclusive, false, FieldTable.EMPTY, connection);
    }

    private static Command bind(String queue, int weight, ConnectionId connection) {
        return new Command.Bind(
                VHOST, RING, DestinationKind.QUEUE, queue, Integer.toString(weight), FieldTable.EMPTY, connection);
    }

    /**
     * Binds a queue to a further exchange, so that deleting the queue removes several bindings. Every node must remove
     * them in the same order.
     */
    private static Command bindTo(String exchange, String queue, Broker broker) {
        return new Command.Bind(
                VHOST, exchange, DestinationKind.QUEUE, queue, "key", FieldTable.EMPTY, broker.operator());
    }

    private static VirtualHost vhost(Catalog catalog) {
        return Objects.requireNonNull(catalog.vhost(VHOST));
    }

    private static @Nullable QueueRecord queue(Catalog catalog, String name) {
        return vhost(catalog).queue(name);
    }

    private static String key(Catalog catalog, String queue) {
        return catalog.bindings(vhost(catalog)).stream()
                .filter(binding ->
                        binding.source().equals(RING) && binding.destination().equals(queue))
                .map(Change.BindingAdded::key)
                .findAny()
                .orElse("1");
    }

    // The final checks.

    private void makePeace() throws IOException {
        cluster.network().faults(new SimulatedNetwork.Faults(5, 0, 0));
        heal();
        cluster.await("whoever leaves is answered", 60_000, () -> leaving == null || leaving.isDone());
        endWhoHasLeft();
        for (ClusteredNode node : cluster.nodes()) {
            node.disks().heal();
            if (!node.isUp()) {
                cluster.start(node);
            }
        }
        cluster.await("all are answered", 60_000, () -> operations.stream().allMatch(one -> one.answer.isDone()));
        cluster.await("the first has its catalog back", 60_000, cluster.nodes().get(0)::hasBegun);
        forgetLost();
        cluster.await("all are the same", 60_000, this::haveConverged);
        // Give the nodes time to compare their rings. An alarm that was reported over a half-open link stays visible
        // until the link times out.
        cluster.run(2_000);
        cluster.await("nobody knows of an alarm", 2 * Links.SILENCE_MILLIS, this::isFreeOfAlarms);
    }

    private boolean isFreeOfAlarms() {
        return cluster.nodes().stream()
                .flatMap(node -> node.cluster().members().stream())
                .allMatch(member -> member.alarms().isEmpty());
    }

    private boolean haveConverged() {
        List<ClusteredNode> nodes = cluster.nodes();
        return nodes.stream()
                        .allMatch(node ->
                                node.hasBegun() && node.cluster().members().size() == nodes.size())
                && nodes.stream().map(ClusterOfBrokers::content).distinct().count() == 1;
    }

    private void check() {
        assertThat(haveConverged()).isTrue();
        for (ClusteredNode node : cluster.nodes()) {
            Catalog catalog = node.broker().broker().catalog();
            inSequence.forEach((queue, isDone) -> {
                if (lost == null || !isDone) { // The queues of a lost node are deleted.
                    assertThat(queue(catalog, queue) != null).as(queue).isEqualTo(isDone);
                }
            });
            for (QueueRecord queue : vhost(catalog).queues()) {
                assertThat(queue.leaderNode()
                                        .endedBefore(Objects.requireNonNull(catalog.incarnation(
                                                queue.leaderNode().node())))
                                && !queue.isRecoverable())
                        .as("%s outlives its connection", queue)
                        .isFalse();
            }
        }
        checkPlacement();
        checkOrder();
    }

    private void checkPlacement() {
        List<RingState<RingMember>> rings = cluster.nodes().stream()
                .map(node -> Rings.require(vhost(node.broker().broker().catalog()), RING)
                        .state())
                .toList();
        for (int i = 0; i < 200; i++) {
            long hash = random.nextLong();
            assertThat(rings.stream()
                            .map(ring -> name(ring.destinationOf(hash)))
                            .distinct())
                    .as("where %s goes", hash)
                    .hasSize(1);
        }
    }

    private static String name(@Nullable RingMember member) {
        return member == null ? "nowhere" : member.destination().name();
    }

    /**
     * Checks the clients' answers against the log: a refused request has had no effect, and a request that was answered
     * before another began precedes it.
     */
    private void checkOrder() {
        List<Operation> byAnswer = new ArrayList<>();
        for (Operation one : operations) {
            int position = cluster.history().position(one.mark);
            Throwable failure = failure(one);
            if (failure instanceof RefusedCommandException || failure instanceof NoQuorumException) {
                assertThat(position)
                        .as("%s: %s", one.mark, failure.getMessage())
                        .isEqualTo(-1);
            } else if (position >= 0 && failure == null) {
                byAnswer.add(one);
            }
        }
        for (Operation one : byAnswer) {
            for (Operation earlier : byAnswer) {
                if (answeredMillis.getOrDefault(earlier.mark, Long.MAX_VALUE) < one.askedMillis) {
                    assertThat(cluster.history().position(earlier.mark))
                            .as("%s was answered before %s was asked for", earlier.mark, one.mark)
                            .isLessThan(cluster.history().position(one.mark));
                }
            }
        }
    }

    private static @Nullable Throwable failure(Operation one) {
        try {
            one.answer.join();
            return null;
        } catch (CompletionException e) {
            assertThat(e.getCause())
                    .isInstanceOfAny(AmqpException.class, RefusedCommandException.class, IOException.class);
            return e.getCause();
        }
    }

    @Override
    protected String describe() {
        return cluster.describe();
    }
}
