package io.jumpmq.cluster;

import io.microraft.MembershipChangeMode;
import io.microraft.Ordered;
import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.RaftRole;
import io.microraft.exception.RaftNodeFatalException;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.state.RaftState;
import io.microraft.model.impl.message.DefaultAppendEntriesRequestOrBuilder;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.RaftMessage;
import io.microraft.report.RaftNodeReport;
import io.microraft.transport.Transport;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine that runs MicroRaft, the Raft <i>engine</i>. Its disk survives restarts, and its clock may jump.
 */
final class SimulatedRaftNode {
    /**
     * The most uncommitted entries that clients may cause. It is below the engine's own limit, because each new leader
     * must append an entry too, and a log that has reached that limit commits nothing more.
     */
    private static final int MAX_PENDING = 40;

    static {
        // MicroRaft's assertions are off by default. Some do not always hold, and a node on which one fails stops
        // catching up.
        SimulatedRaftNode.class
                .getClassLoader()
                .setPackageAssertionStatus("io.microraft", Boolean.getBoolean("raft.assertions"));
    }

    private static final RaftConfig.RaftConfigBuilder CONFIG = RaftConfig.newBuilder()
            .setLeaderElectionTimeoutMillis(500)
            .setLeaderHeartbeatPeriodSecs(1)
            .setLeaderHeartbeatTimeoutSecs(3)
            .setAppendEntriesRequestBatchSize(5)
            // Snapshot chunks come only from the leader. MicroRaft would never repeat a chunk request to a follower
            // that was lost during a change of term.
            .setTransferSnapshotsFromFollowersEnabled(false)
            .setMaxPendingLogEntryCount(MAX_PENDING + 60)
            .setRaftNodeReportPublishPeriodSecs(600);

    private final RaftNodeName name;
    private final Collection<RaftEndpoint> founders;
    private final SimulatedTime time;
    private final SimulatedRaftNetwork network;
    private final RaftInvariants invariants;
    private final SplittableRandom random;
    private final Set<Flaw> flaws;
    private final RaftConfig config;
    private final SimulatedRaftStore store;
    private long clockOffsetMillis;
    private int maxLogSize = Integer.MAX_VALUE;
    private @Nullable Life life;

    SimulatedRaftNode(
            RaftNodeName name,
            Collection<? extends RaftEndpoint> founders,
            int commitsPerSnapshot,
            SimulatedTime time,
            SimulatedRaftNetwork network,
            RaftInvariants invariants,
            SplittableRandom random,
            Set<Flaw> flaws) {
        this.name = name;
        this.founders = List.copyOf(founders);
        this.time = time;
        this.network = network;
        this.invariants = invariants;
        this.random = random;
        this.flaws = flaws;
        this.config = CONFIG.setCommitCountToTakeSnapshot(commitsPerSnapshot).build();
        this.store = new SimulatedRaftStore(invariants, name, flaws);
        network.attach(name, this::receive);
    }

    RaftNodeName name() {
        return name;
    }

    SimulatedRaftStore store() {
        return store;
    }

    /** Whether the engine runs. It stops by itself when it learns that it is no longer a member. */
    boolean isUp() {
        return life != null && !RaftNodeStatus.isTerminal(life.node.getStatus());
    }

    boolean isLeader() {
        return isUp() && running().role == RaftRole.LEADER;
    }

    void start() {
        kill();
        Life next = new Life();
        life = next;
        next.start();
    }

    /** Simulates a power loss. */
    void crash() {
        if (life != null) {
            life.over = true;
            life = null;
            store.loseUnflushed(random);
            store.close();
        }
    }

    /** Kills the process. What it has written survives. */
    void kill() {
        if (life != null) {
            life.over = true;
            life = null;
            store.close();
        }
    }

    /**
     * Makes the disk fail after this many writes, in the middle of the engine's work. The node then stops, and may lose
     * any part of what it had not flushed.
     */
    void failAfter(int changes) {
        if (isUp()) {
            store.failAfter(changes, this::crash);
        }
    }

