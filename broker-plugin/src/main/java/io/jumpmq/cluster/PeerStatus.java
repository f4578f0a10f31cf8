package io.jumpmq.cluster;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.Load;
import io.jumpmq.broker.catalog.replica.Elections;
import io.jumpmq.broker.cluster.Fitness;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges status reports with the other members, and publishes the list of members. It runs on the catalog's loop.
 */
final class PeerStatus implements AppliedWaits.Members {
    /** An unchanged status is repeated after this many ticks. */
    private static final int REPEAT_TICKS = 4;

    /**
     * The cluster as this node sees it.
     *
     * @param isInMinority whether this node has known no catalog leader for longer than an election takes, or has
     *     stopped following the log
     */
    record View(List<MemberState> members, boolean hasQuorum, boolean isInMinority, Fitness fitness) {}

    private record Report(Incarnation incarnation, Peers.Status status) {}

    /** A node that wants a report as soon as this node has applied an index. */
    private record Watcher(NodeId node, long index) {}

    private final Incarnation self;
    private final ClusterCatalogLog log;
    private final Peers peers;
    private final Liveness liveness;
    private final RestoreGuard restore;
    private final Map<NodeId, Report> reports = new HashMap<>();
    private final Set<Watcher> watchers = new LinkedHashSet<>();
    private volatile View view = new View(List.of(), false, false, Fitness.FIT);
    private volatile long appliedIndex;
    private @Nullable Broker broker;
    private Peers.@Nullable Status sent;
    private int quietTicks;

    PeerStatus(Incarnation self, ClusterCatalogLog log, Peers peers, Liveness liveness, RestoreGuard restore) {
        this.restore = restore;
        this.self = self;
        this.log = log;
        this.peers = peers;
        this.liveness = liveness;
    }

    /** From now on, reports this broker's load and gives it the load of the other nodes. */
    void share(Broker local) {
        broker = local;
    }

    /** The last published view. Any thread may call it. */
    View view() {
        return view;
    }

    /** This node's applied index. Any thread may call it. */
    long appliedIndex() {
        return appliedIndex;
    }

    @Override
    public long appliedIndex(NodeId member) {
        Report report = reports.get(member);
        return member.equals(self.node()) ? log.appliedIndex() : report == null ? -1 : report.status.appliedIndex();
    }

    @Override
    public List<Member> reachable() {
        return log.catalog().cluster().members().stream()
                .filter(member -> peers.isConnected(member.id()))
                .toList();
    }

    @Override
    public void requestReport(NodeId member, long index) {
        peers.await(member, index);
    }

    /** The alarm that another node has reported last; empty if it has none. */
    String alarm(NodeId node) {
        Report report = reports.get(node);
        return report == null ? "" : report.status.alarm();
    }

    private String ownAlarm() {
        List<NodeId> awaited = restore.awaited();
        if (!log.alarm().isEmpty()) {
            return log.alarm();
        } else if (!liveness.stall().isEmpty()) {
            return liveness.stall();
        } else if (!awaited.isEmpty()) {
            return "it was restored from a backup, and does not vote before it has heard from "
                    + awaited.stream().map(log::nameOf).sorted().collect(Collectors.joining(", "))
                    + ". If a node is lost for good, 'jumpmq cluster forget' continues without the changes and"
                    + " messages that only that node has";
        }
        return log.isDiskFull() ? "its disk is full: it refuses catalog additions until space is freed" : "";
    }

    /** The state of this node's Raft log; null if the node does not take part in Raft. */
    @Nullable LogState ownLog() {
        return ownLog(Long.MAX_VALUE);
    }

    private @Nullable LogState ownLog(long electionsSince) {
        Engine engine = log.engine();
        if (engine == null || !engine.isRunning() || !log.alarm().isEmpty()) {
            return null;
        }
        Elections all = log.catalog().cluster().elections();
        Elections reported = all.since(electionsSince);
        return new LogState(
                engine.term(),
                engine.logEnd(),
                List.copyOf(engine.voters()),
                reported,
                reported.latest().size() < all.latest().size(),
                restore.isActive());
    }

    /**
     * Whether this node may accept Raft messages from another. It may not if their applied logs conflict, or cannot be
     * compared yet.
     */
    boolean mayFollow(NodeId node) {
        Report report = reports.get(node);
        LogState its = report == null ? null : report.status.log();
        return its == null
                || ((!its.hasEarlierElections() || its.elections().reaches(log.appliedIndex()))
                        && !hasOtherHistory(node));
    }

