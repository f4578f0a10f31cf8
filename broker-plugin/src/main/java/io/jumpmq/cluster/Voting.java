package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.log.NoQuorumException;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import io.microraft.MembershipChangeMode;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Manages the membership of the Raft group; only the leader acts. It adds the catalog's members as learners and
 * promotes them, one at a time, until there are 1, 3 or 5 voters: an even number tolerates no more failures than the
 * odd one below it. It runs on the catalog's loop.
 */
final class Voting {
    /** MicroRaft's limit on learners. */
    private static final int MAX_LEARNERS = ClusterRecord.MAX_MEMBERS - Cluster.MAX_VOTERS;

    /** The maximum lag, in log entries, for promoting a learner. */
    private static final long MAX_LAG = 200;

    private final NodeId self;
    private final ClusterCatalogLog log;
    private final Liveness liveness;
    private final PeerStatus status;

    Voting(NodeId self, ClusterCatalogLog log, Liveness liveness, PeerStatus status) {
        this.self = self;
        this.log = log;
        this.liveness = liveness;
        this.status = status;
    }

    /**
     * Makes the next membership change, if this node leads. A leader that was removed, has a full disk or has stalled
     * transfers leadership instead. So does a leader whose broken link keeps queues from confirming messages; see
     * {@link Liveness#shouldYieldTo}.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The next tick retries.
    void tick() {
        Engine engine = log.leading();
        List<NodeId> members = sorted(
                log.catalog().cluster().members().stream().map(Member::id).toList());
        if (engine == null || !engine.isSettled() || members.isEmpty()) {
            return;
        }
        boolean isRemoved = !members.contains(self);
        Optional<NodeId> successor =
                isRemoved || log.isDiskFull() || !liveness.stall().isEmpty()
                        ? successor()
                        : successor(liveness::shouldYieldTo);
        if (successor.isPresent()) {
            engine.transferTo(successor.get());
        } else if (!isRemoved) {
            changeGroup(engine, members);
        }
    }

    private void changeGroup(Engine engine, List<NodeId> members) {
        List<NodeId> group = sorted(engine.members());
        Collection<NodeId> voters = engine.voters();
        List<NodeId> removed =
                group.stream().filter(node -> !members.contains(node)).toList();
        List<NodeId> added =
                members.stream().filter(node -> !group.contains(node)).toList();
        List<NodeId> ready = group.stream()
                .filter(node -> !voters.contains(node) && hasCaughtUp(engine, node))
                .toList();
        // Promote learners in pairs, so that the number of voters is even only briefly.
        int wanted = voters.size() % 2 == 0 ? 1 : 2;
        if (!removed.isEmpty()) {
            engine.change(removed.get(0), MembershipChangeMode.REMOVE_MEMBER);
        } else if (ready.size() >= wanted && voters.size() + wanted <= Cluster.MAX_VOTERS) {
            engine.change(ready.get(0), MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER);
        } else if (!added.isEmpty() && group.size() - voters.size() < MAX_LEARNERS) {
            engine.change(added.get(0), MembershipChangeMode.ADD_LEARNER);
        }
    }

    /**
     * Whether a learner is reachable and close enough to the commit index to be promoted. It must have acknowledged at
     * least one entry, however short the log is.
     */
    private boolean hasCaughtUp(Engine engine, NodeId node) {
        long index = engine.matchIndex(node);
        return liveness.isReachable(node) && index > 0 && index > engine.commitIndex() - MAX_LAG;
    }

    /**
     * Of the other voters that are reachable and have no alarm, the one with the longest log; empty if there is none or
     * this node does not lead.
     */
    Optional<NodeId> successor() {
        return successor(voter -> true);
    }

    private Optional<NodeId> successor(Predicate<NodeId> qualifies) {
        return Optional.ofNullable(log.leading())
                .flatMap(engine -> engine.voters().stream()
                        .filter(voter -> !voter.equals(self)
                                && liveness.isReachable(voter)
                                && status.alarm(voter).isEmpty())
                        .filter(qualifies)
                        .max(Comparator.comparingLong(engine::matchIndex)));
    }

    /** Transfers leadership from this node to another voter. */
    CompletableFuture<Void> transferTo(NodeId successor) {
        Engine engine = log.leading();
        if (engine == null) {
            return CompletableFuture.failedFuture(new NoQuorumException("this node is no longer the leader"));
        } else if (!engine.isVoter(successor)) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException("node " + successor + " is not a voter, so it cannot lead"));
        }
        return engine.transferTo(successor).thenApply(unused -> null);
    }

    static boolean isMajority(Collection<NodeId> voters, Predicate<NodeId> counts) {
        return 2 * voters.stream().filter(counts).count() > voters.size();
    }

    /** Explains why a node cannot leave; null if the remaining nodes would have a majority. */
    static @Nullable String whyNeeded(NodeId node, List<MemberState> members) {
        if (members.size() == 1) {
            return "it is the cluster's last member. Stop it instead";
        }
        List<MemberState> voters = members.stream()
                .filter(state -> state.role() != MemberState.Role.LEARNER)
                .filter(state -> !state.member().id().equals(node))
                .toList();
        if (voters.isEmpty()) {
            return "it is the only voter. Remove the other nodes instead, or add nodes until three are voters";
        }
        List<String> down = voters.stream()
                .filter(state -> !state.isReachable())
                .map(state -> state.member().name())
                .toList();
        return 2 * down.size() < voters.size()
                ? null
                : "the remaining nodes would have no majority. First start or forget " + String.join(", ", down);
    }

    private static List<NodeId> sorted(Collection<NodeId> nodes) {
        return nodes.stream().sorted(Comparator.comparing(NodeId::value)).toList();
    }
}
