package io.jumpmq.cluster.replication;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.broker.runtime.QueueRegistry;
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
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One real replica on a simulated node without Raft. Its requests go to the node's own catalog, and it acts on a
 * replica set only when the test passes one. So a test can pause after the catalog has changed the set and before any
 * replica knows it.
 */
final class ReplicaUnderTest {

    final NodeId id;
    final SimulatedDisks disks;
    final SimulatedStore store;
    final SimulatedNode node;
    final ReplicaLoop shared;
    final LocalReplica replica;
    final List<String> confirmed = new ArrayList<>();

    /** How many of the next requests to the catalog time out. */
    int timeouts;

    private final QueueRecord queue;
    private QueueContext context;

    ReplicaUnderTest(int number, Simulation simulation, SimulatedLinks network, TransferLimits limits)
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
                return here.lead(placed, 0, MessageStore.VOLATILE.open(0, here.loopOf(placed), null));
            }
        };
        node = new SimulatedNode(
                simulation, withTimeouts(), new SimulatedNode.Shape(1, 1 << 30, 1 << 20, loops -> placement));
        FieldTable quorum = FieldTable.of(Map.of("x-queue-type", "quorum"));
        var unused = node.broker()
                .commands()
                .administer(List.of(new Command.DeclareQueue(
                        SimulatedNode.VHOST,
                        "q",
                        true,
                        false,
                        false,
                        quorum,
                        node.broker().operator())));
        node.settle();
        apply(new Change.CatalogVersionRaised(ClusterRecord.CATALOG_VERSION));
        queue = node.vhost().requireQueue("q");
        Links links = network.join(number, incarnation());
        shared = new ReplicaLoop(
                context,
                node.loops().get(0),
                List.of(BasicFormat.INSTANCE),
                links,
                new ReplicationCounters(),
                new CatchUpRate());
        links.serve(
                Links.Service.REPLICATION,
                new LaneAcceptor(node.loops(), (peer, loop) -> new FollowerLane(shared, peer)));
        replica = new LocalReplica(shared, queue, queue.id(), false);
    }

    private NodeStorage withTimeouts() {
        CatalogLog real = store.catalogLog();
        CatalogLog log = new CatalogLog() {
            @Override
            public void attach(Machine machine) {
                real.attach(machine);
            }

            @Override
            public void propose(Batch batch, Consumer<Outcome> answer) {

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

    void publish(String... bodies) {
        for (String body : bodies) {
            Message message =
                    BasicFormat.INSTANCE.message("", new byte[0], SimulatedClient.PERSISTENT, body.getBytes(UTF_8));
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

    /** The bodies that would survive a power loss, each with a star for every counted delivery. */
    List<String> flushed() {
        return disks.flushed().of(queue.id()).stream()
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
