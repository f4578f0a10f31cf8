package io.jumpmq.cluster.control;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.NodeAvailability;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the catalog in step with the state of the nodes. It compares the two after each event and each heartbeat, and proposes the
 * difference, so a proposal that is lost or stale needs no handling of its own. While nothing is wrong, that costs the same for any
 * number of queues. On the catalog's loop.
 */
public final class Controller {
    private static final long HEARTBEAT_MILLIS = 250;

    /** A move survives a restart of its target, but not a longer absence. */
    static final long MOVE_TIMEOUT_MILLIS = 60_000;

    /** The node that a controller runs on. */
    public interface Host {
        Catalog catalog();

        /** The catalog's leader; null if none is known. */
        @Nullable NodeId leader();

        /** Whether the nodes that pass the test include a majority of the catalog's voters. */
        boolean isMajority(Predicate<NodeId> counts);

        /** Whether there is a lane to a node; true for this one. */
        boolean isConnected(NodeId node);

        /** False while this node cannot apply the log: it would not learn that it leads a queue, so it sends no heartbeats. */
        boolean followsLog();

        boolean hasDiskAlarm(NodeId node);

        /** Sends a heartbeat, which names the incarnations that this node has lost. */
        void sendHeartbeat(NodeId to, List<Incarnation> lost);

        /** Proposes a command, and answers whether it was committed. */
        void propose(Command command, Consumer<Boolean> answer);
    }

    /** All that the result of a reconciliation depends on. */
    private record Inputs(long queueChanges, long availability, List<NodeId> targets, List<NodeId> gone) {}

    private final Incarnation self;
    private final Loop loop;
    private final Host host;
    private final FailureDetector detector;

    /** The kinds of commands that are in flight, one of each at most. */
    private final Set<Class<?>> inFlight = new HashSet<>();

    private BooleanSupplier isDrained = () -> false;
    private boolean growsQueues = true;
    private @Nullable Inputs reconciled;
    private boolean isUpdateDue;
    private boolean isRunning;

    public Controller(Incarnation self, Loop loop, Host host) {
        this.self = self;
        this.loop = loop;
        this.host = host;
        this.detector = new FailureDetector(self);
    }

    /** Sets whether queues with too few replicas get more while this node leads the catalog. */
    public void growQueues(boolean grows) {
        growsQueues = grows;
    }

    /** Keeps this node marked as drained for as long as the condition holds. */
    public void drainWhile(BooleanSupplier condition) {
        isDrained = condition;
    }

    public void start() {
        isRunning = true;
        tick();
    }

    public void stop() {
        isRunning = false;
    }

    private void tick() {
        if (!isRunning) {
            return;
        }
        loop.scheduleTick(this::tick, HEARTBEAT_MILLIS);
        if (host.catalog().cluster().replicates()) {
            detector.advance(loop.nowMillis(), host.leader() != null);
            update();
            if (host.followsLog()) {
                List<Incarnation> lost = detector.lost();
                others().forEach(other -> host.sendHeartbeat(other.node(), lost));
            }
        }
    }

    /** Another node's heartbeat has arrived. */
    public void heard(Incarnation from, List<Incarnation> lost) {
        detector.heard(from, lost);
    }

    /** The catalog, its leader or a connection has changed. */
    public void changed() {
        if (!isUpdateDue && host.catalog().cluster().replicates()) {
            isUpdateDue = true; // In a turn of its own: a log entry may be half applied now.
            loop.send(loop, Controller::update, this);
        }
    }

    private void update() {
        isUpdateDue = false;
        if (!isRunning) {
            return;
        }
        List<Incarnation> others = others();
        detector.watch(others);
        others.stream()
                .map(Incarnation::node)
                .filter(node -> !host.isConnected(node))
                .forEach(detector::disconnected);
        NodeAvailability agreed = host.catalog().cluster().availability();
        boolean drains = isDrained.getAsBoolean();
        if (drains != agreed.isDrained(self.node())
                && self.equals(host.catalog().incarnation(self.node()))) {
            propose(new Command.DrainNode(self.node(), drains));
        }
        if (self.node().equals(host.leader())) {
            control(agreed);
        }
    }

    private List<Incarnation> others() {
        Catalog catalog = host.catalog();
        return catalog.startedMembers().stream()
                .filter(node -> !node.equals(self.node()))
                .map(node -> Objects.requireNonNull(catalog.incarnation(node)))
                .toList();
    }

    /** A leader that has lost its majority is the one that is cut off, and reports nothing. */
    private void control(NodeAvailability agreed) {
        NodeAvailability seen = detector.correct(agreed);
        if (seen.equals(agreed)) {
            reconcile(agreed);
        } else if (host.isMajority(seen::isUp)) {
            propose(new Command.ReportReach(agreed.version(), seen.down(), seen.cuts()));
        }
    }

    private void reconcile(NodeAvailability availability) {
        Catalog catalog = host.catalog();
        List<NodeId> targets = catalog.startedMembers().stream()
                .filter(node -> growsQueues && availability.isEligible(node) && !host.hasDiskAlarm(node))
                .toList();
        List<NodeId> gone = availability.down().stream()
                .filter(node -> detector.silentMillis(node) >= MOVE_TIMEOUT_MILLIS)
                .toList();
        Inputs inputs = new Inputs(catalog.replicas().changes(), availability.version(), targets, gone);
        if (inputs.equals(reconciled) || inFlight.contains(Command.ChangeReplicas.class)) {
            return;
        }
        List<ReplicaRequest> requests = new ArrayList<>(Reconciliation.grow(catalog, targets));
        gone.forEach(node -> requests.addAll(Reconciliation.cancelMovesTo(catalog, node)));
        reconciled = inputs;
        if (!requests.isEmpty()) {
            propose(new Command.ChangeReplicas(requests));
        }
    }

    private void propose(Command command) {
        if (inFlight.add(command.getClass())) {
            host.propose(command, isCommitted -> {
                inFlight.remove(command.getClass());
                reconciled = isCommitted ? reconciled : null;
            });
        }
    }

    /**
     * Waits until this node, which is {@linkplain #drainWhile drained}, has handed over every quorum queue that another node can take.
     *
     * @param timeoutMillis how long to wait without any progress
     * @return completed with whether it has
     */
    public CompletableFuture<Boolean> awaitHandOver(long timeoutMillis) {
        changed();
        return new HandOverWait(self.node(), loop, host, timeoutMillis).start();
    }
}
