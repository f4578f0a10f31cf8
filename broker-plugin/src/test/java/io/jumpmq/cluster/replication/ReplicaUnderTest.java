package io.jumpmq.cluster.replication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.broker.runtime.QueueRegistry;
import io.jumpmq.broker.runtime.ReplicationStatus;
import io.jumpmq.broker.runtime.TransferLimits;
import io.jumpmq.cluster.link.LaneAcceptor;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.SimulatedLinks;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisks;
import io.jumpmq.store.SimulatedStore;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One real replica on a simulated node without Raft. Its requests go to the node's own catalog, and it acts on a
 * replica set only when the test passes one. So a test can pause after the catalog has changed the set and before any
 * replica knows it.
 */
final class ReplicaUnderTest {
    /** A classic queue on the same node that answers no publish until {@link #startTarget}. */
    private static final String TARGET = "target";

    enum QueueType {
        /** A quorum queue that sends its dead letters to {@link #TARGET}. */
        QUORUM,
        /** A classic queue, which runs on each node without a replica set at first. */
        CLASSIC,
        /** The queue that holds the messages of a delayed exchange, which is bound to {@link #TARGET}. */
        DELAYED_EXCHANGE
    }

    final NodeId id;
    final SimulatedDisks disks;
    final SimulatedStore store;
    final SimulatedNode node;
    final ReplicaLoop shared;
    final LocalReplica replica;
    final List<String> confirmed = new ArrayList<>();

    /** How many of the next requests to the catalog time out. */
    int timeouts;

    /** Whether the node believes that it reaches no majority of the catalog's voters. */
    boolean isCutOff;

    /** The changes of the replica set that this replica has asked for, whether or not they were granted. */
    final List<ReplicaRequest.Kind> requests = new ArrayList<>();

    private final QueueRecord queue;
    private QueueContext context;
    private QueueLeader target;

    ReplicaUnderTest(
            int number, Simulation simulation, SimulatedLinks network, TransferLimits limits, int loops, QueueType type)
            throws IOException {
        id = NodeId.of(1, number);
        disks = SimulatedDisks.of(id);
        store = disks.open(simulation, Duration.ofHours(1)); // With interval flushing, a test can delay the flushes.
        QueuePlacement placement = new QueuePlacement() {
            @Override
            public void attach(QueueContext attached) {
                context = attached;
            }

            @Override
            public TransferLimits limits() {
                return limits;
            }

            /**
             * Tests call the replica's leader directly, so the catalog gets only a placeholder queue that never starts.
             */
            @Override
            public QueuePort place(QueueRecord placed, QueueRegistry here) {
                long unusedId = placed.id() + 1_000;
                QueueLeader placeholder =
                        here.lead(placed, unusedId, MessageStore.VOLATILE.open(unusedId, here.loopOf(placed), null));
                target = placed.name().equals(TARGET) ? placeholder : target;
                return placeholder;
            }
        };
        node = new SimulatedNode(
                simulation, withTimeouts(), new SimulatedNode.Shape(loops, 1 << 30, 1 << 20, all -> placement));
        var unused = node.broker().commands().administer(declarations(type));
        node.settle();
        apply(new Change.CatalogVersionRaised(ClusterRecord.CATALOG_VERSION));
        queue = type == QueueType.DELAYED_EXCHANGE
                ? node.vhost().exchange("q").holdingQueue()
                : node.vhost().requireQueue("q");
        Links links = network.join(number, incarnation());
        List<ReplicaLoop> all = node.loops().stream()
                .map(loop -> new ReplicaLoop(
                        context,
                        loop,
                        List.of(BasicFormat.INSTANCE),
                        links,
                        new ReplicationCounters(),
                        new CatchUpRate()))
                .toList();
        shared = all.get(context.queues().loopOf(queue).index());
        links.serve(
                Links.Service.REPLICATION,
                new LaneAcceptor(node.loops(), (peer, loop) -> new FollowerLane(all.get(loop.index()), peer)));
        replica = new LocalReplica(shared, queue, queue.id(), type == QueueType.CLASSIC);
    }

