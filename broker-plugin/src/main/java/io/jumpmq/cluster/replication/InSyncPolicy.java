package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.node.NodeId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which followers a leader waits for, and asks the catalog to add them to the in-sync set or to remove them.
 * Rule numbers refer to {@code docs/decisions/0012-replication.md}.
 */
final class InSyncPolicy {
    /**
     * A follower is slow if it has not flushed a record this long after the majority did. Time in which the leader's
     * loop was paused does not count.
     */
    private static final long SLOW_MILLIS = 500;

    /**
     * The shortest probation: how long a follower that was removed for being slow must keep up before it is in sync
     * again. The time doubles with each further removal.
     */
    private static final long MIN_PROBATION_MILLIS = 5_000;

    private static final long MAX_PROBATION_MILLIS = 60_000;

    /** A follower that has not been slow for this long starts with the shortest probation again. */
    private static final long FORGET_MILLIS = 600_000;

    private static final class Probation {
        long millis;
        long slowAtMillis;
        boolean isServed;

        /** When the follower began to keep up; 0 if it does not. */
        long keepsUpSinceMillis;
    }

    private final ReplicaLoop shared;
    private final Leadership leadership;
    private final Map<NodeId, Probation> probations = new HashMap<>(0);

    /**
     * The followers whose addition to the in-sync set was proposed for the current version of the replica set. The
     * catalog may have added them already, so confirms must wait for them (rule 4).
     */
    private final Set<NodeId> proposed = new HashSet<>(0);

    private @Nullable NodeId removedAsSlow;

    InSyncPolicy(ReplicaLoop shared, Leadership leadership) {
        this.shared = shared;
        this.leadership = leadership;
    }

    /** Applies a new version of the replica set. No earlier proposal can succeed any more. */
    void adopt(@Nullable ReplicaSet before, ReplicaSet now) {
        proposed.clear();
        probations.keySet().removeIf(node -> now.replicaOn(node) == null);
        for (FollowerSession follower : leadership.sessions()) {
            boolean isInSync = now.inSync().contains(follower.node());
            follower.await(isInSync);
            if (!isInSync && before != null && before.inSync().contains(follower.node())) {
                removed(follower.node());
            }
        }
        removedAsSlow = null;
    }

    private void removed(NodeId node) {
        shared.counters.removals.increment();
        if (!node.equals(removedAsSlow)) {
            return;
        }
        long now = shared.loop.nowMillis();
        Probation probation = probations.computeIfAbsent(node, unused -> new Probation());
        probation.millis = now - probation.slowAtMillis > FORGET_MILLIS
                ? MIN_PROBATION_MILLIS
                : Math.min(MAX_PROBATION_MILLIS, 2 * probation.millis);
        probation.slowAtMillis = now;
        probation.isServed = false;
        probation.keepsUpSinceMillis = 0;
        shared.logSlow(leadership, node);
    }

    void review(ReplicaSet set) {
        int healthy = healthy(set);
        boolean needsFullFollowers = needsFullFollowers(set);
        long majorityMark = majorityMark(set);
        if (!set.candidates().isEmpty() && 1 + count(set, FollowerSession::isFollowing) >= set.minimum()) {
            leadership
                    .proposals()
                    .propose(set, Kind.REMOVE_IN_SYNC, set.candidates().get(0).node());
        }
        for (FollowerSession follower : leadership.sessions()) {
            follower.reviewCatchUp();
            boolean isDown = follower.lane().isDown();
            boolean isUnusable = needsFullFollowers ? isDown : isGone(follower);
            boolean fails = follower.trail(majorityMark) >= SLOW_MILLIS || isUnusable;
            boolean isDispensable = healthy >= set.minimum() || (isDown && !needsFullFollowers);
            if (!set.inSync().contains(follower.node())) {
                reviewOutOfSync(set, follower, follower.isFollowing() && !fails, healthy < set.minimum());
                if (follower.isFollowing() && !isUnusable) {
                    leadership.reviewSoon();
                }
            } else if (fails && !isHealthy(follower) && isDispensable) {
                // Remove the follower, since enough replicas stay in sync without it (rule 5). Confirms keep waiting
                // for it until the catalog has removed it (rule 4).
                removedAsSlow = isGone(follower) || !follower.isFollowing() ? removedAsSlow : follower.node();
                leadership.proposals().propose(set, Kind.REMOVE_IN_SYNC, follower.node());
            }
            assert follower.isAwaited()
                            || !(set.inSync().contains(follower.node()) || proposed.contains(follower.node()))
                    : follower + " may be in sync: the set has " + set.inSync() + ", and " + proposed + " are proposed";
        }
    }

