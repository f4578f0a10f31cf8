package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.catalog.replica.ReplicaSet.Candidate;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.Progress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A working copy of one queue's {@link ReplicaSet}, which is edited while a command is decided. All changes to a
 * replica set are made here. The set's <i>minimum</i> is the number of replicas that must be in sync for the queue to
 * confirm messages. Each change keeps these rules:
 *
 * <ul>
 * <li>Only an in-sync replica becomes the leader, and always in a new leader epoch.
 * <li>Only the leader adds a replica to the in-sync set, as long as some in-sync replica can serve.
 * <li>An in-sync replica whose node restarts becomes a <i>candidate</i>, since its disk may have been restored to an
 *     earlier state. It leads only after its log's progress was compared with that of other candidates.
 * <li>A slow or unreachable replica leaves the in-sync set only if the minimum number of replicas stays in it.
 * <li>A replica that may have lost data leaves the in-sync set in any case, unless the queue has confirmed its messages
 *     with that single copy.
 * <li>The minimum is a majority of the replicas. When replicas are added, it rises only as they get in sync.
 * </ul>
 *
 * <p>The one exception is {@link #force}, which an operator asks for.
 */
final class ReplicaDraft {
    private final ReplicaPlan plan;
    private final NodeAvailability availability;
    private final QueueRecord queue;
    private final ReplicaSet before;
    private final boolean isQuorum;
    private final List<Replica> replicas;
    private final List<NodeId> inSync;
    private final List<Candidate> candidates;
    private Incarnation leader;
    private long epoch;
    private int minimum;
    private int size;
    private long seen;
    private long restartEpoch;
    private @Nullable NodeId successor;
    private @Nullable NodeId leaving;
    private boolean isMove;
    private @Nullable NodeId preferred;
    private boolean isForced;

    ReplicaDraft(ReplicaPlan plan, QueueRecord queue, ReplicaSet before) {
        this.plan = plan;
        this.availability = plan.availability();
        this.queue = queue;
        this.before = before;
        this.isQuorum = queue.settings().quorum();
        this.replicas = new ArrayList<>(before.replicas());
        this.inSync = new ArrayList<>(before.inSync());
        this.candidates = new ArrayList<>(before.candidates());
        this.leader = before.leader();
        this.epoch = before.epoch();
        this.minimum = before.minimum();
        this.size = before.size();
        this.seen = before.seen();
        this.restartEpoch = before.restartEpoch();
        this.successor = before.successor();
        this.leaving = before.leaving();
        this.isMove = before.isMove();
        this.preferred = before.preferred();
    }

    static int majority(int replicas) {
        return replicas / 2 + 1;
    }

    // Requests from leaders, restarted replicas and the nodes' Controller.

    void grant(ReplicaRequest request) {
        NodeId node = request.node();
        if (!before.hasLeader() && request.kind() != ReplicaRequest.Kind.ELECT) {
            return;
        }
        switch (request.kind()) {
            case ADD_IN_SYNC -> {
                // Ignore the request if the leader cannot reach the minimum number of replicas. This same command will
                // replace such a leader, and could otherwise choose this replica before the catalog has ever recorded
                // it as in sync.
                if (has(node) && !inSync.contains(node) && reachesMinimum(leader.node())) {
                    addToSync(node);
                    dismissCandidates();
                }
            }
            case REMOVE_IN_SYNC -> {
                dismissCandidates();
                removeFromSync(node);
            }
            case HAND_OVER -> {
                boolean isWelcome = node.equals(successor) || (isQuorum && availability.isEligible(node));
                if (inSync.contains(node) && !leads(node) && isWelcome && reachesMinimum(node)) {
                    lead(node);
                    seen = request.seen();
                    if (preferred == null && !node.equals(successor)) {
                        preferred = node; // Do not return the leadership to the old leader, whose disk is slow or full.
                    }
                }
            }
            case ELECT -> {
                if (before.mayElect(node, availability)) {
                    electFurthest(candidatesUp());
                }
            }
            case NEW_EPOCH -> {
                // A recovered node founds its cluster before the catalog has its start, which begins an epoch too.
                if (plan.hasStarted(leader.node())) {
                    lead(leader.node());
                }
            }
            case GROW -> {
                if (!has(node) && replicas.size() < queue.targetReplicas() && plan.reserveCatchUp(node)) {
                    add(node);
                }
            }
            case RETURN_LEAD -> {
                if (node.equals(preferred) && successor == null && canTakeOver(node)) {
                    successor = node;
                }
            }
            case CANCEL_MOVE -> {
                if (node.equals(successor)) {
                    cancelHandOver();
                }
            }
        }
    }

    private void addToSync(NodeId node) {
        inSync.add(node);
        dismiss(node);
    }

    /**
     * Clears the list of candidates if the minimum number of replicas is in sync. Call it only for a leader's request,
     * which proves that the in-sync replicas still run. Without that proof, a candidate may yet be needed to replace
     * them.
     */
    private void dismissCandidates() {
        if (inSync.size() >= minimum) {
            candidates.clear();
        }
    }

    private void dismiss(NodeId node) {
        candidates.removeIf(candidate -> candidate.node().equals(node));
    }

    private void removeFromSync(NodeId node) {
        if (!leads(node) && candidates.isEmpty() && inSync.size() > minimum) {
            inSync.remove(node);
        }
    }

    // Node events.

    /** Reacts to a change in the nodes that are down or cut off. */
    void failOver() {
        replaceLostLeader();
        availability.down().forEach(this::removeFromSync);
    }

    /**
     * Replaces a quorum queue's leader if it is down, or if it reaches fewer than the minimum of replicas while another
     * replica reaches enough. The new leader would not be replaced by these rules, so the same partition never causes a
     * second failover.
     */
    private void replaceLostLeader() {
        NodeId old = leader.node();
        if (isQuorum && !reachesMinimum(old)) {
            best(node -> availability.isUp(old) ? reachesMinimum(node) : availability.isUp(node))
                    .ifPresent(this::lead);
            removeFromSync(old);
        }
    }

    private boolean reachesMinimum(NodeId node) {
        return availability.reached(node, replicas) >= minimum;
    }

    /**
     * Turns the in-sync replica of a restarting node into a candidate. Every restart counts as a possible loss of data,
     * because it looks the same whether or not the disk was restored to an earlier state.
     */
    void restarting(NodeId node, Map<Long, Progress> progress, boolean isRestored) {
        Replica replica = before.replicaOn(node);
        if (isQuorum && replica != null && (inSync.contains(node) || before.isCandidate(node)) && !isOnlyCopy()) {
            boolean wasRestored =
                    candidates.stream().anyMatch(earlier -> earlier.node().equals(node) && earlier.isRestored());
            mayHaveLostData(node);
            candidates.add(new Candidate(
                    node, progress.getOrDefault(replica.storeId(), Progress.NONE), isRestored || wasRestored));
        }
    }

    /**
     * Whether the queue confirms messages as soon as a single replica has them, and no other replica is in sync or a
     * candidate.
     */
    private boolean isOnlyCopy() {
        return minimum == 1 && inSync.size() == 1 && candidates.isEmpty();
    }

    /**
     * Elects a candidate as the leader if no in-sync replica is up and enough candidates are up to compare their logs.
     * Enough means the set's minimum but at least two, of which at least one was not restored from a backup; or all
     * candidates if no replica is in sync. The comparison also guards against a restored disk that is not marked as a
     * backup, since a candidate with a longer log wins.
     */
    private void chooseCandidate() {
        if (candidates.isEmpty() || inSync.stream().anyMatch(availability::isUp)) {
            return;
        }
        List<Candidate> up = candidatesUp();
        boolean isEnough = up.size() >= Math.max(2, minimum) && !up.stream().allMatch(Candidate::isRestored);
        if (isEnough || (inSync.isEmpty() && up.size() == candidates.size())) {
            electFurthest(up);
        }
    }

    private List<Candidate> candidatesUp() {
        return candidates.stream()
                .filter(candidate -> availability.isUp(candidate.node()))
                .toList();
    }

    /**
     * Makes the candidate whose log has progressed furthest the leader. If any of these candidates has every safe
     * record, the chosen one has them too.
     */
    private void electFurthest(List<Candidate> compared) {
        Comparator<Candidate> furthestFirst =
                Comparator.comparing(Candidate::progress).reversed().thenComparing(Candidate::node, bestLeaderFirst());
        NodeId furthest = Collections.min(compared, furthestFirst).node();
        addToSync(furthest);
        lead(furthest);
    }

    void restarted(NodeId node) {
        if (leads(node) && inSync.contains(node)) {
            lead(node);
            if (inSync.size() == 1 && candidates.isEmpty()) {
                restartEpoch = epoch;
            }
        } else if (!isQuorum) {
            mayHaveLostData(node); // The restart has lost the replica's transient messages.
        }
        failOver();
    }

    void mayHaveLostData(NodeId node) {
        replicas.replaceAll(replica ->
                replica.node().equals(node) ? new Replica(node, replica.storeId(), replica.generation() + 1) : replica);
        if (!isOnlyCopy()) {
            inSync.remove(node);
        }
        dismiss(node);
    }

    /** Drops the replica of a node that has left the cluster, or a replica that an operator removes. */
    void forgotten(NodeId node) {
        drop(node);
        assert !replicas.isEmpty() : queue + " loses its only replica, on " + node;
        if (!leads(node) || !inSync.isEmpty()) {
            return;
        }
        NodeId remaining = replicas.get(0).node();
        if (isQuorum) {
            lead(remaining); // The queue stays down, because this replica is not in sync.
        } else {
            force(remaining); // A classic queue continues with the messages copied so far.
        }
    }

    // Operators' commands, which ReplicaOperations has already checked.

    void add(NodeId node) {
        replicas.add(new Replica(node, plan.newStoreId(), 1));
    }

    void grow(NodeId node) {
        add(node);
        size = Math.max(size, staying());
    }

    void shrink(NodeId node) {
        if (leads(node) && inSync.contains(node)) {
            leaving = node;
        } else {
            forgotten(node);
        }
        size = Math.min(size, staying());
    }

    void transfer(NodeId node) {
        successor = node;
        preferred = node;
    }

    void move(NodeId node, NodeId replaced) {
        add(node);
        transfer(node);
        leaving = replaced;
        isMove = true;
    }

    /** Restores the state from before a move or a leadership transfer was requested. */
    void cancelHandOver() {
        NodeId target = successor;
        if (isMove && target != null && canSpare(target)) {
            drop(target);
        }
        preferred = null;
        successor = null;
        leaving = null;
        isMove = false;
    }

    void force(NodeId node) {
        isForced = true;
        candidates.clear();
        inSync.clear();
        inSync.add(node);
        minimum = 1;
        lead(node);
        preferred = node;
        successor = null;
        leaving = null;
        isMove = false;
    }

    /**
     * Completes the edit: chooses a leader if one is needed, continues a pending leader transfer, and updates the
     * minimum. Returns the new set, which keeps the old version if nothing has changed.
     */
    ReplicaSet finish() {
        chooseCandidate();
        if (!inSync.contains(leader.node())) {
            best(node -> true).ifPresent(this::lead);
        }
        // Check the leader again, because its last request may be committed after the report that its node is down.
        replaceLostLeader();
        continueHandOver();
        updatePreferred();
        int wanted = isQuorum ? majority(staying()) : 1;
        minimum = Math.min(wanted, Math.max(minimum, inSync.size()));
        ReplicaSet same = build(before.version());
        if (same.equals(before)) {
            return before;
        }
        ReplicaSet after = build(before.version() + 1);
        assert ReplicaSetRules.violations(before, after, isForced).isEmpty()
                : queue + ": " + ReplicaSetRules.violations(before, after, isForced) + " from " + before + " to "
                        + after;
        return after;
    }

    private void continueHandOver() {
        NodeId next = successor;
        if (next != null && (leads(next) || (!isMove && !canTakeOver(next)))) {
            successor = null;
            isMove = false;
        }
        NodeId left = leaving;
        if (left != null && !isMove && !leads(left) && canSpare(left)) {
            drop(left);
        }
        if (successor == null && isQuorum && (leader.node().equals(leaving) || availability.isDrained(leader.node()))) {
            successor = best(node -> canTakeOver(node) && !node.equals(leaving)).orElse(null);
        }
    }

    /**
     * Remembers a replaced leader as the preferred leader, to which the leadership should return, unless there is one
     * already. The preference ends when that replica leads again or is dropped.
     */
    private void updatePreferred() {
        NodeId node = preferred == null ? before.leader().node() : preferred;
        boolean isDisplaced = isQuorum
                && !leads(node)
                && !node.equals(leaving)
                && replicas.stream().anyMatch(replica -> replica.node().equals(node));
        preferred = isDisplaced && plan.knowsPreferredLeaders() ? node : null;
    }

    private boolean canTakeOver(NodeId node) {
        return inSync.contains(node) && availability.isEligible(node) && reachesMinimum(node);
    }

    private ReplicaSet build(long version) {
        return new ReplicaSet(
                replicas,
                leader,
                epoch,
                inSync,
                minimum,
                size,
                version,
                seen,
                restartEpoch,
                successor,
                leaving,
                isMove,
                candidates,
                preferred);
    }

    /** The best in-sync follower to become the leader, among those that qualify. */
    private Optional<NodeId> best(Predicate<NodeId> qualifies) {
        return inSync.stream()
                .filter(node -> !leads(node) && qualifies.test(node))
                .min(bestLeaderFirst());
    }

    private Comparator<NodeId> bestLeaderFirst() {
        return Comparator.<NodeId, Boolean>comparing(node -> !reachesMinimum(node))
                .thenComparing(availability.bestFirst())
                .thenComparing(node -> node.equals(leaving))
                .thenComparing(node -> !node.equals(successor))
                .thenComparingInt(plan::leads)
                .thenComparing(NodeAvailability.BY_ID);
    }

    private void lead(NodeId node) {
        leader = plan.incarnation(node);
        epoch = before.epoch() + 1;
        seen = Long.MAX_VALUE;
    }

    private void drop(NodeId node) {
        replicas.removeIf(replica -> replica.node().equals(node));
        inSync.remove(node);
        dismiss(node);
        if (node.equals(successor)) {
            successor = null;
            leaving = isMove ? null : leaving;
            isMove = false;
        } else if (node.equals(leaving)) {
            leaving = null;
            isMove = false;
        }
    }

    /** Whether enough replicas stay in sync if this one is dropped. */
    private boolean canSpare(NodeId node) {
        if (candidates.stream().anyMatch(candidate -> candidate.node().equals(node))) {
            return false;
        }
        return !inSync.contains(node) || inSync.size() > Math.min(minimum, majority(replicas.size() - 1));
    }

    /** The number of replicas without the one that is about to be removed. */
    private int staying() {
        return replicas.size() - (leaving == null ? 0 : 1);
    }

    private boolean has(NodeId node) {
        return before.replicaOn(node) != null;
    }

    private boolean leads(NodeId node) {
        return leader.node().equals(node);
    }
}
