package io.jumpmq.cluster.control;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles the catalog with the actual state of the nodes. It compares the two after each event and each heartbeat,
 * and proposes the difference, so a proposal that is lost or stale needs no handling of its own. While nothing is
 * wrong, the cost does not depend on the number of queues.
 *
 * <p>Every node runs a controller, on the catalog's loop. That of the catalog leader reports which nodes are down. Each
 * controller reports its node's maintenance mode, adds replicas to the queues that its node leads, and returns the
 * queues that its node has taken over to their preferred leaders.
 */
public final class Controller {
    private static final long HEARTBEAT_MILLIS = 250;

    /**
     * A queue move is cancelled when its target node has been down for this long, which is longer than a restart takes.
     */
    private static final long MOVE_TIMEOUT_MILLIS = 60_000;

    /** Queue sizes and disk space change without an event, so a reconciliation is repeated this often. */
    private static final long PERIOD_MILLIS = 60_000;

    /** The node that a controller runs on. */
    public interface Host {
        Catalog catalog();

        /** The catalog's leader; null if none is known. */
        @Nullable NodeId leader();

        /** Whether the nodes that pass the test include a majority of the catalog's voters. */
        boolean isMajority(Predicate<NodeId> counts);

        /** Whether there is a lane to a node; true for this one. */
        boolean isConnected(NodeId node);

        /** Brings the failure detector up to date. */
        void judgePeers(long nowMillis);

        void sendHeartbeats(long spareDiskBytes, long extensionMillis);

        /** Reports that a queue gets no further replica for lack of disk space. Called at most once a minute. */
        void lacksDiskSpace(QueueRecord queue);

        /** Proposes a command, and answers whether it was committed. */
        void propose(Command command, Consumer<Boolean> answer);
    }

    /** The inputs of a reconciliation, which is skipped if they have not changed. */
    private record Inputs(
            long queueChanges,
            long availability,
            List<NodeId> targets,
            List<NodeId> gone,
            List<NodeId> stable,
            long period) {}

    private final Incarnation self;
    private final Loop loop;
    private final Host host;
    private final FailureDetector detector;
    private final LeadReturns returns;

    /** The types of the commands in flight. At most one command of each type is in flight. */
    private final Set<Class<?>> inFlight = new HashSet<>();

    private BooleanSupplier isDrained = () -> false;
    private LongSupplier spareDiskBytes = () -> Long.MAX_VALUE;
    private boolean growsQueues = true;
    private NodeTags tags = NodeTags.NONE;
    private long warnedPeriod;
    private @Nullable Inputs reconciled;
    private boolean isUpdateDue;
    private boolean isRunning;
    private boolean hasRehearsed;

    public Controller(Incarnation self, Loop loop, FailureDetector detector, Host host) {
        this.self = self;
        this.loop = loop;
        this.host = host;
        this.detector = detector;
        this.returns = new LeadReturns(self.node());
    }

    /** Sets whether the queues that this node leads get more replicas if they have too few. */
    public void growQueues(boolean grows) {
        growsQueues = grows;
    }

    /** Sets the tags that this node reports to the catalog. */
    public void tag(NodeTags own) {
        tags = own;
    }

    /** Sets the supplier of the bytes that this node can still store before its disk alarm. */
    public void measureDisk(LongSupplier spareBytes) {
        spareDiskBytes = spareBytes;
    }