    /** The replica of a further quorum queue on the node of {@code host}, which must have one loop. */
    ReplicaUnderTest(ReplicaUnderTest host, String name) {
        id = host.id;
        disks = host.disks;
        store = host.store;
        node = host.node;
        shared = host.shared;
        context = host.context;
        var unused = node.broker().commands().administer(List.of(declaration(name, Map.of("x-queue-type", "quorum"))));
        node.settle();
        queue = node.vhost().requireQueue(name);
        replica = new LocalReplica(shared, queue, queue.id(), false);
    }

    private List<Command> declarations(QueueType type) {
        Command targetQueue = declaration(TARGET, Map.of());
        ConnectionId operator = node.broker().operator();
        return switch (type) {
            case QUORUM ->
                List.of(
                        declaration(
                                "q",
                                Map.of(
                                        "x-queue-type",
                                        "quorum",
                                        "x-dead-letter-exchange",
                                        "",
                                        "x-dead-letter-routing-key",
                                        TARGET)),
                        targetQueue);
            case CLASSIC -> List.of(declaration("q", Map.of()));
            case DELAYED_EXCHANGE ->
                List.of(
                        new Command.DeclareExchange(
                                SimulatedNode.VHOST,
                                "q",
                                "x-delayed-message",
                                true,
                                false,
                                false,
                                FieldTable.of(Map.of("x-delayed-type", "fanout")),
                                operator),
                        targetQueue,
                        new Command.Bind(
                                SimulatedNode.VHOST,
                                "q",
                                DestinationKind.QUEUE,
                                TARGET,
                                "",
                                FieldTable.EMPTY,
                                operator));
        };
    }

    private Command declaration(String name, Map<String, Object> arguments) {
        return new Command.DeclareQueue(
                SimulatedNode.VHOST,
                name,
                true,
                false,
                false,
                FieldTable.of(arguments),
                node.broker().operator());
    }

