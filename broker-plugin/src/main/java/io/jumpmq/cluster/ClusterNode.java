package io.jumpmq.cluster;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.Load;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogLog;
import io.jumpmq.broker.catalog.CatalogLog.Outcome;
import io.jumpmq.broker.catalog.CatalogRecorder;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.NoQuorumException;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.microraft.model.message.RaftMessage;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node as one of a cluster. Its {@link #log} is the broker's; once the broker has its catalog back, the node either {@linkplain #goOn
 * goes on} as the member that it is, {@linkplain #found founds} a cluster, or {@linkplain #join joins} one.
 */
public final class ClusterNode implements Cluster {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    /** Log entries between two snapshots; large entries cause one earlier. */
    private static final int COMMITS_PER_SNAPSHOT = 10_000;

    private static final long TICK_MILLIS = 500;

    /** So many ticks after it was told, a position is told again, also if it is the same. */
    private static final int QUIET_TICKS = 4;

    /** So long a node that has left waits to hear that its vote is gone: the others may be gone themselves. */
    private static final long LEAVE_MILLIS = 10_000;

    /** A learner that is so close behind has caught up. */
    private static final long CLOSE_ENTRIES = 200;

    /** What a node has to be handed to take part. */
    public record Wiring(
            Member self,
            Incarnation incarnation,
            Loop catalogLoop,
            Links links,
            Questions questions,
            CatalogRecorder recorder,
            Random random) {
        /** With requests between nodes on the catalog's loop. */
        public Wiring(
                Member self,
                Incarnation incarnation,
                Loop catalogLoop,
                Links links,
                CatalogRecorder recorder,
                Random random) {
            this(self, incarnation, catalogLoop, links, new Questions(links, catalogLoop), recorder, random);
        }
    }

    private final Wiring wiring;
    private final int commitsPerSnapshot;
    private final Loop loop;
    private final NodeId self;
    private final ClusterCatalogLog log;
    private final Peers peers;
    private final Introductions introductions;
    private final AddressBook addresses;
    private final AppliedWaits waits;
    private final Evictions evictions;
    private final long propagationMillis;

    /** What others have told of themselves. */
    private final Map<NodeId, Heard> heard = new HashMap<>();

    /** Who wants to be told when this node has come so far. */
    private final Set<Watcher> watchers = new LinkedHashSet<>();

    private final CompletableFuture<Void> forgotten = new CompletableFuture<>();

    /** Answers whoever has this node leave; null: nobody does. */
    private volatile @Nullable CompletableFuture<Void> leaving;

    private volatile List<MemberState> states = List.of();
    private volatile boolean hasQuorum;
    private volatile boolean isInMinority;
    private volatile long appliedIndex;
    private @Nullable Broker broker;
    private @Nullable LocalOwners owners;
    private Peers.@Nullable Position told;
    private int quietTicks;
    private boolean wasMember;
    private boolean stopped;

    private record Heard(Incarnation incarnation, Peers.Position position) {}

    private record Watcher(NodeId node, long index) {}

    /** One that does not take part yet. */
    public ClusterNode(Wiring wiring, ClusterTimeouts timeouts) {
        this(wiring, timeouts, COMMITS_PER_SNAPSHOT);
    }

    /** One with the default timeouts that takes snapshots after so many entries. */
    ClusterNode(Wiring wiring, int commitsPerSnapshot) {
        this(wiring, ClusterTimeouts.DEFAULT, commitsPerSnapshot);
    }

    private ClusterNode(Wiring wiring, ClusterTimeouts timeouts, int commitsPerSnapshot) {
        this.wiring = wiring;
        this.commitsPerSnapshot = commitsPerSnapshot;
        this.loop = wiring.catalogLoop;
        this.self = wiring.self.id();
        this.log = new ClusterCatalogLog(loop, wiring.incarnation, wiring.recorder);
        this.peers = new Peers(wiring.links, loop, new Incoming());
        this.introductions = new Introductions(wiring.questions, loop, log, this::leadTo);
        this.addresses = new AddressBook(
                wiring.self, wiring.questions, () -> log.catalog().cluster());
        this.waits = new AppliedWaits(loop, new Positions());
        this.evictions = new Evictions(loop, log, this::isReachable, timeouts.exclusiveQueueMillis());
        this.propagationMillis = timeouts.propagationMillis();
    }

    /** The order in which the catalog changes: for the broker. */
    public CatalogLog log() {
        return log;
    }

    /** The cluster as operators see and change it. */
    public Cluster admin() {
        return this;
    }

    // How it begins. On the catalog's loop, when the broker has its catalog back.

    /** Has limits and alarms count over all nodes, as far as this broker is concerned. */
    public void share(Broker sharing) {
        broker = sharing;
        introductions.recovered();
        addresses.serve();
    }

    /** Keeps these connections and the owners of exclusive queues in step from now on: see {@link LocalOwners}. */
    public void watch(ClientConnections connections) {
        owners = new LocalOwners(loop, log, wiring.incarnation, connections);
    }

    /** Goes on as the member that the node was, or had begun to be: the others know it, and call. */
    public void goOn(RaftStore store, RestoredRaftState state) {
        begin(machine -> Engine.restored(engineParts(machine, store), state));
    }

    /** Makes this node the first of a new cluster, which has what its catalog has. */
    public void found(RaftStore store) throws IOException {
        UUID cluster = new UUID(wiring.random.nextLong(), wiring.random.nextLong());
        goOn(store, Founding.found(store, cluster, wiring.self, log.catalog().snapshot()));
        LOG.info("This node is the first of a new cluster, {}", cluster);
    }

    /**
     * Asks a member to be let in, and follows the log from then on. What the catalog has gives way to what the cluster's has.
     *
     * @return completed when the node is let in; exceptionally when it is refused, or nobody answers: then it may be tried again
     */
    public CompletableFuture<Void> join(String host, int port, RaftStore store) {
        return introductions
                .ask(host, port, wiring.self)
                .thenAccept(founder -> loop.submit(
                        (NodeId first) -> begin(machine -> Engine.joining(engineParts(machine, store), self, first)),
                        founder));
    }

    /** Asks whether the node at an address belongs to a cluster; fails when it does not say. */
    public CompletableFuture<Boolean> hasCluster(String host, int port) {
        return introductions.hasCluster(host, port);
    }

    /** Asks who the others are, for a node that goes on with joining and whose catalog cannot tell yet. */
    public CompletableFuture<?> meet(String host, int port) {
        return introductions.ask(host, port, wiring.self);
    }

    /** Exchanges addresses with the node at this one, which needs no quorum: see {@link AddressBook}. Any thread. */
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
                peers::send,
                this::leaderChanged,
                wiring.random);
    }

    private void leaderChanged() {
        log.leaderChanged();
        loop.atTurnEnd(this::describe);
    }

    private void begin(Function<CatalogReplica, Engine> engine) {
        log.follow(this::applied);
        log.start(new Others(), engine);
        applied(log.appliedIndex());
        tick();
    }

    /**
     * Deletes the queues that will end with this process, so that clients can declare them again on other nodes. Any thread.
     *
     * @return completed when that is done or has failed; after a failure, the node's next start deletes them
     */
    public CompletableFuture<?> releaseTransientQueues() {
        CompletableFuture<Outcome> done = new CompletableFuture<>();
        loop.submit(
                (Command stop) -> {
                    Catalog catalog = log.catalog();
                    if (catalog.cluster().version() < ClusterRecord.NODE_LIFECYCLE
                            || catalog.decide(stop).isEmpty()) {
                        done.complete(new Outcome.Committed(List.of()));
                    } else {
                        log.propose(new CatalogLog.Batch(List.of(stop), "", true, loop.wallMillis()), done::complete);
                    }
                },
                new Command.StopNode(wiring.incarnation));
        return done;
    }

    /** Takes part no more, as the process ends. On the catalog's loop. */
    public void stop() {
        stopped = true;
        log.stop();
        peers.close();
    }

    /** The cluster that this node belongs to, also before the catalog tells; null: none. Any thread. */
    public @Nullable UUID cluster() {
        Change.ClusterFounded founded = log.catalog().cluster().founded();
        return founded == null ? introductions.cluster() : founded.id();
    }

    /** Where a member is, also before the catalog tells; null: nobody knows. Any thread. */
    public @Nullable Member member(NodeId node) {
        ClusterRecord cluster = log.catalog().cluster();
        Member member = addresses.member(node);
        return member == null && cluster.member(self) == null ? introductions.member(node) : member;
    }

    /** Completed when the cluster has forgotten this node, which did not ask for it: it must not go on. */
    public CompletableFuture<?> forgotten() {
        return forgotten.copy();
    }

    private final class Others implements ClusterCatalogLog.Others {
        @Override
        public boolean isReachable(NodeId node) {
            return peers.isReachable(node);
        }

        @Override
        public void bring(NodeId leader, List<byte[]> requests) {
            peers.send(leader, requests);
        }

        @Override
        public CompletableFuture<List<String>> awaitApplied(long index, long millis) {
            return ClusterNode.this.awaitApplied(index, millis);
        }

        @Override
        public CompletableFuture<?> awaitPropagation(long index) {
            return waits.propagation(index, propagationMillis);
        }
    }

    private final class Positions implements AppliedWaits.Members {
        @Override
        public List<Member> reachable() {
            return log.catalog().cluster().members().stream()
                    .filter(member -> isReachable(member.id()))
                    .toList();
        }

        @Override
        public long appliedIndex(NodeId member) {
            Heard its = heard.get(member);
            return member.equals(self) ? log.appliedIndex() : its == null ? -1 : its.position.appliedIndex();
        }

        @Override
        public void requestReport(NodeId member, long index) {
            peers.await(member, index);
        }
    }

    private boolean isReachable(NodeId node) {
        return node.equals(self) || peers.isReachable(node);
    }

    // What others say.

    private final class Incoming implements Peers.Listener {
        @Override
        public void reachabilityChanged() {
            describe();
            waits.update();
            evictions.update();
        }

        @Override
        public void engine(RaftMessage message) {
            Engine engine = log.engine();
            if (engine != null && engine.isRunning()) {
                engine.receive(message);
            }
        }

        @Override
        public void requests(Incarnation origin, List<byte[]> requests) {
            log.accept(origin, requests);
        }

        @Override
        public void position(Incarnation node, Peers.Position position) {
            heard.put(node.node(), new Heard(node, position));
            ClusterRecord cluster = log.catalog().cluster();
            if (cluster.founded() != null && cluster.member(node.node()) == null && !hasVote(node.node())) {
                peers.tellForgotten(node.node(), log.appliedIndex());
            }
            waits.update();
        }

        @Override
        public void awaits(NodeId node, long index) {
            if (log.alarm().isEmpty()) { // Else it will never come so far.
                watchers.add(new Watcher(node, index));
            }
            applied(log.appliedIndex());
        }

        /** Who knows less of the log than this node may not have heard yet that it was let in. */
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

    private boolean hasVote(NodeId node) {
        Engine engine = log.engine();
        return engine != null && engine.isRunning() && engine.voters().contains(node);
    }

    /** Who leaves stays until another node says that its vote is gone, too: the last one could not take it away alone. */
    private void endIfForgotten(ClusterRecord cluster) {
        boolean isMember = cluster.member(self) != null;
        wasMember |= isMember;
        if (wasMember && !isMember && leaving == null) {
            end();
        }
    }

    private void end() {
        CompletableFuture<Void> left = leaving;
        (left == null ? forgotten : left).complete(null);
    }

    private void applied(long index) {
        appliedIndex = index;
        ClusterRecord cluster = log.catalog().cluster();
        if (!stopped && cluster.members().size() != states.size()) {
            others(cluster).forEach(peers::follow);
            describe();
        }
        if (!watchers.isEmpty()) {
            watchers.removeIf(watcher -> {
                boolean isThere = index >= watcher.index;
                if (isThere) {
                    peers.send(watcher.node, position());
                }
                return isThere;
            });
        }
        waits.update();
        if (owners != null) {
            owners.closeEvicted();
        }
    }

    private Peers.Position position() {
        return new Peers.Position(log.appliedIndex(), alarm(), broker == null ? Load.NONE : broker.load());
    }

    // What has to be done now and then.

    private void tick() {
        if (stopped) {
            return;
        }
        loop.scheduleTick(this::tick, TICK_MILLIS);
        ClusterRecord cluster = log.catalog().cluster();
        endIfForgotten(cluster);
        Set<NodeId> others = others(cluster);
        peers.follow(others);
        tellPosition(others);
        heard.keySet().retainAll(others);
        countOthers();
        Engine engine = log.engine();
        if (engine != null && engine.isRunning() && engine.isLeader()) {
            lead(engine, cluster);
        }
        describe();
        introduce(cluster);
        evictions.update();
        if (owners != null) {
            owners.releaseClosed();
        }
    }

    private void tellPosition(Set<NodeId> others) {
        Peers.Position now = position();
        if (!now.equals(told) || ++quietTicks == QUIET_TICKS) {
            others.forEach(other -> peers.send(other, now));
            told = now;
            quietTicks = 0;
        }
    }

    private void countOthers() {
        if (broker != null) {
            Map<NodeId, Load> loads = new HashMap<>();
            heard.forEach((node, its) -> {
                if (peers.isReachable(node)) {
                    loads.put(node, its.position.load());
                }
            });
            broker.countOthers(loads);
        }
    }

    /** Those to whom it was introduced count until the catalog knows better: they may have left since. */
    private Set<NodeId> others(ClusterRecord cluster) {
        Set<NodeId> others = new LinkedHashSet<>();
        if (cluster.member(self) == null) {
            others.addAll(introductions.members());
        }
        cluster.members().forEach(member -> others.add(member.id()));
        others.remove(self);
        return others;
    }

    /** Tells the others when this node has another address, name or version than before, or knows newer rules. */
    private void introduce(ClusterRecord cluster) {
        Member known = cluster.member(self);
        boolean isNews = !wiring.self.equals(known) || cluster.versionOf(self) < ClusterRecord.CATALOG_VERSION;
        if (known != null && isNews && hasQuorum) {
            log.propose(
                    new CatalogLog.Batch(
                            List.of(new Command.AdmitMember(wiring.self, ClusterRecord.CATALOG_VERSION)),
                            "",
                            true,
                            loop.wallMillis()),
                    outcome -> {
                        AmqpException failure = outcome.failure();
                        if (failure != null) {
                            LOG.warn(
                                    "The cluster does not take this node as {}: {}", wiring.self, failure.getMessage());
                        }
                    });
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // It is tried until it is done.
    private void lead(Engine engine, ClusterRecord cluster) {
        Collection<NodeId> members = cluster.members().stream().map(Member::id).toList();
        if (!engine.isSettled() || members.isEmpty()) {
            return;
        }
        boolean isForgotten = !members.contains(self);
        if (isForgotten || log.isDiskFull()) { // It hands over before it goes; or others can do more.
            Optional<NodeId> successor = successor(engine);
            successor.ifPresent(engine::transferTo);
            if (isForgotten || successor.isPresent()) {
                return;
            }
        }
        Voting.Step step = Voting.next(self, members, engine.members(), engine.voters(), node -> isReady(engine, node));
        if (step != null) {
            engine.change(step.node(), step.mode());
        }
    }

    /** Who has nothing yet has not caught up, however little there is. */
    private boolean isReady(Engine engine, NodeId node) {
        long index = engine.matchIndex(node);
        return peers.isReachable(node) && index > 0 && index > engine.commitIndex() - CLOSE_ENTRIES;
    }

    private Optional<NodeId> successor(Engine engine) {
        return engine.voters().stream()
                .filter(voter -> !voter.equals(self) && peers.isReachable(voter) && isWell(voter))
                .max(Comparator.comparingLong(engine::matchIndex));
    }

    private boolean isWell(NodeId node) {
        Heard its = heard.get(node);
        return its == null || its.position.alarm().isEmpty();
    }

    /** Why this node does not do all that it should; empty: it does. */
    private String alarm() {
        return log.alarm().isEmpty() && log.isDiskFull()
                ? "its disk is full: it takes nothing new until there is room"
                : log.alarm();
    }

    /** For other threads, which go by it: as soon as members, their lanes or their leader change, and with each tick. */
    private void describe() {
        Engine engine = log.engine();
        if (engine == null || stopped) {
            return;
        }
        NodeId leader = engine.leader();
        Collection<NodeId> voters = engine.isRunning() ? shownVoters(engine) : List.of();
        hasQuorum = log.whyNot() == null && leader != null;
        isInMinority = log.isWithoutLeader() || !log.alarm().isEmpty();
        List<MemberState> all = new ArrayList<>();
        for (Member member : log.catalog().cluster().members()) {
            MemberState.Role role = member.id().equals(leader)
                    ? MemberState.Role.LEADER
                    : voters.contains(member.id()) ? MemberState.Role.FOLLOWER : MemberState.Role.LEARNER;
            all.add(member.id().equals(self) ? describeSelf(member, role) : describe(member, role));
        }
        all.sort(Comparator.comparing(state -> state.member().name()));
        states = List.copyOf(all);
    }

    /** The engine restores the last change of members as uncommitted. Until there is a leader, the effective voters are those that elect one. */
    private static Collection<NodeId> shownVoters(Engine engine) {
        return engine.leader() == null ? engine.voters() : engine.committedVoters();
    }

    private MemberState describeSelf(Member member, MemberState.Role role) {
        return new MemberState(member, role, true, wiring.incarnation, log.appliedIndex(), alarms(alarm()));
    }

    private MemberState describe(Member member, MemberState.Role role) {
        Heard its = heard.get(member.id());
        return new MemberState(
                member,
                role,
                peers.isReachable(member.id()),
                its == null ? null : its.incarnation,
                its == null ? -1 : its.position.appliedIndex(),
                its == null ? List.of() : alarms(its.position.alarm()));
    }

    private static List<String> alarms(String alarm) {
        return alarm.isEmpty() ? List.of() : List.of(alarm);
    }

    // What operators ask for.

    @Override
    public NodeId self() {
        return self;
    }

    @Override
    public List<MemberState> members() {
        return states;
    }

    @Override
    public boolean hasQuorum() {
        return hasQuorum;
    }

    /** Whether this node has followed no leader for longer than an election takes. Any thread. */
    public boolean isInMinority() {
        return isInMinority;
    }

    @Override
    public long appliedIndex() {
        return appliedIndex;
    }

    @Override
    public CompletableFuture<List<String>> awaitApplied(long index, long millis) {
        CompletableFuture<CompletableFuture<List<String>>> behind = new CompletableFuture<>();
        loop.submit((Long wanted) -> behind.complete(waits.all(wanted, millis)), index);
        return behind.thenCompose(Function.identity());
    }

    @Override
    public CompletableFuture<Void> forget(NodeId member) {
        if (!member.equals(self)) {
            return propose(new Command.ForgetMember(member));
        }
        String needed = Voting.whyNeeded(self, members());
        if (needed != null) {
            return CompletableFuture.failedFuture(
                    new AmqpException(ReplyCode.PRECONDITION_FAILED, "this node cannot leave: " + needed));
        }
        CompletableFuture<Void> left = new CompletableFuture<>();
        leaving = left;
        loop.submit(this::leave, left);
        return left.whenComplete((unused, failure) -> {
            if (failure != null) {
                leaving = null;
            }
        });
    }

    /** A leader hands over first: it cannot take its own vote away. */
    @SuppressWarnings("FutureReturnValueIgnored") // Whoever waits is told.
    private void leave(CompletableFuture<Void> left) {
        Engine engine = log.engine();
        Optional<NodeId> successor = engine != null && engine.isLeader() ? successor(engine) : Optional.empty();
        successor
                .map(this::transferLeadership)
                .orElse(CompletableFuture.completedFuture(null))
                .thenCompose(unused -> propose(new Command.ForgetMember(self)))
                .whenComplete((unused, failure) -> {
                    if (failure == null) {
                        loop.schedule(() -> left.complete(null), LEAVE_MILLIS);
                    } else {
                        left.completeExceptionally(failure);
                    }
                });
    }

    private CompletableFuture<Void> propose(Command command) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.submit(
                (Command wanted) -> log.propose(
                        new CatalogLog.Batch(List.of(wanted), "", true, loop.wallMillis()),
                        outcome -> complete(done, outcome)),
                command);
        return done;
    }

    private static void complete(CompletableFuture<Void> done, Outcome outcome) {
        AmqpException failure = outcome.failure();
        if (failure == null) {
            done.complete(null);
        } else {
            done.completeExceptionally(failure);
        }
    }

    @Override
    public long ignoredExtensions() {
        return wiring.links.ignored();
    }

    @Override
    public CompletableFuture<Void> transferLeadership(NodeId member) {
        CompletableFuture<CompletableFuture<Void>> asked = new CompletableFuture<>();
        loop.submit((NodeId wanted) -> asked.complete(handOver(wanted)), member);
        return asked.thenCompose(Function.identity()).exceptionally(failure -> {
            Throwable why = Objects.requireNonNullElse(failure.getCause(), failure);
            throw why instanceof AmqpException refusal
                    ? refusal
                    : new AmqpException(
                            ReplyCode.PRECONDITION_FAILED, "the lead was not handed over: " + why.getMessage());
        });
    }

    private CompletableFuture<Void> handOver(NodeId successor) {
        Engine engine = log.engine();
        NodeId leader = engine == null ? null : engine.leader();
        if (leader == null) {
            return CompletableFuture.failedFuture(new NoQuorumException("nobody leads now"));
        }
        return leader.equals(self) ? leadTo(successor) : introductions.askToHandOver(leader, successor);
    }

    /** Hands over, if this node leads. On the catalog's loop. */
    private CompletableFuture<Void> leadTo(NodeId wanted) {
        Engine engine = log.engine();
        if (engine == null || !engine.isLeader()) {
            return CompletableFuture.failedFuture(new NoQuorumException("this node does not lead any more"));
        }
        if (!engine.voters().contains(wanted)) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException("only a node with a vote can lead: " + wanted + " has none"));
        }
        return engine.transferTo(wanted).thenApply(unused -> null);
    }

    @Override
    public CompletableFuture<byte[]> ask(NodeId member, byte[] question) {
        return wiring.questions.ask(member, Questions.Subject.OPERATIONS, question);
    }

    @Override
    public void answerWith(Respondent respondent) {
        wiring.questions.answer(Questions.Subject.OPERATIONS, respondent);
    }
}
