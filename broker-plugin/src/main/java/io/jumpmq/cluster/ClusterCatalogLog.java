package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.Authors;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.RedundantRequests.Asked;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The catalog log of a cluster. It sends each proposal to the Raft leader, and resends it if the leader may have lost
 * it. Every node evaluates the proposal when it applies its log entry, and this node then answers the proposer. {@link
 * RedundantRequests} need no entry. If there is no leader for longer than an election takes, proposals are refused at
 * once, except those that {@linkplain #changesNothing would change nothing}. It runs on the catalog's loop.
 */
public final class ClusterCatalogLog implements CatalogLog, CatalogReplica.Listener {
    /** The size limit of one request, and so of a log entry. */
    static final long MAX_REQUEST_BYTES = 32 << 20;

    /** Requests that are proposed in the same turn share one log entry, up to this size. */
    private static final long ENTRY_BYTES = 256 << 10;

    /** A new leader is elected within this time, unless there is no majority. */
    private static final long ELECTION_MILLIS = 3_000;

    /** How long a proposal waits for its result. {@link OwnRequests} gives a large one more time. */
    private static final long PATIENCE_MILLIS = 10_000;

    /** How long {@link #awaitOthers} waits for the other nodes to reach this node's applied index. */
    private static final long OTHERS_MILLIS = 3_000;

    private static final long TICK_MILLIS = 500;

    /** How often the nodes compare ring digests while rings are changing. */
    private static final long DIGEST_MILLIS = 500;

    private static final String NO_MAJORITY = "this node cannot reach a majority of the cluster's nodes";

    private static final String NO_LEADER = "this node cannot reach the cluster's leader: use another node";

    private static final String NO_ROOM_TO_FOLLOW =
            "this node's disk is full and its catalog is out of date: free disk space or use another node";

    private final Loop loop;
    private final Incarnation self;
    private final CatalogRecorder recorder;
    private final Peers peers;
    private final long propagationMillis;
    private final OwnRequests requests;
    private final RedundantRequests redundant;

    /** The requests that this node, as the leader, appends when the turn ends. */
    private final List<byte[]> accepted = new ArrayList<>();

    private final List<Consumer<Long>> followers = new ArrayList<>();
    private @Nullable Machine machine;
    private @Nullable CatalogReplica replica;
    private @Nullable Engine engine;
    private @Nullable AppliedWaits waits;

    /** Null until the node accepts clients. */
    private @Nullable RedeclaredBinds redeclared;

    /**
     * The free space that the disk needs in order not to count as full. It is raised when a larger group of requests
     * does not fit.
     */
    private long wantedBytes = ENTRY_BYTES;

    private boolean handing;
    private boolean stopped;
    private long leaderSeenMillis;
    private volatile boolean wasWithoutLeader;
    private long digestMillis;
    private long toldDigest;

    ClusterCatalogLog(Loop loop, Incarnation self, CatalogRecorder recorder, Peers peers, long propagationMillis) {
        this.loop = loop;
        this.self = self;
        this.recorder = recorder;
        this.peers = peers;
        this.propagationMillis = propagationMillis;
        this.requests = new OwnRequests(self);
        this.redundant = new RedundantRequests(loop, new ReadsAndAppends(), self.number() << 40);
    }

    @Override
    public void attach(Machine newMachine) {
        machine = newMachine;
    }

    Catalog catalog() {
        return Objects.requireNonNull(machine, "attached").catalog();
    }

    /** A node's name, for log and error messages. */
    String nameOf(NodeId node) {
        Member member = catalog().cluster().member(node);
        return member == null ? node.toString() : member.name();
    }

    /** Starts to follow the log from the catalog's applied index. */
    void start(AppliedWaits newWaits, Function<CatalogReplica, Engine> newEngine) {
        CatalogReplica following = new CatalogReplica(
                self,
                recorder,
                Objects.requireNonNull(machine, "attached"),
                this,
                defect -> loop.atTurnEnd(() -> {
                    throw new IllegalStateException("Internal error: a catalog change was only partly applied", defect);
                }));
        waits = newWaits;
        replica = following;
        following.stopIfDiverged();
        engine = newEngine.apply(following);
        leaderSeenMillis = loop.nowMillis();
        engine.start();
        loop.scheduleTick(this::tick, TICK_MILLIS);
    }

    /** Starts to keep the {@link RedeclaredBinds} of these connections. */
    void watch(ClientConnections connections) {
        redeclared = new RedeclaredBinds(loop, this, connections);
    }

    /** Stops following the log. What was written stays valid for the next start. */
    void stop() {
        stopped = true;
        redundant.appendAll();
        if (engine != null) {
            engine.stop();
        }
    }

    /** Stores that the cluster has removed this node, so that the node still knows it after a restart. */
    void endMembership() {
        Objects.requireNonNull(replica, "started").remove(self.node());
    }

    /** See {@link CatalogReplica#contradicted}. */
    void contradicted() {
        Objects.requireNonNull(replica, "started").contradicted();
    }

    /** Adds a listener that receives each new applied index. */
    void follow(Consumer<Long> follower) {
        followers.add(follower);
    }

    @Nullable Engine engine() {
        return engine;
    }

    /** The Raft engine if this node is the leader; otherwise null. */
    @Nullable Engine leading() {
        return engine != null && engine.isLeader() ? engine : null;
    }

    long appliedIndex() {
        return replica == null ? catalog().cluster().appliedIndex() : replica.appliedIndex();
    }

    /** Why this node no longer follows the log; empty while it does. */
    String alarm() {
        return replica == null ? "" : replica.alarm();
    }

    // Proposals of this node.

    @Override
    public void propose(Batch batch, Consumer<Outcome> answer) {
        Outcome known = outcomeAtOnce(batch);
        if (known == null) {
            submit(new Asked(batch, false, outcomes -> answer.accept(outcomes.get(0)), loop.nowMillis()));
        } else {
            answer.accept(known);
        }
    }

    private void submit(Asked request) {
        // A request must not overtake this node's earlier ones, whose changes the catalog does not show yet.
        boolean mayRead = requests.isEmpty() && catalog().cluster().has(CatalogFeature.READ_INDEX);
        if (!mayRead || !redundant.offer(request)) {
            redundant.appendAll();
            enter(request);
        }
    }

    /** Sends a request to the log. If a sequence of commands cannot enter it as a whole, its first command does. */
    private void enter(Asked request) {
        Outcome refusal = requests.add(request.batch(), request.isSequence(), request.answer(), request.askedMillis());
        if (refusal == null) {
            handSoon();
        } else if (request.isSequence()) {
            enter(new Asked(request.batch().each().get(0), false, request.answer(), request.askedMillis()));
        } else {
            request.answer().accept(List.of(refusal));
        }
    }

    /**
     * Proposes a command on behalf of the node, without a user.
     *
     * @param awaited whether a caller waits for the answer
     */
    void propose(Command command, boolean awaited, Consumer<Outcome> answer) {
        propose(new Batch(List.of(command), "", awaited, loop.wallMillis()), answer);
    }

    /** Proposes a command; the result fails with an {@link AmqpException} unless it is committed. */
    CompletableFuture<Void> commit(Command command) {
        return commit(command, "");
    }

    /** The same on behalf of a user. */
    CompletableFuture<Void> commit(Command command, String user) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        propose(
                new Batch(List.of(command), user, true, loop.wallMillis()),
                outcome -> complete(done, null, outcome.failure()));
        return done;
    }

    /** Starts an asynchronous task on the catalog's loop. Any thread may call it. */
    @SuppressWarnings("FutureReturnValueIgnored") // The caller receives the result.
    <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        loop.submit(started -> started.get().whenComplete((value, failure) -> complete(result, value, failure)), task);
        return result;
    }

    private static <T> void complete(CompletableFuture<T> future, @Nullable T value, @Nullable Throwable failure) {
        if (failure == null) {
            future.complete(value);
        } else {
            future.completeExceptionally(failure);
        }
    }

    /**
     * Proposes the commands in one {@link Request}, in which they are evaluated separately and in order. It proposes
     * only the first command if proposals are being refused now, or if the disk is full.
     */
    @Override
    public void proposeEach(Batch batch, Consumer<List<Outcome>> answer) {
        if (batch.commands().size() > 1 && refusal() == null && !isDiskFull()) {
            submit(new Asked(batch, true, answer, loop.nowMillis()));
        } else {
            CatalogLog.super.proposeEach(batch, answer);
        }
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // The future never fails.
    public void awaitOthers(Consumer<List<String>> behind) {
        long index = appliedIndex();
        onLoop(() -> Objects.requireNonNull(waits, "started").all(index, OTHERS_MILLIS))
                .thenAccept(behind);
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // The future never fails.
    public void awaitPropagation(Runnable then) {
        if (waits == null) {
            then.run();
        } else { // Submit the action as a separate task, because the wait may end while a log entry is half applied.
            waits.propagation(appliedIndex(), propagationMillis).thenRun(() -> loop.submit(Runnable::run, then));
        }
    }

    /** The outcome of a batch that need not or cannot enter the log; null if it may be proposed. */
    private @Nullable Outcome outcomeAtOnce(Batch batch) {
        if (!catalog().cluster().replicates()
                && batch.commands().stream().anyMatch(Command.MoveQueue.class::isInstance)) {
            // The decision would begin a move in the manner of the releases before replication.
            return new Outcome.Refused(0, catalog().cluster().noReplication());
        }
        Outcome refusal = refusal();
        if (refusal != null) {
            return confirmIfRedeclared(batch) ? new Outcome.Committed(List.of()) : refusal;
        }
        if (Authors.isUser(batch.user()) && isUpgrading()) {
            return new Outcome.Refused(
                    0,
                    new AmqpException(
                            ReplyCode.PRECONDITION_FAILED, "the cluster is finishing its upgrade: try again"));
        }
        return isDiskFull() && !takesAway(batch, false) ? Outcome.noRoom() : null;
    }

    /**
     * Whether the catalog still has the rules of a release before 1.1.0. The nodes raise its version as soon as they have a
     * quorum, and accept no user's command before that.
     */
    boolean isUpgrading() {
        return !catalog().cluster().allKnow(ClusterRecord.OLDEST_PEER)
                || catalog().isRaiseDue();
    }

    /** The refusal that a proposal gets now, unless it would change nothing; null if proposals are possible. */
    private @Nullable Outcome refusal() {
        String reason = whyNot();
        if (reason != null) {
            return new Outcome.NoQuorum(reason);
        }
        return engine != null && engine.lacksEntries() // A node that drops log entries would never learn the result.
                ? new Outcome.Refused(-1, new AmqpException(ReplyCode.RESOURCE_ERROR, NO_ROOM_TO_FOLLOW))
                : null;
    }

    /** Returns whether a batch succeeds without a majority. If so, its binds are checked again later. */
    private boolean confirmIfRedeclared(Batch batch) {
        boolean succeeds = changesNothing(batch);
        if (succeeds && redeclared != null) {
            redeclared.add(batch);
        }
        return succeeds;
    }

    /**
     * Whether a batch would change nothing, and so may succeed without a majority. Clients redeclare their topology
     * whenever they connect, and that must keep working while the cluster has no leader.
     */
    private boolean changesNothing(Batch batch) {
        boolean isFromUser = Authors.isUser(batch.user());
        if (batch.commands().stream().anyMatch(command -> mayRemove(command) || (isFromUser && mayClear(command)))) {
            return false;
        }
        try {
            return Objects.requireNonNull(machine, "attached")
                    .decide(batch)
                    .changes()
                    .isEmpty();
        } catch (RefusedCommandException e) {
            return false;
        }
    }

    /**
     * Whether a command may remove something. Such a command never counts as changing nothing: this node's catalog may
     * be out of date, and lack an object that other nodes have added.
     *
     * <p>Other removals need no entry here. The catalog refuses some if their object is missing, such as {@code
     * DeleteShovel}. Others name their object by an id that this node has seen, so a missing one is really gone.
     */
    private static boolean mayRemove(Command command) {
        return command instanceof Command.Unbind
                || command instanceof Command.OfReplicas
                || command instanceof Command.SetWeights
                || command instanceof Command.ReleaseRing
                || (command instanceof Command.DeleteQueue delete && delete.namesUnknownQueue())
                || command instanceof Command.DeleteExchange
                || command instanceof Command.DeleteVhost
                || command instanceof Command.DeleteUser
                || command instanceof Command.DeletePolicy
                || command instanceof Command.ClearPermission
                || command instanceof Command.ClearTopicPermissions
                || command instanceof Command.ClearGlobalParameter;
    }

    /**
     * Whether a command replaces a setting, and so may clear a value that this node has not heard of. It counts as a
     * removal only if a user sends it, because a node repeats such commands when it imports definitions at its start.
     */
    private static boolean mayClear(Command command) {
        return command instanceof Command.SetVhostLimits
                || command instanceof Command.SetUserLimits
                || command instanceof Command.SetVhostProtection
                || command instanceof Command.SetMemberWeights
                || command instanceof Command.OverrideTenants
                || command instanceof Command.ChangeQueue
                || command instanceof Command.RestoreRing;
    }

    /** Whether the disk is too full for catalog additions. The node then proposes and appends only removals. */
    boolean isDiskFull() {
        boolean isFull = !recorder.hasRoom(wantedBytes);
        if (!isFull) {
            wantedBytes = ENTRY_BYTES;
        }
        return isFull;
    }

    /**
     * Whether a batch only removes objects, and so is allowed on a full disk. A batch that will be refused changes
     * nothing and is allowed too. That does not hold if its commands are {@linkplain Request#isSequence evaluated
     * separately}, because those before the refused one would still be applied.
     */
    private boolean takesAway(Batch batch, boolean isSequence) {
        try {
            return Objects.requireNonNull(machine, "attached").decide(batch).isShrinking();
        } catch (RefusedCommandException e) {
            return !isSequence;
        }
    }

    /** Why no proposal can be committed now; null if proposals can be committed now or soon. */
    @Nullable String whyNot() {
        if (!alarm().isEmpty()) {
            return "catalog replication has stopped on this node: " + alarm();
        } else if (catalog().cluster().member(self.node()) == null) {
            return "this node has not joined the cluster yet, or was removed from it";
        } else if (isWithoutLeader()) {
            return whyWithoutLeader();
        }
        return requests.isFull() ? "too many catalog changes are pending" : null;
    }

    @Override
    public boolean isCutOff() {
        return wasWithoutLeader;
    }

    /** Whether there has been no leader for longer than an election takes. */
    boolean isWithoutLeader() {
        return leader() == null && loop.nowMillis() - leaderSeenMillis > ELECTION_MILLIS;
    }

    /** Describes why this node knows no leader. The other nodes may have one that only this node cannot reach. */
    private String whyWithoutLeader() {
        if (engine == null) {
            return "this node is still starting";
        }
        return Voting.isMajority(engine.voters(), peers::isConnected) ? NO_LEADER : NO_MAJORITY;
    }

    @Nullable NodeId leader() {
        NodeId leader = engine == null ? null : engine.leader();
        if (leader != null) {
            leaderSeenMillis = loop.nowMillis();
        }
        return leader;
    }

    /** Sends the waiting requests to the leader, which may have changed. */
    void leaderChanged() {
        redundant.appendAll();
        if (!requests.isEmpty()) {
            handSoon();
        }
    }

    /** The lane to the leader has closed, and has lost the requests that were in flight on it. */
    void leaderDisconnected() {
        redundant.appendAll();
        requests.laneLost();
    }

    /** Takes the leader's answer to this node's question for the read index. */
    void readIndex(long round, long index) {
        redundant.answered(round, index);
    }

    private final class ReadsAndAppends implements RedundantRequests.Log {
        @Override
        public Decision decide(Batch batch) {
            return Objects.requireNonNull(machine, "attached").decide(batch);
        }

        @Override
        public long appliedIndex() {
            return ClusterCatalogLog.this.appliedIndex();
        }

        @Override
        public void askForReadIndex(long round) {
            NodeId leader = leader();
            if (leader == null || leader.equals(self.node()) || !peers.isWritable(leader)) {
                findReadIndex(index -> readIndex(round, index));
            } else {
                peers.askForReadIndex(leader, round);
            }
        }

        @Override
        public void append(Asked request) {
            enter(request);
        }
    }

    private void handSoon() {
        if (!handing) {
            handing = true;
            loop.atTurnEnd(this::hand);
        }
    }

    /** Sends this turn's requests to the leader together, or appends them if this node leads. */
    private void hand() {
        handing = false;
        Consumer<List<byte[]>> way = wayToLeader();
        if (way != null && engine != null) {
            requests.hand(engine.term(), loop.nowMillis(), way);
        }
        if (!accepted.isEmpty()) {
            inGroups(fitting(accepted), this::append);
            accepted.clear();
        }
    }

    /** Returns a function that sends requests to the leader; null if no leader is reachable now. */
    private @Nullable Consumer<List<byte[]>> wayToLeader() {
        NodeId leader = leader();
        if (leader == null) {
            return null;
        } else if (leader.equals(self.node())) {
            return accepted::addAll;
        }
        return peers.isWritable(leader) ? due -> inGroups(due, group -> peers.send(leader, group)) : null;
    }

    private static void inGroups(List<byte[]> all, Consumer<List<byte[]>> each) {
        List<byte[]> group = new ArrayList<>();
        long bytes = 0;
        for (byte[] one : all) {
            if (!group.isEmpty() && bytes + one.length > ENTRY_BYTES) {
                each.accept(List.copyOf(group));
                group.clear();
                bytes = 0;
            }
            group.add(one);
            bytes += one.length;
        }
        each.accept(List.copyOf(group));
    }

    // The following methods run on the catalog leader.

    /**
     * Accepts another node's requests. A node that does not lead drops them, and the sender repeats them.
     *
     * @throws IllegalArgumentException if a request is not from that node, or this version cannot decode it
     */
    void accept(Incarnation origin, List<byte[]> wanted) {
        for (byte[] request : wanted) {
            Wire.require(
                    Request.decode(request).origin().equals(origin), "request forwarded on behalf of another node");
        }
        if (leading() != null) {
            accepted.addAll(wanted);
            handSoon();
        }
    }

    /**
     * Finds an index that covers every change that was committed before this call. It gives {@link
     * RedundantRequests#NO_INDEX} unless a majority confirms that this node still leads.
     */
    void findReadIndex(LongConsumer answer) {
        Engine leading = leading();
        if (leading == null) {
            answer.accept(RedundantRequests.NO_INDEX);
        } else {
            leading.confirmLeadership(
                    leads -> answer.accept(leads && alarm().isEmpty() ? appliedIndex() : RedundantRequests.NO_INDEX));
        }
    }

    /**
     * Returns the requests to append: all of them, or only the removals if the disk is full. The senders repeat the
     * others.
     */
    private List<byte[]> fitting(List<byte[]> group) {
        long size = group.stream().mapToLong(request -> request.length).sum();
        if (recorder.hasRoom(size)) {
            return group;
        }
        wantedBytes = Math.max(wantedBytes, size);
        return group.stream()
                .filter(bytes -> {
                    Request request = Request.decode(bytes);
                    return takesAway(request.batch(), request.isSequence());
                })
                .toList();
    }

    private void append(List<byte[]> group) {
        Engine leading = engine;
        CatalogReplica following = replica;
        if (leading == null || following == null) {
            return;
        }
        Entry.RingDigest newest = following.newestDigest();
        Entry.RingDigest untold = newest != null && newest.index() > toldDigest ? newest : null;
        boolean takesDigest = following.hasNewRings() && loop.nowMillis() - digestMillis >= DIGEST_MILLIS;
        if (leading.append(new Entry(untold, takesDigest, group).encode())) {
            toldDigest = untold == null ? toldDigest : untold.index();
            digestMillis = takesDigest ? loop.nowMillis() : digestMillis;
        }
    }

    /**
     * Appends an entry without requests if one is needed to make the nodes take or compare a digest of their rings.
     * Otherwise a ring change would not be checked until the next catalog change.
     */
    private void compareRings() {
        Engine leading = leading();
        CatalogReplica following = replica;
        if (leading != null && following != null && leading.members().size() > 1) {
            Entry.RingDigest newest = following.newestDigest();
            boolean isUntold = newest != null && newest.index() > toldDigest;
            if (isUntold || (following.hasNewRings() && loop.nowMillis() - digestMillis >= DIGEST_MILLIS)) {
                append(List.of());
            }
        }
    }

    private void tick() {
        redundant.tick();
        if (stopped && requests.isEmpty()) {
            return;
        }
        loop.scheduleTick(this::tick, TICK_MILLIS);
        long now = loop.nowMillis();
        boolean isWithoutLeader = isWithoutLeader();
        if (isWithoutLeader && !wasWithoutLeader) { // From now on, proposals are refused at once.
            requests.succeed(this::confirmIfRedeclared);
            requests.refuse(new Outcome.NoQuorum(whyWithoutLeader()));
        }
        if (isWithoutLeader != wasWithoutLeader) {
            wasWithoutLeader = isWithoutLeader;
            Objects.requireNonNull(machine, "attached").waits().changed();
        }
        requests.giveUp(now - PATIENCE_MILLIS, new Outcome.Unknown("timed out waiting for a quorum"));
        if (redeclared != null) {
            redeclared.tick();
        }
        Consumer<List<byte[]>> way = wayToLeader();
        if (way != null) {
            requests.repeat(now, way);
        }
        hand();
        compareRings();
    }

    // Callbacks from CatalogReplica.

    @Override
    public void decided(Incarnation origin, long number, Outcome outcome) {
        if (origin.equals(self)) {
            requests.answer(number, outcome);
        }
    }

    @Override
    public void applied(long index) {
        if (engine != null && replica != null) {
            engine.limitLog(replica.entryBytes());
        }
        followers.forEach(follower -> follower.accept(index));
        redundant.applied();
    }

    @Override
    public void installed(Catalog catalog) {
        requests.answerKnown(number -> {
            Change.RequestDecided decided = catalog.cluster().decided(self, number);
            return decided == null ? null : outcome(decided.refusal());
        });
    }

    /** The outcome of a request that was applied as part of a snapshot. Its changes are no longer known. */
    private static Outcome outcome(Change.@Nullable Refusal refusal) {
        return refusal == null
                ? new Outcome.Committed(List.of())
                : new Outcome.Refused(refusal.index(), new AmqpException(refusal.reply(), refusal.text()));
    }

    @Override
    public void stopped(String why) {
        loop.atTurnEnd(this::stop);
    }
}
