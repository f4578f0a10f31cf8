package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.broker.runtime.TransferLimits;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.SimulatedLinks;
import io.jumpmq.cluster.queue.ClusterQueues;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisks;
import io.jumpmq.store.SimulatedStore;
import io.jumpmq.store.raft.DiskRaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A machine of a simulated cluster: disks that outlive its processes, and a broker process while it runs. */
final class ClusteredNode {
    private static final long MEMORY_BYTES = 1 << 20;
    private static final long RETRY_MILLIS = 500;

    private final NodeId id;
    private final int place;
    private final Simulation simulation;
    private final SimulatedLinks links;
    private final RingInvariants rings;
    private final LogHistory history;
    private final SplittableRandom random;
    private final int commitsPerSnapshot;
    private final long heapBytes;
    private final SimulatedRaftStore raftStore;
    private SimulatedDisks disks;
    private @Nullable Run run;
    private int loops = 1;
    private TransferLimits limits = TransferLimits.DEFAULT;
    private long segmentBytes = SimulatedStore.SEGMENT;
    private Capacities capacities = Capacities.DEFAULT;
    private ClusterTimeouts timeouts = ClusterTimeouts.DEFAULT;
    private boolean drawsTurns;
    private long takenKeyBytes;
    private Duration flushEvery = Duration.ZERO;
    private Consumer<Catalog> observer = catalog -> {};

    ClusteredNode(
            int place,
            Simulation simulation,
            SimulatedLinks links,
            RaftInvariants invariants,
            RingInvariants rings,
            LogHistory history,
            int commitsPerSnapshot,
            Set<Flaw> flaws,
            SplittableRandom random)
            throws IOException {
        this.id = NodeId.of(random.nextLong(), place);
        this.disks = SimulatedDisks.of(id);
        this.place = place;
        this.simulation = simulation;
        this.links = links;
        this.rings = rings;
        this.history = history;
        this.random = random;
        this.commitsPerSnapshot = commitsPerSnapshot;
        // With an odd number of commits, the heap is so small that it bounds the Raft log before that number does.
        this.heapBytes = commitsPerSnapshot % 2 == 1 ? commitsPerSnapshot * (32L << 10) : 1L << 30;
        this.raftStore = new SimulatedRaftStore(invariants, new RaftNodeName("n" + place), flaws);
    }

    String name() {
        return "n" + place;
    }

    int place() {
        return place;
    }

    NodeId id() {
        return id;
    }

    /** Whether it has joined, and the transient objects of its earlier incarnations are deleted. */
    boolean hasBegun() {
        return run != null && run.begun;
    }

    /** Registers the future of a request to this node, so that it fails if the node's process ends first. */
    void owes(CompletableFuture<?> answer) {
        running().owed.add(answer);
    }

    boolean isUp() {
        return run != null;
    }

    SimulatedNode broker() {
        return running().node;
    }

    Cluster cluster() {
        return clusterNode().admin();
    }

    ClusterNode clusterNode() {
        return running().storage.cluster();
    }

    private Run running() {
        return Objects.requireNonNull(run, () -> name() + " is down");
    }

    /**
     * Starts from its disks. A new node founds a cluster, or joins that of a member.
     *
     * @param member supplies the member to ask at each attempt; null to found a cluster
     */
    void start(@Nullable Supplier<ClusteredNode> member) throws IOException {
        Run started = new Run();
        run = started;
        started.begin(member);
    }

    /** Sets the number of event loops from the next start on. */
    void loops(int count) {
        loops = count;
    }

    /** Sets the batch sizes and windows of replication, and the store's segment size, from the next start on. */
    void limits(TransferLimits newLimits, long newSegmentBytes) {
        limits = newLimits;
        segmentBytes = newSegmentBytes;
    }

    /** From the next start on, the seed chooses the length of the turns; see {@link SimulatedNode#drawTurns}. */
    void drawTurns() {
        drawsTurns = true;
    }