    /**
     * Whether a node has applied different entries than this one. That can happen only if a node's data directory was
     * replaced by an older copy, and the node was started without being told that it was restored.
     */
    boolean hasOtherHistory(NodeId node) {
        Report report = reports.get(node);
        LogState its = report == null ? null : report.status.log();
        return report != null
                && its != null
                && its.elections()
                        .conflictsWith(
                                log.catalog().cluster().elections(),
                                Math.min(report.status.appliedIndex(), log.appliedIndex()));
    }

    /**
     * Tells all nodes that were restored from a backup to stop waiting for a member's report: see {@link RestoreGuard}.
     *
     * @return whether there are such nodes, including this one
     */
    boolean abandon(NodeId member) {
        List<NodeId> restored = reports.values().stream()
                .filter(report ->
                        report.status.log() != null && report.status.log().isRestored())
                .map(report -> report.incarnation.node())
                .toList();
        restored.forEach(node -> peers.tellAbandoned(node, member));
        if (restore.isActive()) {
            restore.abandon(member);
        }
        return restore.isActive() || !restored.isEmpty();
    }

    /** This node's status, as it is sent to a node that has not reported its own yet. */
    Peers.Status ownStatus() {
        return ownStatus(Long.MAX_VALUE);
    }

    private void report(NodeId to) {
        Report its = reports.get(to);
        peers.send(to, its == null ? ownStatus() : ownStatus(its.status.appliedIndex()));
    }

    private Peers.Status ownStatus(long electionsSince) {
        return new Peers.Status(
                log.appliedIndex(),
                ownAlarm(),
                broker == null ? Load.NONE : broker.clusterLoad().local(),
                ownLog(electionsSince));
    }

    void received(Incarnation node, Peers.Status status) {
        reports.put(node.node(), new Report(node, status));
        restore.heard(node, status.log());
    }

    void addWatcher(NodeId node, long index) {
        if (log.alarm().isEmpty()) { // A node that has stopped following the log will never reach the index.
            watchers.add(new Watcher(node, index));
        }
    }

    void applied(long index) {
        appliedIndex = index;
    }

    /** Reports to the nodes that wait for an index that is applied now. */
    void reportToWatchers() {
        watchers.removeIf(watcher -> {
            boolean isReached = appliedIndex >= watcher.index;
            if (isReached) {
                report(watcher.node);
            }
            return isReached;
        });
    }

    void tick(Set<NodeId> others) {
        Peers.Status status = ownStatus();
        if (!status.equals(sent) || ++quietTicks == REPEAT_TICKS) {
            others.forEach(this::report);
            sent = status;
            quietTicks = 0;
        }
        reports.keySet().retainAll(others);
        if (broker != null) {
            broker.clusterLoad()
                    .countOthers(reports.entrySet().stream()
                            .filter(report -> liveness.isReachable(report.getKey()))
                            .collect(Collectors.toMap(
                                    Map.Entry::getKey,
                                    report -> report.getValue().status.load())));
        }
    }

    /** Publishes a new view. Call it with each tick and report, and when members, their lanes or the leader change. */
    void updateView() {
        Engine engine = log.engine();
        if (engine != null && !peers.isClosed()) {
            view = new View(
                    log.catalog().cluster().members().stream()
                            .sorted(Comparator.comparing(Member::name))
                            .map(member -> describe(member, role(engine, member.id())))
                            .toList(),
                    log.whyNot() == null && engine.leader() != null,
                    log.isWithoutLeader() || !log.alarm().isEmpty(),
                    liveness.fitness());
        }
    }

    /**
     * A member's role in Raft. While there is no leader, uncommitted voters count as voters, because after a restart
     * MicroRaft treats the last membership change as uncommitted.
     */
    private static MemberState.Role role(Engine engine, NodeId member) {
        NodeId leader = engine.leader();
        if (member.equals(leader)) {
            return MemberState.Role.LEADER;
        }
        boolean isVoter = leader == null
                ? engine.voters().contains(member)
                : engine.committedVoters().contains(member);
        return isVoter ? MemberState.Role.FOLLOWER : MemberState.Role.LEARNER;
    }

    private MemberState describe(Member member, MemberState.Role role) {
        NodeId id = member.id();
        Report report = reports.get(id);
        Incarnation incarnation = id.equals(self.node()) ? self : report == null ? null : report.incarnation;
        String alarm = id.equals(self.node()) ? ownAlarm() : alarm(id);
        List<String> alarms = alarm.isEmpty() ? List.of() : List.of(alarm);
        return new MemberState(member, role, liveness.isReachable(id), incarnation, appliedIndex(id), alarms);
    }
}
