package io.jumpmq.cluster;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Fitness;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.Lineage;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.cluster.control.Controller;
import io.jumpmq.cluster.control.FailureDetector;
import io.jumpmq.cluster.control.Heartbeat;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.Rpc;
import io.jumpmq.cluster.queue.ClusterQueues;
import io.jumpmq.value.AmqpException;
import io.jumpmq.watch.InternalErrors;
import io.microraft.model.message.RaftMessage;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's membership in a cluster, from its start to its stop or removal. The broker uses {@link #log} as its
 * catalog log. Once the catalog is recovered, the node {@linkplain #goOn resumes} its membership, {@linkplain #found
 * founds} a cluster or {@linkplain #join joins} one. It then drives its components with timer ticks and messages from
 * its peers.
 */
public final class ClusterNode {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    /** The number of log entries between two snapshots. A snapshot is taken earlier if the entries are large. */
    private static final int COMMITS_PER_SNAPSHOT = 10_000;

    private static final long TICK_MILLIS = 500;

    /**
     * A node's identity and environment.
     *
     * @param heapBytes the size of the heap, which bounds the log entries that the node keeps in memory
     */
    public record Wiring(
            Member self,
            Incarnation incarnation,
            Loop catalogLoop,
            Links links,
            CatalogRecorder recorder,
            Random random,
            long heapBytes) {}

    private final Wiring wiring;
    private final int commitsPerSnapshot;
    private final Loop loop;
    private final NodeId self;
    private final Rpc rpc;
    private final Peers peers;
    private final ClusterCatalogLog log;
    private final FailureDetector detector;
    private final Liveness liveness;
    private final PeerStatus status;
    private final AppliedWaits waits;
    private final Voting voting;
    private final Introductions introductions;
    private final AddressBook addresses;
    private final Evictions evictions;
    private final Controller controller;
    private final ClusterAdmin admin;
    private final RestoreGuard restore = new RestoreGuard();
    private final CompletableFuture<Void> forgotten = new CompletableFuture<>();
    private @Nullable LocalOwners owners;
    private boolean wasMember;

    /** Until then, the member record keeps the address at which the node ran last, which may be that of a copy. */
    private volatile boolean isAdmitted;

    /** Creates a node that has not started yet. */
    public ClusterNode(Wiring wiring, ClusterTimeouts timeouts) {
        this(wiring, timeouts, COMMITS_PER_SNAPSHOT);
    }

    ClusterNode(Wiring wiring, ClusterTimeouts timeouts, int commitsPerSnapshot) {
        this.wiring = wiring;
        this.commitsPerSnapshot = commitsPerSnapshot;
        this.loop = wiring.catalogLoop;
        this.self = wiring.self.id();
        this.rpc = new Rpc(wiring.links, loop);
        this.peers = new Peers(self, wiring.links, loop, new Incoming());
        this.log =
                new ClusterCatalogLog(loop, wiring.incarnation, wiring.recorder, peers, timeouts.propagationMillis());
        this.detector = new FailureDetector(wiring.incarnation);
        this.liveness = new Liveness(self, log, peers, detector);
        this.status = new PeerStatus(wiring.incarnation, log, peers, liveness, restore);
        this.waits = new AppliedWaits(loop, status);
        this.voting = new Voting(self, log, liveness, status);
        this.introductions = new Introductions(rpc, log, voting);
        this.addresses = new AddressBook(wiring.self, rpc, () -> log.catalog().cluster());
        this.evictions = new Evictions(loop, log, liveness::isReachable, timeouts.exclusiveQueueMillis());
        this.controller =
                new Controller(wiring.incarnation, loop, detector, new ControllerHost(log, peers, liveness, status));
        this.admin = new ClusterAdmin(wiring, log, status, waits, voting, rpc);
        loop.duringLongTurns(this::keepAlive);
    }

    /**
     * Sends heartbeats during a long turn, such as a large import, so that the other nodes do not declare this one
     * down.
     */
    private void keepAlive() {
        controller.sendHeartbeats();
        wiring.links.keepAlive(loop);
    }

    /** The log that the broker uses for its catalog. */
    public CatalogLog log() {
        return log;
    }

    /** The cluster as operators see and change it. */
    public Cluster admin() {
        return admin;
    }

    /** The request-response channel between nodes, on which other components register their own request types. */
    public Rpc rpc() {
        return rpc;
    }

    /**
     * Adds a listener that receives the index of each applied entry or snapshot, on the catalog's loop. Call it before
     * the node starts.
     */
    public void follow(Consumer<Long> follower) {
        log.follow(follower);
    }

    /** The controller of replicated queues. Use it only on the catalog's loop. */
    public Controller controller() {
        return controller;
    }

    // Startup. These run on the catalog's loop, after the broker has recovered its catalog.

    /**
     * Makes the broker's connection limits and alarms apply cluster-wide, and starts to answer other nodes' questions
     * about this node's cluster and addresses.
     */
    public void share(Broker sharing) {
        status.share(sharing);
        introductions.recovered();
        addresses.serve();
    }

    /**
     * Connects this node's queues to failure detection. The failure detector then reports unresponsive nodes to the
     * queues, and lists a node as reachable only while the lanes to its queues are open.
     */
    public void attach(ClusterQueues queues) {
        liveness.attach(queues);
    }

    /**
     * Starts to keep the client connections consistent with the catalog: see {@link LocalOwners} and {@link
     * RedeclaredBinds}.
     */
    public void watch(ClientConnections connections) {
        owners = new LocalOwners(loop, log, wiring.incarnation, connections);
        log.watch(connections);
    }

    /**
     * Declares that the Raft log was restored from a backup: see {@link RestoreGuard}. Call it before {@link #goOn}.
     *
     * @param clearMark runs when the node has caught up with the cluster
     */
    public void guardRestore(Runnable clearMark) {
        LOG.info("This node was restored from a backup. It needs a leader or all voters before it votes");
        restore.begin(clearMark);
    }

    /**
     * Resumes the node's membership, or its unfinished join, from the stored Raft state. It needs no address of another
     * node, because the other members know this one and connect to it.
     */
    public void goOn(RaftStore store, RestoredRaftState state) {
        begin(machine -> Engine.restored(engineParts(machine, store), state));
    }

    /** Founds a cluster with this node as its first member, and with this node's catalog. */
    public void found(RaftStore store) throws IOException {
        UUID cluster = Lineage.foundedBy(self, new UUID(wiring.random.nextLong(), wiring.random.nextLong()));
        goOn(store, Founding.found(store, cluster, wiring.self, log.catalog()));
        LOG.info("Founded a new cluster with id {}", cluster);
    }

    /**
     * Asks a member for admission, and then follows the log. The cluster's catalog replaces this node's.
     *
     * @return completes when the node is admitted; fails if it is refused or gets no answer, and may then be retried
     */
    public CompletableFuture<Void> join(String host, int port, RaftStore store) {
        return introductions
                .requestAdmission(host, port, wiring.self)
                .thenAccept(founder -> loop.submit(
                        (NodeId first) -> begin(machine -> Engine.joining(engineParts(machine, store), self, first)),
                        founder));
    }

    /** Asks whether the node at an address belongs to a cluster. It fails if that node does not answer. */
    public CompletableFuture<Boolean> hasCluster(String host, int port) {
        return introductions.hasCluster(host, port);
    }

    /**
     * Asks for the list of members, for a node that resumes an unfinished join and has no members in its catalog yet.
     */
    public CompletableFuture<?> meet(String host, int port) {
        return introductions.requestAdmission(host, port, wiring.self);
    }

    /**
     * Exchanges addresses with the node at this address, which needs no quorum: see {@link AddressBook}. Any thread may
     * call it.
     */
    public void exchangeAddresses(String host, int port) {
        addresses.exchange(host, port);
    }

    private Engine.Parts engineParts(CatalogReplica machine, RaftStore store) {
        return new Engine.Parts(
                loop,
                machine,
                machine::appliedIndex,
                machine::contradicted,
                store,
                wiring.recorder::hasRoom,
                commitsPerSnapshot,
                wiring.heapBytes,
                this::send,
                this::leaderChanged,
                wiring.random);
    }

    private void send(NodeId to, RaftMessage message) {
        if (restore.admits(message, false)) {
            peers.send(to, message);
        }
    }

    private void leaderChanged() {
        log.leaderChanged();
        loop.atTurnEnd(status::updateView);
        controller.changed();
    }

    private void begin(Function<CatalogReplica, Engine> engine) {
        log.follow(this::applied);
        log.start(waits, engine);
        restore.heard(wiring.incarnation, status.ownLog());
        applied(log.appliedIndex());
        tick();
        controller.start();
    }

    /**
     * Records this node's start in the catalog, after a {@link RestartReport}. The cluster then releases what the
     * node's earlier incarnations owned, such as exclusive queues. Any thread may call it.
     *
     * @return completes when the node has caught up with the log; fails if the call must be retried
     */
    public CompletableFuture<?> recordStart(Broker broker, MessageStore store) {
        isAdmitted = true;
        CompletableFuture<?> reported =
                log.onLoop(() -> new RestartReport(wiring.incarnation, log, store, restore.isActive()).send());
        return reported.thenCompose(unused -> {
                    store.clearLostData();
                    return broker.commands().releaseEarlierIncarnations();
                })
                .thenRun(() -> {
                    if (log.isUpgrading()) {
                        throw new IllegalStateException("the catalog version is not raised yet");
                    }
                });
    }

    /**
     * Waits until this node, in maintenance mode, has transferred the leadership of its queues: see {@link
     * Controller#awaitHandOver}. Any thread may call it.
     */
    public CompletableFuture<Boolean> awaitHandOver(long timeoutMillis) {
        return log.onLoop(() -> controller.awaitHandOver(timeoutMillis));
    }

    /**
     * Deletes the queues that will end with this process, so that clients can declare them again on other nodes. The only node
     * leaves that to its next start, which notes their exchanges. Any thread may call it.
     *
     * @return completed when that is done or has failed; after a failure, the node's next start deletes them
     */
    public CompletableFuture<?> releaseTransientQueues() {
        Command stop = new Command.StopNode(wiring.incarnation);
        return log.onLoop(() -> {
            Catalog catalog = log.catalog();
            return catalog.cluster().size() == 1
                            || Decisions.decide(catalog, stop).isEmpty()
                    ? CompletableFuture.completedFuture(null)
                    : log.commit(stop).exceptionally(failure -> {
                        InternalErrors.logIfInternal("deleting transient queues", failure);
                        return null;
                    });
        });
    }

    /** Stops taking part in the cluster, because the process ends. Call it on the catalog's loop. */
    public void stop() {
        controller.stop();
        log.stop();
        peers.close();
    }

    /** The id of this node's cluster, even before the catalog has it; null if there is none. Any thread may call it. */
    public @Nullable UUID cluster() {
        Change.ClusterFounded founded = log.catalog().cluster().founded();
        return founded == null ? introductions.cluster() : founded.id();
    }

    /** A member's address, even before the catalog has it; null if it is unknown. Any thread may call it. */
    public @Nullable Member member(NodeId node) {
        ClusterRecord cluster = log.catalog().cluster();
        Member member = addresses.member(node);
        return member == null && cluster.member(self) == null ? introductions.member(node) : member;
    }

    /** Completes if the cluster removes this node although the node did not ask to leave. The node must then stop. */
    public CompletableFuture<?> forgotten() {
        return forgotten.copy();
    }

    /**
     * Whether this node has known no catalog leader for longer than an election takes, or has stopped following the
     * log. Any thread may call it.
     */
    public boolean isInMinority() {
        return status.view().isInMinority();
    }

    /** Whether this node is fit to serve clients. Any thread may call it. */
    public Fitness fitness() {
        return status.view().fitness();
    }

    /**
     * Sets what has stalled on this node, such as its disk or an event loop. Meanwhile the node's heartbeats make the
     * cluster declare it down. Any thread may call it.
     *
     * @param description the alarm that other nodes show for this one; empty if nothing has stalled
     */
    public void setStall(String description) {
        liveness.setStall(description);
    }

    private final class Incoming implements Peers.Listener {
        @Override
        public void reachabilityChanged() {
            status.updateView();
            waits.update();
            evictions.update();
            controller.changed();
            Engine engine = log.engine();
            NodeId leader = log.leader();
            if (engine != null && leader != null && !peers.isConnected(leader)) {
                engine.leaderDisconnected();
                log.leaderDisconnected();
            }
        }

        @Override
        public void heartbeat(Incarnation node, Heartbeat heartbeat) {
            detector.heard(node, heartbeat);
        }

        @Override
        public void engine(RaftMessage message) {
            Engine engine = log.engine();
            if (engine != null
                    && engine.isRunning()
                    && status.mayFollow(Voter.node(message.getSender()))
                    && restore.admits(message, true)) {
                engine.receive(message);
            }
        }

        @Override
        public void requests(Incarnation origin, List<byte[]> requests) {
            log.accept(origin, requests);
        }

        @Override
        public void reads(NodeId node, long round) {
            log.findReadIndex(index -> peers.tellReadIndex(node, round, index));
        }

        @Override
        public void readIndex(long round, long index) {
            log.readIndex(round, index);
        }

        @Override
        public void status(Incarnation node, Peers.Status reported) {
            status.received(node, reported);
            ClusterRecord cluster = log.catalog().cluster();
            Engine engine = log.engine();
            boolean isVoter = engine != null && engine.isVoter(node.node());
            if (cluster.founded() != null && cluster.member(node.node()) == null && !isVoter) {
                peers.tellForgotten(node.node(), log.appliedIndex());
            }
            if (engine != null && Voting.isMajority(engine.voters(), status::hasOtherHistory)) {
                log.contradicted();
            }
            status.updateView();
            waits.update();
        }

        @Override
        public Peers.@Nullable Status greeting() {
            return log.engine() == null ? null : status.ownStatus();
        }

        @Override
        public void abandon(NodeId member) {
            restore.abandon(member);
        }

        @Override
        public void awaits(NodeId node, long index) {
            status.addWatcher(node, index);
            applied(log.appliedIndex());
        }

        /**
         * Ends the membership when a peer reports that this node is not a member. A peer that is behind in the log is
         * ignored, because it may not have applied this node's admission yet.
         */
        @Override
        public void forgotten(long index) {
            boolean isMember = log.catalog().cluster().member(self) != null;
            if (isMember && index >= log.appliedIndex()) {
                log.endMembership();
                end();
            } else if (!isMember && wasMember) {
                end();
            }
        }
    }

    /**
     * Ends the membership if the catalog no longer lists this node. A node that an operator has asked to leave keeps
     * running until a peer reports that Raft has removed it too, because that removal may need the node's vote.
     */
    private void endIfForgotten(ClusterRecord cluster) {
        boolean isMember = cluster.member(self) != null;
        wasMember |= isMember;
        if (wasMember && !isMember && admin.leaving() == null) {
            end();
        }
    }

    private void end() {
        Objects.requireNonNullElse(admin.leaving(), forgotten).complete(null);
    }

    private void applied(long index) {
        ClusterRecord cluster = log.catalog().cluster();
        if (!peers.isClosed() && cluster.size() != status.view().members().size()) {
            others(cluster).forEach(peers::follow);
            status.updateView();
        }
        if (restore.isActive() && wiring.incarnation.equals(log.catalog().incarnation(self))) {
            restore.end();
        }
        status.applied(index);
        // Tell other nodes that the entry is applied only at the end of the turn, when this node's other loops have
        // been sent its changes.
        loop.atTurnEnd(status::reportToWatchers);
        waits.update();
        controller.changed();
        if (owners != null) {
            owners.closeEvicted();
        }
    }

    private void tick() {
        if (peers.isClosed()) {
            return;
        }
        loop.scheduleTick(this::tick, TICK_MILLIS);
        ClusterRecord cluster = log.catalog().cluster();
        endIfForgotten(cluster);
        Set<NodeId> others = others(cluster);
        peers.follow(others);
        status.tick(others);
        voting.tick();
        status.updateView();
        updateMembers(cluster);
        evictions.update();
        if (owners != null) {
            owners.releaseClosed();
        }
    }

    /**
     * The other members. Until the catalog lists this node, they include those that it was told of when it was
     * admitted.
     */
    private Set<NodeId> others(ClusterRecord cluster) {
        Set<NodeId> others = new LinkedHashSet<>();
        if (cluster.member(self) == null) {
            others.addAll(introductions.members());
        }
        cluster.members().forEach(member -> others.add(member.id()));
        others.remove(self);
        return others;
    }

    /**
     * Proposes this node's member record again if its address, name, release or catalog version has changed. It also
     * does so when the cluster is ready for a higher catalog version, because {@code AdmitMember} raises that version.
     *
     * <p>A member that is recorded with a release before 1.1.0 can return only after an upgrade. Its record is raised
     * without it, so that its absence holds back no feature.
     */
    private void updateMembers(ClusterRecord cluster) {
        Member recorded = cluster.member(self);
        if (recorded == null || !isAdmitted || !status.view().hasQuorum()) {
            return;
        }
        if (!wiring.self.equals(recorded)
                || cluster.versionOf(self) < ClusterRecord.CATALOG_VERSION
                || log.catalog().isRaiseDue()) {
            record(wiring.self, ClusterRecord.CATALOG_VERSION);
        } else {
            cluster.members().stream()
                    .filter(member -> cluster.versionOf(member.id()) < ClusterRecord.OLDEST_PEER)
                    .forEach(member -> record(member, ClusterRecord.OLDEST_PEER));
        }
    }

    private void record(Member member, int catalogVersion) {
        log.propose(new Command.AdmitMember(member, catalogVersion), true, outcome -> {
            AmqpException failure = outcome.failure();
            if (failure != null && member.id().equals(self)) {
                LOG.warn("Cannot update this node's member record to {}: {}", member, failure.getMessage());
            }
        });
    }
}