    /** Sets the internal limits of elastic queues from the next start on. */
    void capacities(Capacities newCapacities) {
        capacities = newCapacities;
    }

    /** From the next start on, each queue has only its guaranteed memory for parked keys, as if others had taken the rest. */
    void exhaustKeyMemory() {
        takenKeyBytes = MEMORY_BYTES * 4 / 5;
    }

    /** Sets {@code store.sync = interval} from the next start on. */
    void flushEvery(Duration interval) {
        flushEvery = interval;
    }

    /** Shows the observer this node's catalog after each log entry. */
    void observe(Consumer<Catalog> newObserver) {
        observer = newObserver;
    }

    /** Sets the timeouts from the node's next start on. */
    void timeouts(ClusterTimeouts newTimeouts) {
        timeouts = newTimeouts;
    }

    SimulatedStore store() {
        return (SimulatedStore) running().storage.opened;
    }

    /** Stops or continues the process, as SIGSTOP and SIGCONT do. */
    void pause(boolean on) {
        running().paused = on;
        broker().pause(on);
        links.pause(place, on);
    }

    /** Begins or ends maintenance mode; {@link ClusterNode#awaitHandOver} tells when its leader transfers are done. */
    void drain(boolean on) {
        running().drained = on;
    }

    /** Whether the node regards itself as cut off from most of its cluster. */
    boolean isIsolated() {
        return !broker().broker().queues().placement().isolation().isEmpty();
    }

    boolean isPaused() {
        return run != null && run.paused;
    }

    /** Sets the free space of its disk. */
    void room(long bytes) {
        disks.room(bytes);
    }

    /** Whether its disk has failed or had no space for a snapshot, either of which ends a process. */
    boolean hasFailedToWrite() {
        return disks.hasFailed() || (disks.isLimited() && broker().isBroken());
    }

    SimulatedDisks disks() {
        return disks;
    }

    /**
     * Whether another node has flushed all of this one's Raft log. Unless all other nodes have, restoring this node
     * from a backup is safe only after {@code store mark-restored}.
     */
    boolean isLogCoveredBy(ClusteredNode other) {
        return raftStore.isCoveredBy(other.raftStore);
    }

    /** Replaces the disks of a node that is down. */
    void restore(SimulatedDisks image) {
        disks = image;
        raftStore.setBack();
    }

    /** Simulates a killed process or a power loss. */
    void crash() {
        Run ended = run;
        if (ended != null) {
            run = null;
            ended.node.kill();
            links.leave(place);
            ended.owed.forEach(answer -> answer.completeExceptionally(new IOException("the connection is lost")));
            disks = disks.crash(random);
        }
    }

    private final class Run {
        final Storage storage;
        final SimulatedNode node;
        final List<CompletableFuture<?>> owed = new ArrayList<>();
        boolean begun;
        boolean paused;
        boolean drained;

        Run() throws IOException {
            NodeStorage opened = disks.open(simulation, flushEvery, segmentBytes);
            Links its = links.join(place, opened.incarnation());
            storage = new Storage(opened, its);
            List<ClusterQueues> queues = new ArrayList<>();
            node = new SimulatedNode(
                    simulation,
                    storage,
                    new SimulatedNode.Shape(
                            loops,
                            MEMORY_BYTES,
                            MEMORY_BYTES,
                            eventLoops -> {
                                queues.add(new ClusterQueues(
                                        opened.incarnation(),
                                        eventLoops,
                                        List.of(BasicFormat.INSTANCE, Amqp10Format.INSTANCE),
                                        its,
                                        limits));
                                return queues.get(0);
                            },
                            capacities));
            if (drawsTurns) {
                node.drawTurns();
            }
            node.broker().memory().keys().add(takenKeyBytes);
            queues.get(0).serve(node.broker(), name());
            storage.cluster().attach(queues.get(0));
        }

