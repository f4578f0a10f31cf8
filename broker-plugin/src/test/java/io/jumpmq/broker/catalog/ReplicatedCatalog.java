package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.value.FieldTable;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.UUID;

/** The catalog of a cluster whose nodes are numbered from 1, with one virtual host. */
final class ReplicatedCatalog {
    static final String V = "/";

    final Catalog catalog = empty(CatalogObserver.NONE);

    /** A cluster of nodes that know this catalog version. */
    ReplicatedCatalog(int nodes, int version) {
        run(new Command.CreateVhost(V, "", Set.of()));
        catalog.apply(new Change.ClusterFounded(new UUID(1, 1), node(1)));
        catalog.apply(new Change.MemberPut(member(1), version));
        start(1);
        for (int number = 2; number <= nodes; number++) {
            admit(number, version);
            start(number);
        }
    }

    ReplicatedCatalog(int nodes) {
        this(nodes, CatalogFeature.REPLICATION.version());
    }

    static Catalog empty(CatalogObserver observer) {
        return new Catalog(ServiceLoader.load(ExchangeType.class), observer);
    }

    static NodeId node(int number) {
        return NodeId.of(0, number);
    }

    static List<NodeId> nodes(int... numbers) {
        return Arrays.stream(numbers).mapToObj(ReplicatedCatalog::node).toList();
    }

    static Member member(int number) {
        return new Member(node(number), "n" + number, "localhost", number, "1");
    }

    List<Change> run(Command command) {
        List<Change> changes = Decisions.decide(catalog, command);
        catalog.applyAll(changes);
        return changes;
    }

    void admit(int number, int version) {
        run(new Command.AdmitMember(member(number), version));
    }

    Incarnation next(int number) {
        Incarnation before = catalog.incarnation(node(number));
        return before == null ? new Incarnation(node(number), 1) : before.next(0);
    }

    void start(int number) {
        run(new Command.ReleaseNode(next(number)));
    }

    /**
     * Restarts a node, which reports how far its replica of the named queue has caught up, and whether it was restored
     * from a backup.
     */
    void restart(String name, int number, Progress progress, boolean isRestored) {
        long storeId = set(name).replicaOn(node(number)).storeId();
        run(new Command.ReportRestart(
                next(number), List.of(new Command.ReportRestart.Stored(storeId, progress)), isRestored));
        start(number);
    }

    Command declaration(String name, int on, Map<String, ?> arguments) {
        ConnectionId connection = new ConnectionId(catalog.incarnation(node(on)), 1);
        return new Command.DeclareQueue(V, name, true, false, false, FieldTable.of(arguments), connection);
    }

    void classic(String name, int on) {
        run(declaration(name, on, Map.of()));
    }

    void quorum(String name, int on) {
        quorum(name, on, Map.of());
    }

    void quorum(String name, int on, Map<String, ?> more) {
        Map<String, Object> arguments = new HashMap<>(more);
        arguments.put("x-queue-type", "quorum");
        run(declaration(name, on, arguments));
    }

    QueueRecord queue(String name) {
        return catalog.requireVhost(V).requireQueue(name);
    }

    ReplicaSet set(String name) {
        return queue(name).replicas();
    }

    List<Change> ask(String name, ReplicaRequest.Kind kind, int number) {
        return run(new Command.ChangeReplicas(List.of(ReplicaRequest.of(queue(name), set(name), kind, node(number)))));
    }

    /** Exactly these nodes are down from now on. */
    void down(int... numbers) {
        report(nodes(numbers), List.of());
    }

    void report(List<NodeId> down, List<NodeAvailability.Cut> cuts) {
        run(new Command.ReportReach(catalog.cluster().availability().version(), down, cuts));
    }
}