    /** Makes the catalog list this node as in maintenance mode for as long as the condition holds. */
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
            update();
            rehearse();
        }
        sendHeartbeats();
    }

    /** Sends heartbeats to the other members. It may be called while a log entry is half applied. */
    public void sendHeartbeats() {
        if (isRunning) {
            host.sendHeartbeats(spareDiskBytes.getAsLong(), detector.extensionMillis(loop.nowMillis()));
        }
    }

    /**
     * Computes one failover and discards the result, so that the first real one does not wait for the JVM to link that
     * code.
     */
    private void rehearse() {
        Catalog catalog = host.catalog();
        if (!hasRehearsed && catalog.replicas().replicasOn(self.node()) > 0) {
            hasRehearsed = true;
            Decisions.decide(
                    catalog,
                    new Command.ReportReach(
                            catalog.cluster().availability().version(), List.of(self.node()), List.of()));
        }
    }

    /** Schedules an update, because the catalog, its leader or a connection has changed. */
    public void changed() {
        if (!isUpdateDue && host.catalog().cluster().replicates()) {
            isUpdateDue = true; // The update runs in a later turn, because a log entry may be half applied now.
            loop.send(loop, Controller::update, this);
        }
    }

    private void update() {
        isUpdateDue = false;
        if (!isRunning) {
            return;
        }
        host.judgePeers(loop.nowMillis());
        NodeAvailability agreed = host.catalog().cluster().availability();
        if (self.node().equals(host.leader())) {
            reportReach(agreed);
        }
        reportTags(host.catalog().cluster());
        if (self.equals(host.catalog().incarnation(self.node())) && host.leader() != null) {
            boolean drains = isDrained.getAsBoolean();
            if (drains != agreed.isDrained(self.node())) {
                propose(new Command.DrainNode(self.node(), drains));
            }
            reconcile(agreed);
        }
    }

    /**
     * Proposes the current list of down nodes and broken links, if it has changed. A catalog leader that does not reach
     * a majority is itself cut off, and proposes nothing.
     */
    private void reportReach(NodeAvailability agreed) {
        NodeAvailability resolved = detector.resolveCuts(host.catalog());
        NodeAvailability seen = host.isMajority(resolved::isUp) ? resolved : detector.correct(agreed);
        if (!seen.equals(agreed) && host.isMajority(seen::isUp)) {
            propose(new Command.ReportReach(agreed.version(), seen.down(), seen.cuts()));
        }
    }

    /**
     * Proposes this node's tags if they have changed. The tags are sent even before the node's start is recorded,
     * because from that moment replicas are placed on the node, and their placement depends on its tags.
     */
    private void reportTags(ClusterRecord cluster) {
        if (!tags.equals(cluster.tagsOf(self.node()))) {
            propose(new Command.TagNode(self.node(), tags));
        }
    }

    private void reconcile(NodeAvailability availability) {
        Catalog catalog = host.catalog();
        Predicate<NodeId> isAvailable = node -> availability.isEligible(node)
                && availability.connects(self.node(), node)
                && detector.spareDiskBytes(node) > 0;
        List<NodeId> targets = catalog.startedMembers().stream()
                .filter(node -> growsQueues && isAvailable.test(node))
                .toList();
        List<NodeId> stable = returns.stableNodes(catalog, isAvailable, loop.nowMillis());
        List<NodeId> gone = availability.down().stream()
                .filter(node -> detector.absentMillis(node) >= MOVE_TIMEOUT_MILLIS)
                .toList();
        long period = loop.nowMillis() / PERIOD_MILLIS;
        Inputs inputs = new Inputs(catalog.replicas().changes(), availability.version(), targets, gone, stable, period);
        if (inputs.equals(reconciled) || inFlight.contains(Command.ChangeReplicas.class)) {
            return;
        }
        reconciled = inputs;
        Reconciliation steps = new Reconciliation(catalog, self.node());
        List<ReplicaRequest> requests = new ArrayList<>(steps.cancelMovesTo(gone));
        requests.addAll(steps.grow(targets, detector::spareDiskBytes, queue -> warn(queue, period)));
        stable.forEach(node -> requests.addAll(returns.requests(catalog, node, loop.nowMillis())));
        if (!requests.isEmpty()) {
            propose(new Command.ChangeReplicas(requests));
        }
    }

    private void warn(QueueRecord tooLarge, long period) {
        if (warnedPeriod != period) {
            warnedPeriod = period;
            host.lacksDiskSpace(tooLarge);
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
     * Waits until this node, which is {@linkplain #drainWhile in maintenance mode}, has transferred the leadership of
     * every quorum queue that another node can lead.
     *
     * @param timeoutMillis how long to wait without any progress
     * @return completes with whether all transfers have finished
     */
    public CompletableFuture<Boolean> awaitHandOver(long timeoutMillis) {
        changed();
        return new HandOverWait(self.node(), loop, host, timeoutMillis).start();
    }
}