        void begin(@Nullable Supplier<ClusteredNode> member) throws IOException {
            ClusterNode cluster = storage.cluster();
            cluster.controller().drainWhile(() -> drained);
            DiskRaftStore.Opened opened = SimulatedDisks.openRaftStore(storage.opened, new EngineCodec());
            Optional<RestoredRaftState> restored = raftStore.open(opened);
            if (opened.store().isFromBackup()) {
                cluster.guardRestore(opened.store()::caughtUp);
            }
            Loop loop = node.broker().commands().loop();
            node.execute(
                    loop,
                    () -> loop.run(() -> {
                        if (restored.isPresent()) {
                            cluster.goOn(raftStore, restored.get());
                            release();
                        } else if (member == null) {
                            found(cluster);
                        } else {
                            join(cluster, member);
                        }
                    }));
        }

        private void found(ClusterNode cluster) {
            try {
                cluster.found(raftStore);
                release();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private void join(ClusterNode cluster, Supplier<ClusteredNode> member) {
            later(cluster.join("node-" + member.get().place, 1, raftStore), this::release, () -> join(cluster, member));
        }

        /**
         * Records this node's start in the catalog, which deletes the transient objects of its earlier incarnations.
         */
        private void release() {
            later(storage.cluster().recordStart(node.broker(), storage.messages()), () -> begun = true, this::release);
        }

        /** Runs {@code next} after a success, or {@code again} soon after a failure. */
        @SuppressWarnings("FutureReturnValueIgnored") // Both outcomes are handled.
        private void later(CompletableFuture<?> answer, Runnable next, Runnable again) {
            answer.whenComplete((unused, failure) -> {
                if (run == this) {
                    Loop loop = node.broker().commands().loop();
                    node.execute(
                            loop, () -> loop.run(failure == null ? next : () -> loop.schedule(again, RETRY_MILLIS)));
                }
            });
        }
    }

    /**
     * The node's storage. It sends catalog changes through the cluster's Raft log, where a standalone node would use
     * its local journal.
     */
    private final class Storage implements NodeStorage {
        private final NodeStorage opened;
        private final Links its;
        private @Nullable ClusterNode cluster;

        Storage(NodeStorage opened, Links its) {
            this.opened = opened;
            this.its = its;
        }

        ClusterNode cluster() {
            return Objects.requireNonNull(cluster);
        }

        @Override
        public CatalogLog catalogLog(Loop catalogLoop) {
            ClusterNode made = new ClusterNode(
                    new ClusterNode.Wiring(
                            new Member(opened.incarnation().node(), name(), "node-" + place, 1, "test"),
                            opened.incarnation(),
                            catalogLoop,
                            its,
                            history.watch(name(), SimulatedDisks.recorder(opened)),
                            new Random(random.nextLong()),
                            heapBytes),
                    timeouts,
                    commitsPerSnapshot);
            cluster = made;
            ClusterCatalogLog log = (ClusterCatalogLog) made.log();
            raftStore.watch(log);
            log.follow(index -> rings.applied(name(), index, log.catalog()));
            log.follow(index -> observer.accept(log.catalog()));
            return log;
        }

        @Override
        public boolean isAlone() {
            return false;
        }

        @Override
        public Incarnation incarnation() {
            return opened.incarnation();
        }

        @Override
        public CatalogLog catalogLog() {
            return cluster().log();
        }

        @Override
        public MessageStore messages() {
            return opened.messages();
        }

        @Override
        public List<Change> recovered() {
            return opened.recovered();
        }

        @Override
        public long highestQueue() {
            return opened.highestQueue();
        }

        @Override
        public void begin(List<Change> catalog) throws IOException {
            opened.begin(catalog);
        }

        @Override
        public List<Simulation.Work> workers() {
            return opened.workers();
        }

        @Override
        public boolean isBroken() {
            return opened.isBroken();
        }

        @Override
        public boolean isFailing() {
            return opened.isFailing();
        }

        @Override
        public List<Throwable> defects() {
            return opened.defects();
        }

        @Override
        public void stop(Map<Long, Long> seen) throws IOException {
            opened.stop(seen);
        }
    }
}
