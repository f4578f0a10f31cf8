package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.ring.hash.ElasticHash;
import io.jumpmq.simulation.EventCounts;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * What the catalogs and the clients of a simulated cluster have seen of one queue. Checks that each leader epoch has
 * one leader.
 */
final class QueueHistory {
    /** The header that holds a message's {@link #keyOf key} in an elastic queue. */
    static final String KEY_HEADER = "key";

    static final int BUCKETS = 16;

    final String name;
    final boolean isElastic;
    final boolean isQuorum;
    final boolean refusesPublishes;

    /** The queue that receives this queue's at-least-once dead letters; null if there is none. */
    final QueueHistory deadLetters;

    /** Confirmed messages that the queue must still hold, or have dead-lettered. */
    final Set<String> owed = new LinkedHashSet<>();

    private final EventCounts counts;
    private final Consumer<String> trace;
    private final Set<String> published = new HashSet<>();
    private final Set<String> transients = new HashSet<>();
    private final Set<String> released = new HashSet<>();
    private final TreeMap<Long, ReplicaSet> versions = new TreeMap<>();
    private final Map<Long, ReplicaSet> epochs = new HashMap<>();
    private Replica home;
    private int purges;
    private boolean isForced;

    QueueHistory(
            String name,
            Map<String, Object> arguments,
            QueueHistory deadLetters,
            EventCounts counts,
            Consumer<String> trace) {
        this.name = name;
        this.isQuorum = "quorum".equals(arguments.get("x-queue-type"));
        this.isElastic = arguments.containsKey("x-elastic");
        this.refusesPublishes = arguments.containsKey("x-max-length");
        this.deadLetters = deadLetters;
        this.counts = counts;
        this.trace = trace;
    }

    // What the catalogs have seen.

    /** Checks and records the queue's state, as a node has it after a log entry. */
    void observe(QueueRecord queue) {
        ReplicaSet set = queue.replicas();
        if (set == null) {
            home = new Replica(queue.site().node().node(), queue.site().id(), 0);
            return;
        }
        ReplicaSet same = versions.putIfAbsent(set.version(), set);
        if (same != null) {
            require(same.equals(set), "two replica sets with one version", same, set);
            return;
        }
        trace.accept(name + ": " + describe(set));
        ReplicaSet sameEpoch = epochs.computeIfAbsent(set.epoch(), epoch -> set);
        require(sameEpoch.leader().equals(set.leader()), "two leaders in one epoch", sameEpoch, set);
        Map.Entry<Long, ReplicaSet> before = versions.lowerEntry(set.version());
        if (before != null) {
            changed(before.getValue(), set);
        }
    }

    private void changed(ReplicaSet before, ReplicaSet set) {
        NodeId leader = set.leader().node();
        if (set.epoch() != before.epoch()) {
            require(set.epoch() > before.epoch(), "the epoch fell", before, set);
            require(
                    isForced || !set.hasLeader() || before.inSync().contains(leader) || before.isCandidate(leader),
                    "the new leader was not in sync",
                    before,
                    set);
            if (!leader.equals(before.leader().node())) {
                counts.add(!isQuorum ? "moves" : leader.equals(before.successor()) ? "hand-overs" : "failovers");
            }
        }
        counts.add("removals from sync", set.inSync().containsAll(before.inSync()) ? 0 : 1);
        counts.add("returns to sync", before.inSync().containsAll(set.inSync()) ? 0 : 1);
        counts.add("new replicas", set.replicas().size() > before.replicas().size() ? 1 : 0);
    }

    private void require(boolean condition, String violation, ReplicaSet one, ReplicaSet other) {
        if (!condition) {
            throw new AssertionError(name + ": " + violation + ": " + describe(one) + ", then " + describe(other));
        }
    }

    /** Allows a leader that was not in sync, because an operator is about to force one. */
    void expectForcedLeader() {
        isForced = true;
    }

    /** The newest replica set that any node has applied; null for a classic queue that has never moved. */
    ReplicaSet set() {
        return versions.isEmpty() ? null : versions.lastEntry().getValue();
    }

    long version() {
        return versions.isEmpty() ? -1 : versions.lastKey();
    }

    List<Replica> replicas() {
        return set() == null ? List.of(home) : set().replicas();
    }

    List<Replica> inSync() {
        return replicas().stream().filter(replica -> isInSync(replica.node())).toList();
    }

    boolean isInSync(NodeId node) {
        return set() == null ? home.node().equals(node) : set().inSync().contains(node);
    }

    boolean hasReplicaOn(NodeId node) {
        return replicas().stream().anyMatch(replica -> replica.node().equals(node));
    }

    NodeId leader() {
        return set() == null ? home.node() : set().leader().node();
    }

    // What the clients have seen.

    /** A message's key, within which order must hold. All messages of a plain queue have the same key. */
    String keyOf(String message) {
        return isElastic ? "k" + Math.floorMod(message.hashCode(), 7) : "";
    }

    int bucketOf(String message) {
        return isElastic ? ElasticHash.bucket(keyOf(message).getBytes(UTF_8), BUCKETS) : Stored.NO_BUCKET;
    }

    void published(String message, boolean persistent) {
        published.add(message);
        if (!persistent && !isQuorum) {
            transients.add(message);
        }
        if (purges > 0) {
            release(message);
        }
    }

    boolean isTransient(String message) {
        return transients.contains(message);
    }

    void confirmed(String message) {
        if (!released.contains(message)) {
            owed.add(message);
        }
    }

    /** Allows a message to be missing from the queue from now on. */
    void release(String message) {
        released.add(message);
        owed.remove(message);
    }

    /** Allows the transient messages to be lost, if the node that crashed had a replica in sync. */
    void crashed(NodeId node) {
        if (isInSync(node)) {
            transients.forEach(this::release);
        }
    }

    /**
     * Notes that a client has sent a purge. Any message that was published so far, or is published before the purge is
     * answered, may be missing from now on.
     */
    void purgeBegan() {
        purges++;
        published.forEach(this::release);
    }

    void purgeEnded() {
        purges--;
    }

    @Override
    public String toString() {
        return name + ": " + (set() == null ? "on " + home : describe(set()));
    }

    private static String describe(ReplicaSet set) {
        StringBuilder text = new StringBuilder("v" + set.version() + " epoch " + set.epoch());
        text.append(", leader ")
                .append(ReplicatedCluster.nameOf(set.leader().node()))
                .append(", replicas");
        for (Replica replica : set.replicas()) {
            NodeId node = replica.node();
            text.append(' ').append(ReplicatedCluster.nameOf(node));
            text.append(replica.generation() > 1 ? "/" + replica.generation() : "");
            text.append(set.inSync().contains(node) ? "" : "(out)");
            set.candidates().stream()
                    .filter(one -> one.node().equals(node))
                    .forEach(one -> text.append(one.progress()));
            text.append(node.equals(set.successor()) ? "(successor)" : "");
            text.append(node.equals(set.leaving()) ? "(leaving)" : "");
        }
        return text + ", minimum " + set.minimum() + " of " + set.size();
    }
}