    /**
     * From now on, the node also takes a snapshot when it has applied more than this many entries since its last, as
     * {@link Engine#limitLog} does by bytes.
     */
    void limitLog(int entries) {
        maxLogSize = entries;
    }

    void jumpClock(long millis) {
        clockOffsetMillis += millis;
    }

    /** The engine of a node that is up. */
    RaftNode engine() {
        return running().node;
    }

    /** The engine's internal state, which its public interface does not show. */
    RaftState state() {
        return running().node.state();
    }

    CommandLog commands() {
        return running().commands;
    }

    private Life running() {
        if (life == null) {
            throw new IllegalStateException(name + " is down");
        }
        return life;
    }

    void append(RaftAppend command, RaftAnswer<Integer> answer) {
        if (store.lastIndex() - running().commitIndex() >= MAX_PENDING) {
            answer.failed();
        } else {
            tell(running().node.replicate(command), answer);
        }
    }

    /** Starts a linearizable read, which only a leader can answer. */
    void read(RaftAnswer<CommandLog.Content> answer) {
        running().read(answer);
    }

    /** Asks this node, as the leader, to transfer leadership, unless it is already doing so. */
    void transferLeadership(RaftEndpoint target) {
        if (running().transfer.isDone()) {
            running().transfer = running().node.transferLeadership(target);
        }
    }

    /**
     * Asks this node, as the leader, for a membership change. Unsafe changes that the engine would accept are skipped:
     * its own removal, and any change during a transfer.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The caller watches the members for the result.
    void change(RaftEndpoint member, MembershipChangeMode mode) {
        RaftNode node = running().node;
        boolean leaves = mode == MembershipChangeMode.REMOVE_MEMBER && member.equals(name);
        if ((!leaves || flaws.contains(Flaw.LEADER_LEAVES))
                && (running().transfer.isDone() || flaws.contains(Flaw.CHANGES_DURING_TRANSFER))) {
            node.changeMembership(member, mode, node.getCommittedMembers().getLogIndex());
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback passes on both outcomes.
    private static <T> void tell(CompletableFuture<Ordered<T>> future, RaftAnswer<T> answer) {
        future.whenComplete((result, failure) -> {
            if (failure == null) {
                answer.answered(result.getResult());
            } else {
                answer.failed();
            }
        });
    }

    private void receive(RaftMessage message) {
        if (life != null) {
            life.receive(message);
        }
    }

    /** One run from a start to the next stop. It is the engine's executor and transport, so that both end together. */
    private final class Life implements RaftNodeExecutor, Transport {
        private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        private final EngineGuard guard;
        private final CommandLog commands = new CommandLog(name, store, invariants, flaws, this::limitLog);
        private final RaftNodeImpl node;
        private CompletableFuture<?> transfer = CompletableFuture.completedFuture(null);
        private RaftRole role = RaftRole.FOLLOWER;
        private boolean running;
        private boolean over;

        Life() {
            RaftNode.RaftNodeBuilder builder = RaftNode.newBuilder()
                    .setGroupId("catalog")
                    .setConfig(config)
                    .setExecutor(this)
                    .setTransport(this)
                    .setStateMachine(commands)
                    .setStore(store)
                    .setRaftNodeReportListener(this::onReport)
                    .setRandom(new Random(random.nextLong()))
                    .setClock(new NodeClock());
            store.open()
                    .ifPresentOrElse(
                            builder::setRestoredState,
                            () -> builder.setLocalEndpoint(name).setInitialGroupMembers(founders));
            node = (RaftNodeImpl) builder.build();
            guard = new FlawedGuard(node, flaws);
        }

        @SuppressWarnings("FutureReturnValueIgnored") // A node that can't start is down.
        void start() {
            node.start();
        }

        @SuppressWarnings("FutureReturnValueIgnored") // If no snapshot is taken, the next entry asks again.
        private void limitLog() {
            if (commands.entriesSinceSnapshot() > maxLogSize) {
                node.takeSnapshot();
            }
        }