    private NodeStorage withTimeouts() {
        CatalogLog real = store.catalogLog();
        CatalogLog log = new CatalogLog() {
            @Override
            public void attach(Machine machine) {
                real.attach(machine);
            }

            @Override
            public boolean isCutOff() {
                return isCutOff;
            }

            @Override
            public void propose(Batch batch, Consumer<Outcome> answer) {
                if (batch.commands().get(0) instanceof Command.ChangeReplicas change) {
                    change.requests().forEach(request -> requests.add(request.kind()));
                }
                if (timeouts-- > 0) {
                    answer.accept(new Outcome.Unknown("timeout"));
                } else {
                    real.propose(batch, answer);
                }
            }
        };
        return (NodeStorage) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {NodeStorage.class},
                (proxy, method, arguments) ->
                        method.getName().equals("catalogLog") ? log : method.invoke(store, arguments));
    }

    /** Makes this node's catalog list exactly these nodes as down. */
    void declareDown(NodeId... nodes) {
        apply(new Change.AvailabilityChanged(new NodeAvailability(1, List.of(nodes), List.of(), List.of())));
    }

    /** Makes this node's catalog list exactly these nodes as drained. */
    void declareDrained(NodeId... nodes) {
        apply(new Change.AvailabilityChanged(new NodeAvailability(1, List.of(), List.of(), List.of(nodes))));
    }

    void startTarget() {
        run(() -> target.start(Recovered.NOTHING, 0));
    }

    /** Removes all messages from the started {@link #TARGET}, and returns their number. */
    int purgeTarget() {
        List<Integer> purged = new ArrayList<>();
        run(() -> target.purge(shared.loop, reply -> purged.add(reply.orThrow(TARGET))));
        return purged.get(0);
    }

    Incarnation incarnation() {
        return node.broker().incarnation();
    }

    Replica inGeneration(int generation) {
        return new Replica(id, queue.id(), generation);
    }

    void apply(Change change) {
        node.broker().catalog().apply(change);
    }

    void run(Runnable action) {
        shared.loop.run(action);
        node.settle();
    }

    void adopt(ReplicaSet set) {
        adopt(set, true);
    }

    void adopt(ReplicaSet set, boolean hasStarted) {
        apply(new Change.ReplicasChanged(queue.vhost(), queue.name(), set));
        run(() -> replica.adopt(set, hasStarted));
    }

    /** The replica set in this node's own catalog, which includes this replica's requests. */
    ReplicaSet decided() {
        return queue.replicas();
    }

    /** The queue's leader if it runs here; otherwise null. */
    QueueLeader running() {
        return context.queues().localQueue(queue.id());
    }

    CompletableFuture<?> requestCredit() {
        CompletableFuture<Boolean> grant = new CompletableFuture<>();
        run(() -> running().requestCredit(shared.loop, () -> grant.complete(true)));
        return grant;
    }

    /** The state of a follower, as this leader reports it to operators. */
    ReplicationStatus.Follower statusOf(ReplicaUnderTest follower) {
        return replica.followers().stream()
                .filter(status -> status.node().equals(follower.id))
                .findAny()
                .orElseThrow();
    }

    void publish(String... bodies) {
        publish(SimulatedClient.PERSISTENT, bodies);
    }

    void publish(MessageProperties properties, String... bodies) {
        for (String body : bodies) {
            Message message = BasicFormat.INSTANCE.message("", new byte[0], properties, body.getBytes(UTF_8));
            run(() -> running().publish(shared.loop, new Publication(message, 1, 1, shared.loop, (sent, outcome) -> {
                if (outcome == PublishOutcome.ACCEPTED) {
                    confirmed.add(body);
                }
            })));
        }
    }

    /** Fetches the oldest message and settles it. */
    void take(Settlement how) {
        QueueLeader leader = running();
        run(() -> leader.get(
                shared.loop,
                false,
                reply -> leader.settle(shared.loop, how, reply.orThrow("q").delivery())));
    }

    void purge() {
        QueueLeader leader = running();
        run(() -> leader.purge(shared.loop, reply -> {}));
    }

    /** Reports to the queue that no consumer holds a delivery. A queue that has just started waits for that. */
    void resumeOrigins() {
        resumeOrigin(0, 1);
    }

    /** Resumes one of this many loops, which names no other. */
    void resumeOrigin(int loop, int loops) {
        Resumption nothing = new Resumption(
                new Origin(1 + loop, id, loop, loops),
                new BitSet(),
                Resumption.NO_RESENDS,
                List.of(),
                List.of(),
                Resumption.Replaced.NOTHING);
        run(() -> running().resume(shared.loop, nothing, reply -> {}));
    }

    /** Fetches the oldest message without settling it; null if the queue is empty. The queue must answer at once. */
    Delivery fetch() {
        resumeOrigins();
        CompletableFuture<Fetched> answer = new CompletableFuture<>();
        run(() -> running().get(shared.loop, false, reply -> answer.complete(reply.orThrow("q"))));
        return Objects.requireNonNull(answer.getNow(null), "the queue has not answered")
                .delivery();
    }

    /** Fetches all messages, and returns their bodies, each with " again" if it is marked as redelivered. */
    List<String> fetchAll() {
        List<String> bodies = new ArrayList<>();
        for (Delivery next = fetch(); next != null; next = fetch()) {
            bodies.add(new String(next.message().body(), UTF_8) + (next.redelivered() ? " again" : ""));
        }
        return bodies;
    }

    /** Flushes the records that nothing waits for. */
    void flush() {
        run(() -> store.messages().whenFlushed(shared.loop, () -> {}));
    }

    /** Damages the stored messages that contain this text. The store notices it only when it reads them. */
    void damage(String text) {
        assertThat(disks.damage(text)).as("%s is on the disk", text).isTrue();
    }

    /** Makes the store notice that it cannot read a message. */
    void quarantine(long position) {
        run(() -> replica.log().load(new long[] {position}, 1, -1));
    }

    /** How many messages the log holds, flushed or not. */
    long stored() {
        List<Long> count = new ArrayList<>();
        run(() -> replica.log().inventory(all -> count.add(all.live().getLongCardinality())));
        return count.get(0);
    }

    /** The records that would survive a power loss. */
    List<Stored> flushedRecords() {
        return disks.flushed().of(queue.id());
    }

    /** The bodies that would survive a power loss, each with a star for every counted delivery. */
    List<String> flushed() {
        return flushedRecords().stream()
                .map(stored -> new String(stored.message().body(), UTF_8) + "*".repeat(stored.deliveryCount()))
                .toList();
    }

    /** How far the replica has caught up with its leader, as the node would report it after a power loss now. */
    Progress progress() throws IOException {
        return disks.crash(new SplittableRandom(1))
                .open(Simulation.inOrder(0))
                .messages()
                .progressAtStart()
                .getOrDefault(queue.id(), Progress.NONE);
    }
}
