package io.jumpmq.app.cluster;

import io.jumpmq.app.startup.BlockingCall;
import io.jumpmq.app.startup.StartReport;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.log.CatalogBarrier;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Fitness;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.cluster.ClusterNode;
import io.jumpmq.cluster.EngineCodec;
import io.jumpmq.cluster.link.ClusterSecret;
import io.jumpmq.cluster.link.DeferredLinks;
import io.jumpmq.cluster.link.LocalNode;
import io.jumpmq.cluster.link.NettyLinks;
import io.jumpmq.cluster.queue.ClusterQueues;
import io.jumpmq.cluster.replication.WarmUp;
import io.jumpmq.cluster.router.CatalogFeed;
import io.jumpmq.cluster.router.RouterHost;
import io.jumpmq.management.node.Node;
import io.jumpmq.store.DiskStore;
import io.jumpmq.store.raft.DiskRaftStore;
import io.jumpmq.store.raft.PendingStart;
import io.jumpmq.transport.EventLoops;
import io.jumpmq.watch.InternalErrors;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires a running broker into its cluster: the links, the replicated catalog, and the queues of other nodes.
 *
 * <h2>States</h2>
 *
 * <ol>
 *   <li><b>Listening</b>, after the constructor. The cluster port is bound, but the node names no cluster and knows no
 *       member, so it accepts no peer. {@link #requireOwnPlace} applies the {@link DirectoryRule} for the first time.
 *   <li><b>Begun</b>, during {@link #begin}. Links open, and the node resumes its Raft log, founds a cluster or joins
 *       one. When its catalog has caught up, the node applies the rule again, and then records its start in the
 *       catalog. It repeats these steps until they succeed.
 *   <li><b>Caught up</b>, when the start is recorded. {@code begin} normally returns now. A restarted member that
 *       reaches no quorum returns earlier, and serves clients while the attempts continue.
 *   <li><b>Excluded</b>, at any time after the links have opened: the cluster has forgotten the node, or its directory
 *       has proved to be a copy or outdated. {@code begin} then fails, or else {@link #whenExcluded} reports the cause.
 *   <li><b>Closed</b>, after {@link #close}, which may follow any other state.
 * </ol>
 *
 * <h2>Threads</h2>
 *
 * <p>The thread that starts the broker calls the constructor, {@code requireOwnPlace} and {@code begin}. These, {@link
 * #handOver} and {@code close} may block, so no loop may call them. The {@link ClusterNode} belongs to the catalog
 * loop: other threads hand their changes to that loop, or use the node's thread-safe methods. The attempts to record
 * the start are chains of futures that never wait for another thread. The links call {@code clusterId} and {@code
 * member} on their event loops, and the watchdog calls {@link #fitness}, {@link #isInMinority} and {@link #setStall}
 * on its own thread. This class has no lock: each field is final or volatile, and futures announce the states.
 *
 * <h2>Races</h2>
 *
 * <ul>
 *   <li>A peer can address this node's queues as soon as it is linked. So {@code begun}, which opens the links in both
 *       directions, completes only when the queues are served.
 *   <li>Recording this start replaces the start with which the rule compares the directory. So the node first catches
 *       up, applies the rule, and clears the {@link PendingStart}. Later attempts skip the rule, which would otherwise
 *       take this very start for another directory's.
 *   <li>A copy reaches no quorum, because the peers refuse it. So {@code begin} does not give up waiting while peers
 *       refuse this process as a duplicate. Otherwise the copy would serve clients from its local catalog.
 *   <li>An exclusion can happen before {@code whenExcluded} is called. Each cause is a future, so a late listener still
 *       learns of it.
 *   <li>A stop request must end a wait for other nodes that has no timeout. So {@code givenUp} ends each such wait, and
 *       {@code begin} then checks whether the start is still wanted.
 * </ul>
 */
public final class ClusterMembership implements Membership {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    /** The delay before a failed attempt is repeated. */
    private static final long PAUSE_MILLIS = 500;

    /** How long a restarted member waits for a quorum, before it serves from its local catalog. */
    private static final long PATIENCE_MILLIS = 10_000;

    private static final long HANDOVER_MILLIS = 2_000;

    /** How long a stopping node waits for the catalog to delete its transient queues: long enough for an election. */
    private static final long RELEASE_MILLIS = 3_000;

    /**
     * How long {@code ctl drain} waits for each further leader transfer to finish. A stopping node waits {@link
     * #RELEASE_MILLIS} instead.
     */
    private static final long DRAIN_MILLIS = 10_000;

    private static final String REPLACED =
            "a recovered cluster has replaced this node's. To get its messages, stop it, run"
                    + " 'jumpmq store recover' on its data directory, and start it without the cluster options";

    private final ClusterSettings settings;
    private final CompletableFuture<?> givenUp;
    private final Loop catalogLoop;
    private final DiskStore store;
    private final Path directory;
    private final Member self;
    private final ClusterSockets sockets;
    private final NettyLinks links;
    private final CatalogFeed feed;
    private final ClusterNode node;
    private final ClusterQueues queues;
    private final Rediscovery rediscovery;
    private final CompletableFuture<Instant> outdated = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> begun = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> caughtUp = new CompletableFuture<>();
    private volatile boolean closed;

    /**
     * Serves the cluster's routers. It is null while the node starts, and if there is no cluster secret, which gossip
     * with routers requires.
     */
    private volatile @Nullable RouterHost routers;

    /**
     * Opens the cluster port. No peer is accepted before {@link #begin}.
     *
     * @param givenUp completes when the node is stopped, which ends all waiting for other nodes
     * @throws IOException if the port cannot be bound
     */
    public ClusterMembership(
            ClusterSettings settings,
            String name,
            String version,
            EventLoops loops,
            DiskStore store,
            Path directory,
            List<MessageFormat> formats,
            CompletableFuture<?> givenUp)
            throws IOException {
        this.settings = settings;
        this.givenUp = givenUp;
        this.catalogLoop = loops.catalogLoop();
        this.store = store;
        this.directory = directory;
        Incarnation incarnation = store.incarnation();
        sockets = new ClusterSockets(loops);
        feed = new CatalogFeed(store.catalogRecorder());
        links = new NettyLinks(
                sockets,
                new LocalNode(incarnation, name, version, this::clusterId),
                this::member,
                settings.secret(),
                settings.tlsContext());
        int port = links.listen(settings.listen());
        self = new Member(incarnation.node(), name, settings.host(), port, version);
        node = new ClusterNode(
                new ClusterNode.Wiring(
                        self,
                        incarnation,
                        catalogLoop,
                        links,
                        feed,
                        new SecureRandom(),
                        Runtime.getRuntime().maxMemory()),
                settings.timeouts());
        node.follow(feed::applied);
        queues = new ClusterQueues(incarnation, loops.loops(), formats, new DeferredLinks(links, begun));
        node.controller()
                .measureDisk(() ->
                        directory.toFile().getUsableSpace() - store.messages().diskLimitBytes());
        rediscovery = new Rediscovery(settings.discovery(), node);
    }

    /**
     * Keeps a copy of a node from taking that node's place. Call it when the catalog is recovered, before {@link #begin}.
     *
     * @throws ExcludedException if the directory is a backup at another address, and no operator has allowed that
     */
    public void requireOwnPlace(ClusterRecord cluster) throws IOException {
        DirectoryRule.Verdict verdict = judge(cluster, new DirectoryRule.BeforeLinks(store.isBackupForItsAddress()));
        if (verdict instanceof DirectoryRule.BackupElsewhere backup) {
            throw ExcludedException.backupElsewhere(directory.toString(), backup.original(), self);
        } else if (verdict instanceof DirectoryRule.PossibleCopy) {
            links.expectCopy();
        }
    }

    private DirectoryRule.Verdict judge(ClusterRecord cluster, DirectoryRule.Stage stage) {
        return DirectoryRule.decide(new DirectoryRule.Facts(self, cluster.member(self.id()), cluster.size(), stage));
    }

    private @Nullable UUID clusterId() {
        return begun.isDone() ? node.cluster() : null;
    }

    private @Nullable Member member(NodeId id) {
        Member member = begun.isDone() ? node.member(id) : null;
        RouterHost host = routers;
        return member == null && host != null ? host.router(id) : member;
    }

    @Override
    public Incarnation incarnation() {
        return store.incarnation();
    }

    @Override
    public CatalogLog log() {
        return node.log();
    }

    @Override
    public QueuePlacement placement() {
        return queues;
    }

    @Override
    public Cluster cluster() {
        return node.admin();
    }

    /**
     * Joins the cluster, as the member that the node was before or as a new one. It returns when the node has caught
     * up, or after a short timeout if an existing member reaches no quorum.
     */
    @Override
    public void begin(Broker broker, ClientConnections connections, BooleanSupplier isDrained, StartReport report)
            throws IOException {
        PendingStart start = store.awaitAdmission();
        broker.commands().queueDefaults().replicateQueues(settings.replication().groupSize());
        queues.replicas().limitCatchUp(settings.replication().catchUpBytesPerSecond());
        WarmUp.run();
        // Do this before any link opens, because a peer can address this node's queues as soon as it is linked.
        queues.serve(broker, self.name());
        begun.complete(null);
        BlockingCall.onLoop(catalogLoop, () -> {
            node.share(broker);
            node.attach(queues);
            node.watch(RouterHost.withLeased(connections, () -> routers));
            node.controller().growQueues(settings.replication().reconciles());
            node.controller().tag(settings.replication().tags());
            node.controller().drainWhile(() -> closed || isDrained.getAsBoolean());
        });
        ClusterFormation formation = new ClusterFormation(settings, node, report, givenUp);
        DiskRaftStore.Opened opened = store.openRaftStore(new EngineCodec());
        rediscovery.start();
        if (opened.restored().isPresent()) {
            BlockingCall.onLoop(catalogLoop, () -> {
                if (opened.store().isFromBackup()) {
                    node.guardRestore(opened.store()::caughtUp);
                }
                node.goOn(opened.store(), opened.restored().get());
            });
            boolean isKnown = node.cluster() != null;
            if (isKnown) {
                tellIfAlone();
            } else if (!settings.discovery().equals(ListDiscovery.ALONE)) {
                formation.join(node::meet);
            }
            report.at("waiting for the other cluster nodes");
            release(broker, start, isKnown ? PATIENCE_MILLIS : Long.MAX_VALUE);
        } else if (formation.isToFound()) {
            found(opened.store());
            release(broker, start, Long.MAX_VALUE);
            formation.requireWanted();
            if (!broker.catalog().globalParameters().containsKey(Node.CLUSTER_NAME)) {
                broker.commands()
                        .administer(List.of(Node.nameCluster(self.name())))
                        .join();
            }
        } else {
            if (Holdings.of(self.id(), broker.catalog()).hasData()) {
                throw new IllegalArgumentException(
                        "the other nodes already form a cluster, and joining it would discard this node's data. To keep it, start without cluster_formation settings. To join, use an empty --data-dir");
            }
            formation.join((host, port) -> node.join(host, port, opened.store()));
            report.at("catching up with the cluster's log");
            release(broker, start, Long.MAX_VALUE);
        }
        formation.requireWanted();
        serveRouters(broker);
    }

    @Override
    public CompletableFuture<?> caughtUp() {
        return caughtUp;
    }

    private void serveRouters(Broker broker) {
        ClusterSecret secret = settings.secret();
        UUID cluster = node.cluster();
        if (secret != null && cluster != null) {
            RouterHost host = new RouterHost(
                    sockets.wiring(self, settings.listen(), secret),
                    cluster,
                    broker,
                    node.admin(),
                    feed,
                    links,
                    node.rpc());
            routers = host;
            broker.attach(host);
        }
    }

    /**
     * Warns if this node has its own cluster although it is configured to join another. That happens if its first start
     * lacked --join.
     */
    private void tellIfAlone() {
        if (!settings.discovery().mayFound() && node.admin().members().size() == 1) {
            LOG.warn(
                    "This node already forms its own cluster, so it does not join {}. To discard its data and join, run"
                            + " 'jumpmq cluster join HOST:PORT --discard'",
                    settings.discovery());
        }
    }

    /** Calls the listener once, when this node has been excluded from its cluster. */
    @Override
    public void whenExcluded(Consumer<Throwable> listener) {
        whenExcludedFor(reason -> {
            LOG.error("Stopping this node: {}", reason.getMessage());
            listener.accept(reason);
        });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The futures may never complete.
    private void whenExcludedFor(Consumer<ExcludedException> listener) {
        node.forgotten().thenRun(() -> listener.accept(ExcludedException.forgotten(directory.toString())));
        links.isCopy().thenRun(() -> listener.accept(ExcludedException.copy(directory.toString())));
        outdated.thenAccept(started -> listener.accept(ExcludedException.outdated(directory.toString(), started)));
    }

    @Override
    public boolean isInMinority() {
        return node.isInMinority();
    }

    @Override
    public Fitness fitness() {
        Fitness fitness = node.fitness();
        boolean isReplaced = links.succession().isReplaced(node.admin().hasQuorum()) && node.isInMinority();
        return isReplaced ? new Fitness(REPLACED, fitness.mayHaveLostClaims()) : fitness;
    }

    @Override
    public void setStall(String description) {
        node.setStall(description);
    }

    private void found(DiskRaftStore raft) {
        BlockingCall.onLoop(catalogLoop, () -> {
            try {
                node.found(raft);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    /**
     * Removes the transient objects, such as exclusive queues, that earlier incarnations of this node have left in the
     * catalog. The removal is appended to the catalog's Raft log, so its completion also shows that this node has
     * caught up with that log.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The waiting thread receives the outcome.
    private void release(Broker broker, PendingStart start, long patienceMillis) throws IOException {
        CompletableFuture<?> released = new CompletableFuture<>();
        whenExcludedFor(released::completeExceptionally);
        givenUp.thenRun(() -> released.complete(null));
        release(broker, start, released);
        try {
            while (!isWithin(patienceMillis, released)) {
                if (!links.isTakenForCopy()) {
                    LOG.warn(
                            "No quorum: too few cluster nodes are reachable. Serving from the local catalog and retrying;"
                                    + " declarations fail until a majority is back");
                    return;
                }
            }
        } catch (ExecutionException e) {
            throw new IOException(ClusterFormation.reason(e), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("startup was interrupted", e);
        }
    }

    private static boolean isWithin(long millis, CompletableFuture<?> future)
            throws InterruptedException, ExecutionException {
        try {
            future.get(millis, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failure is retried.
    private void release(Broker broker, PendingStart start, CompletableFuture<?> released) {
        requireNewestDirectory(broker, start)
                .thenCompose(unused -> node.recordStart(broker, store.messages()))
                .whenComplete((unused, failure) -> {
                    if (failure == null) {
                        caughtUp.complete(null);
                        released.complete(null);
                    } else if (!closed) {
                        InternalErrors.logIfInternal("recording the start", failure);
                        catalogLoop.submit(
                                (Broker again) ->
                                        catalogLoop.schedule(() -> release(again, start, released), PAUSE_MILLIS),
                                broker);
                    }
                });
    }

    /** Fails if the {@link DirectoryRule} finds the directory outdated, or if the call must be retried. */
    private CompletableFuture<?> requireNewestDirectory(Broker broker, PendingStart start) {
        if (!start.isSet()) {
            return CompletableFuture.completedFuture(null);
        }
        return CatalogBarrier.catchUp(broker.commands())
                .thenCompose(unused ->
                        broker.commands().look(catalog -> Optional.ofNullable(catalog.incarnation(self.id()))))
                .thenApply(lastStart -> judge(
                        broker.catalog().cluster(),
                        new DirectoryRule.AfterCatchUp(start.isRestored(), start.admitted(), lastStart.orElse(null))))
                .thenAccept(verdict -> admitUnlessOutdated(start, verdict));
    }

    private void admitUnlessOutdated(PendingStart start, DirectoryRule.Verdict verdict) {
        if (verdict instanceof DirectoryRule.Outdated refused) {
            outdated.complete(refused.missedStart());
            throw new IllegalStateException("the data directory is outdated");
        } else if (verdict instanceof DirectoryRule.SetBackInPlace setBack) {
            LOG.warn(
                    "{} is older than this node's start at {}. {}",
                    directory,
                    setBack.missedStart(),
                    ExcludedException.keepOther());
        }
        start.admit();
    }

    /** Leaves the cluster cleanly: other nodes take over at once whatever this node leads. */
    @Override
    public void close() {
        closed = true;
        rediscovery.close();
        node.releaseTransientQueues()
                .completeOnTimeout(null, RELEASE_MILLIS, TimeUnit.MILLISECONDS)
                .join();
        handOver(RELEASE_MILLIS);
        BlockingCall.onLoop(catalogLoop, node::stop);
        RouterHost host = routers;
        if (host != null) {
            host.close();
        }
        links.close();
    }

    /**
     * Transfers the leadership of this node's quorum queues, and of the catalog, to other nodes, and waits for that.
     * Called when the node enters maintenance mode.
     */
    @Override
    public void handOver() {
        handOver(DRAIN_MILLIS);
    }

    private void handOver(long timeoutMillis) {
        if (!node.awaitHandOver(timeoutMillis).join()) {
            LOG.info("Some quorum queues were not handed over; they fail over when this node stops");
        }
        handOverCatalog();
    }

    private void handOverCatalog() {
        MemberState own = null;
        NodeId successor = null;
        for (MemberState member : node.admin().members()) {
            if (member.member().equals(self)) {
                own = member;
            } else if (member.isReachable() && member.role() == MemberState.Role.FOLLOWER) {
                successor = member.member().id();
            }
        }
        if (own == null || own.role() != MemberState.Role.LEADER || successor == null) {
            return;
        }
        try {
            node.admin().transferLeadership(successor).get(HANDOVER_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            InternalErrors.logIfInternal("transferring the leadership", e);
            LOG.info("Leadership transfer timed out; the other nodes will elect a leader");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