        private void onReport(RaftNodeReport report) {
            guard.reported(report);
            if (report.getReason() == RaftNodeReport.RaftNodeReportReason.TAKE_SNAPSHOT) {
                invariants.tookSnapshot(name, node.state().log());
            }
            role = report.getRole();
            if (role == RaftRole.LEADER && report.getReason() == RaftNodeReport.RaftNodeReportReason.ROLE_CHANGE) {
                invariants.elected(name, report.getTerm().getTerm(), store);
            }
        }

        /**
         * Starts a read. With an even number of voters above two it goes through the log, because a query that only
         * half of them have confirmed may be stale.
         */
        void read(RaftAnswer<CommandLog.Content> answer) {
            int voters = node.getEffectiveMembers().getVotingMembers().size();
            if (flaws.contains(Flaw.STALE_READS)) {
                tell(query(QueryPolicy.EVENTUAL_CONSISTENCY), answer);
            } else if (voters > 2 && voters % 2 == 0 && !flaws.contains(Flaw.HALF_COMMITS)) {
                tell(node.replicate(CommandLog.Read.ALL), answer);
            } else {
                tell(query(QueryPolicy.LINEARIZABLE), answer);
            }
        }

        private CompletableFuture<Ordered<CommandLog.Content>> query(QueryPolicy policy) {
            return node.query(CommandLog.Read.ALL, policy, Optional.empty(), Optional.empty());
        }

        long commitIndex() {
            return node.getReport().join().getResult().getLog().getCommitIndex();
        }

        void receive(RaftMessage message) {
            execute(() -> {
                RaftMessage accepted =
                        guard.incoming(flaws.contains(Flaw.UNCHECKED_COMMITS) ? unchecked(message) : message);
                if (accepted != null) {
                    node.handle(accepted);
                }
            });
        }

        private RaftMessage unchecked(RaftMessage message) {
            return message instanceof AppendEntriesRequest request
                            && request.getLogEntries().isEmpty()
                            && store.termOf(request.getCommitIndex()) > 0
                    ? new DefaultAppendEntriesRequestOrBuilder()
                            .setGroupId(request.getGroupId())
                            .setSender(request.getSender())
                            .setTerm(request.getTerm())
                            .setPreviousLogIndex(request.getCommitIndex())
                            .setPreviousLogTerm(store.termOf(request.getCommitIndex()))
                            .setCommitIndex(request.getCommitIndex())
                            .setLogEntries(List.of())
                            .setQuerySequenceNumber(request.getQuerySequenceNumber())
                            .setFlowControlSequenceNumber(request.getFlowControlSequenceNumber())
                            .build()
                    : message;
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
            if (!running) {
                running = true;
                for (Runnable next = tasks.poll(); next != null && !over; next = tasks.poll()) {
                    runEngine(next);
                }
                running = false;
            }
        }

        /** Runs a task of the engine and handles its exceptions, which some tasks do not catch themselves. */
        private void runEngine(Runnable task) {
            try {
                task.run();
            } catch (RaftNodeFatalException e) {
                node.failNode(e);
            } catch (RuntimeException | AssertionError e) {
                invariants.engineFailed(e);
            }
        }

        @Override
        public void submit(Runnable task) {
            time.after(random.nextInt(3), () -> execute(task));
        }

        @Override
        public void schedule(Runnable task, long delay, TimeUnit unit) {
            time.after(unit.toMillis(delay), () -> execute(task));
        }

        @Override
        public void send(RaftEndpoint target, RaftMessage message) {
            RaftMessage released = over || target == null ? null : guard.outgoing(message);
            if (released != null) {
                network.send(name, (RaftNodeName) target, released);
            }
        }

        @Override
        public boolean isReachable(RaftEndpoint endpoint) {
            return true;
        }
    }

    private final class NodeClock extends Clock {
        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }

        @Override
        public long millis() {
            return time.nowMillis() + clockOffsetMillis;
        }

        @Override
        public Instant instant() {
            return Instant.ofEpochMilli(millis());
        }
    }
}