    /**
     * Brings a follower that keeps up back into the in-sync set, in two steps (rule 4). First, confirms begin to wait
     * for the follower. Then, once it has flushed every safe record, its addition is proposed to the catalog.
     */
    private void reviewOutOfSync(ReplicaSet set, FollowerSession follower, boolean keepsUp, boolean isNeeded) {
        if (!proposed.contains(follower.node())) {
            NodeAvailability agreed = shared.node.commands().catalog().cluster().availability();
            boolean isEligible = !isOnProbation(follower, keepsUp) && agreed.isUp(follower.node());
            follower.await((isEligible || isNeeded) && keepsUp);
        }
        if (follower.isAwaited()
                && (proposed.contains(follower.node())
                        || follower.flushed() >= leadership.safety().safe())) {
            proposed.add(follower.node());
            leadership
                    .proposals()
                    .propose(
                            set,
                            Kind.ADD_IN_SYNC,
                            follower.node(),
                            Long.MAX_VALUE,
                            () -> proposed.remove(follower.node()));
        }
    }

    private boolean isOnProbation(FollowerSession follower, boolean keepsUp) {
        Probation probation = probations.get(follower.node());
        if (probation == null || probation.isServed) {
            return false;
        }
        long now = shared.loop.nowMillis();
        if (!keepsUp) {
            probation.keepsUpSinceMillis = 0;
        } else if (probation.keepsUpSinceMillis == 0) {
            probation.keepsUpSinceMillis = now;
        } else {
            probation.isServed = now - probation.keepsUpSinceMillis >= probation.millis;
        }
        return !probation.isServed;
    }

    /** How many replicas in sync, including the leader, are connected, have disk space and keep up. */
    int healthy(ReplicaSet set) {
        return 1 + count(set, this::isHealthy);
    }

    /**
     * Whether too few replicas in sync answer, so that one with a disk alarm must join them. It cannot take publishes, but
     * consumers need a majority too, and only they can end the alarm.
     */
    boolean needsFullFollowers(ReplicaSet set) {
        return 1 + count(set, follower -> !follower.lane().isDown() && !isOverdue(follower)) < set.minimum();
    }

    private boolean isHealthy(FollowerSession follower) {
        return !isGone(follower) && !isOverdue(follower);
    }

    private static boolean isGone(FollowerSession follower) {
        return follower.lane().isDown() || follower.lane().isFull();
    }

    private boolean isOverdue(FollowerSession follower) {
        Safety.Mark oldest = leadership.safety().oldestUnsafe();
        return oldest != null
                && follower.flushed() < oldest.number()
                && shared.runningMillis() - oldest.millis() >= SLOW_MILLIS;
    }

    /**
     * The number of the last {@link Safety.Mark} that the replica set's minimum number of replicas has flushed,
     * counting the leader and the fastest followers in sync. That mark would be safe if the other followers were
     * removed.
     */
    private long majorityMark(ReplicaSet set) {
        long byFollowers = set.minimum() == 1 ? Long.MAX_VALUE : 0;
        for (FollowerSession follower : leadership.sessions()) {
            long mark = follower.flushed();
            if (mark > byFollowers && 1 + count(set, other -> other.flushed() >= mark) >= set.minimum()) {
                byFollowers = mark;
            }
        }
        return Math.min(byFollowers, leadership.safety().flushedHere());
    }

    private int count(ReplicaSet set, Predicate<FollowerSession> condition) {
        int count = 0;
        for (FollowerSession follower : leadership.sessions()) {
            count += set.inSync().contains(follower.node()) && condition.test(follower) ? 1 : 0;
        }
        return count;
    }

    /** The disk alarm of a follower that confirms wait for, or empty. */
    String alarm() {
        for (FollowerSession follower : leadership.sessions()) {
            if (follower.isAwaited() && follower.lane().isFull()) {
                return Congestion.DISK.reason() + " on node " + shared.nameOf(follower.node());
            }
        }
        return "";
    }
}
