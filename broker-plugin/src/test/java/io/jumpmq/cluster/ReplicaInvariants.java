package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.simulation.EventCounts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Checks what the replicas of one queue have flushed, as the store's recovery reads it from their disks:
 *
 * <ul>
 * <li>a confirmed message that was not acknowledged, purged or dropped is on every undamaged replica in sync;
 * <li>a safe deletion is never undone, and a safe delivery count never falls;
 * <li>a position belongs to one message, which has the bucket of its key;
 * <li>no replica holds a publish twice, or a publisher's messages out of order.
 * </ul>
 */
final class ReplicaInvariants {
    /** A message's safe delivery count, with the version of the replica set under which it was observed. */
    private record SafeCount(long position, int count, long version) {}

    /**
     * The safe deletion of a message at a position. The same message may return at another position, if it is resent
     * after a lost confirm.
     */
    private record SafeDeletion(long position, long version) {}

    private record Content(List<Stored> source, Map<String, Stored> byName) {}

    private final QueueHistory queue;
    private final ReplicaInvariants deadLetters;
    private final Function<NodeId, ClusteredNode> nodes;
    private final Map<NodeId, Set<String>> damaged;
    private final EventCounts counts;
    private final Map<NodeId, Content> contents = new HashMap<>();
    private final Map<Long, String> positions = new HashMap<>();
    private final Map<String, SafeCount> safe = new HashMap<>();

    private final Map<String, SafeDeletion> safelyDeleted = new HashMap<>();

    private Set<NodeId> lastInSync = Set.of();
    private long lastVersion;
    private boolean takesDeadLetters;

    /**
     * Creates the checks for one queue.
     *
     * @param nodes gives null for a node whose disk is gone or was just restored
     * @param damaged the messages whose records a test has damaged on each node
     */
    ReplicaInvariants(
            QueueHistory queue,
            ReplicaInvariants deadLetters,
            Function<NodeId, ClusteredNode> nodes,
            Map<NodeId, Set<String>> damaged,
            EventCounts counts) {
        this.queue = queue;
        this.deadLetters = deadLetters;
        this.nodes = nodes;
        this.damaged = damaged;
        this.counts = counts;
        if (deadLetters != null) {
            deadLetters.takesDeadLetters = true;
        }
    }

    void check() {
        List<Replica> inSync = queue.inSync();
        queue.replicas().forEach(this::flushed);
        for (String message : queue.owed) {
            Replica lacking = queue.isTransient(message) ? null : lacking(inSync, message);
            if (lacking != null && (deadLetters == null || !deadLetters.holds(message))) {
                throw violation(lacking, "is in sync but has not flushed the confirmed message " + message);
            }
        }
        counts.add("confirms found flushed", queue.owed.size());
        if (!takesDeadLetters) {
            forgetWhatANewcomerDelayed(inSync);
            inSync.forEach(this::checkNothingSafeIsUndone);
            noteWhatIsSafe(inSync);
        }
    }

    private boolean holds(String message) {
        return lacking(queue.inSync(), message) == null;
    }

    private Replica lacking(List<Replica> replicas, String message) {
        for (Replica replica : replicas) {
            Content content = contents.get(replica.node());
            if (content != null && !content.byName.containsKey(message) && !isDamaged(replica, message)) {
                return replica;
            }
        }
        return null;
    }

    private boolean isDamaged(Replica replica, String message) {
        return damaged.getOrDefault(replica.node(), Set.of()).contains(message);
    }

    /**
     * Stops checking the deletions and delivery counts that this class took for safe just before a replica joined the
     * in-sync set. They may not have been safe, because the leader already waits for a joining replica's flushes before
     * any catalog shows that replica as in sync.
     */
    private void forgetWhatANewcomerDelayed(List<Replica> inSync) {
        Set<NodeId> now = new HashSet<>();
        inSync.forEach(replica -> now.add(replica.node()));
        if (!lastInSync.containsAll(now) || queue.version() > lastVersion + 1) {
            safelyDeleted.values().removeIf(deletion -> deletion.version == lastVersion);
            safe.values().removeIf(count -> count.version == lastVersion);
        }
        lastInSync = now;
        lastVersion = queue.version();
    }

    private void checkNothingSafeIsUndone(Replica replica) {
        flushed(replica).forEach((message, stored) -> {
            SafeDeletion deletion = safelyDeleted.get(message);
            if (deletion != null && deletion.position != stored.position()) {
                safelyDeleted.remove(message);
            } else if (deletion != null) {
                throw violation(replica, "is in sync and holds " + message + ", whose deletion was safe");
            }
            SafeCount before = safe.get(message);
            if (before != null
                    && before.position == stored.position()
                    && stored.deliveryCount() < before.count
                    && !isDamaged(replica, message)) {
                throw violation(
                        replica, "counts " + stored.deliveryCount() + " returns of " + message + " after " + before);
            }
        });
    }

    private void noteWhatIsSafe(List<Replica> inSync) {
        ReplicaSet set = queue.set();
        if ((set != null && (inSync.size() < set.minimum() || !set.candidates().isEmpty()))
                || !inSync.stream().allMatch(replica -> contents.containsKey(replica.node()))) {
            return;
        }
        List<Map<String, Stored>> all = inSync.stream().map(this::flushed).toList();
        for (String message : List.copyOf(safe.keySet())) {
            if (all.stream().noneMatch(one -> one.containsKey(message))
                    && inSync.stream().noneMatch(replica -> isDamaged(replica, message))) {
                safelyDeleted.put(message, new SafeDeletion(safe.remove(message).position, lastVersion));
                counts.add("safe deletions");
            }
        }
        for (String message : all.get(0).keySet()) {
            long position = all.get(0).get(message).position();
            int count = Integer.MAX_VALUE;
            for (Map<String, Stored> one : all) {
                Stored stored = one.get(message);
                count = Math.min(count, stored == null || stored.position() != position ? -1 : stored.deliveryCount());
            }
            SafeCount before = safe.get(message);
            if (count > (before == null || before.position != position ? -1 : before.count)) {
                safe.put(message, new SafeCount(position, count, lastVersion));
                counts.add("safe delivery counts", count > 0 ? 1 : 0);
            }
        }
    }

    boolean isSafelyDeleted(String message) {
        return safelyDeleted.containsKey(message);
    }

    /** The messages that a replica has flushed, by name, in the order of their positions. */
    Map<String, Stored> flushed(Replica replica) {
        ClusteredNode node = nodes.apply(replica.node());
        if (node == null) {
            contents.remove(replica.node());
            return Map.of();
        }
        List<Stored> messages = node.disks().flushed().of(replica.storeId());
        Content known = contents.get(replica.node());
        if (known == null || !isSame(known.source, messages)) {
            known = new Content(messages, index(replica, messages));
            contents.put(replica.node(), known);
        }
        return known.byName;
    }

    @SuppressWarnings("ReferenceEquality") // An unchanged disk gives the same list.
    private static boolean isSame(List<Stored> one, List<Stored> other) {
        return one == other;
    }

    private Map<String, Stored> index(Replica replica, List<Stored> messages) {
        Map<String, Stored> byName = new LinkedHashMap<>();
        Map<String, Integer> lastOfPublisher = new HashMap<>();
        for (Stored stored : messages) {
            String message = nameOf(stored);
            String other = queue.isQuorum ? positions.putIfAbsent(stored.position(), message) : null;
            if (other != null && !other.equals(message)) {
                throw violation(replica, "has " + message + " at the position of " + other);
            }
            if (stored.bucket() != queue.bucketOf(message)) {
                throw violation(replica, "has " + message + " in bucket " + stored.bucket());
            }
            Stored twin = byName.put(message, stored);
            int dash = message.lastIndexOf('-');
            int number = Integer.parseInt(message, dash + 1, message.length(), 10);
            Integer before = lastOfPublisher.put(message.substring(0, dash), number);
            if (!takesDeadLetters && twin != null) {
                throw violation(replica, "holds " + message + " twice");
            }
            if (!takesDeadLetters && before != null && before > number) {
                throw violation(replica, "holds " + message + " behind number " + before);
            }
        }
        return byName;
    }

    private static String nameOf(Stored stored) {
        byte[] body = stored.message().body();
        int end = 0;
        while (body[end] != QueueClient.END_OF_NAME) {
            end++;
        }
        return new String(body, 0, end, ISO_8859_1);
    }

    /**
     * Whether all replicas have flushed the same messages, except for records that a test has damaged. For an elastic
     * queue, they must also have flushed the leader's bucket table.
     */
    boolean areEqual() {
        Set<String> ignored = new HashSet<>();
        damaged.values().forEach(ignored::addAll);
        return queue.replicas().stream()
                                .map(replica -> describe(flushed(replica), ignored))
                                .distinct()
                                .count()
                        == 1
                && haveTheLeadersTable();
    }

    private boolean haveTheLeadersTable() {
        Map<NodeId, byte[]> tables = new HashMap<>();
        for (Replica replica : queue.isElastic ? queue.replicas() : List.<Replica>of()) {
            tables.put(
                    replica.node(),
                    nodes.apply(replica.node()).disks().flushed().table(replica.storeId()));
        }
        byte[] leaders = tables.get(queue.leader());
        return leaders == null || tables.values().stream().allMatch(table -> Arrays.equals(table, leaders));
    }

    private static List<String> describe(Map<String, Stored> messages, Collection<String> ignored) {
        List<String> lines = new ArrayList<>();
        messages.forEach((name, stored) -> {
            if (!ignored.contains(name)) {
                long offset = stored.position() & ((1L << 36) - 1);
                long epoch = stored.position() >>> 36 & ((1L << 26) - 1);
                lines.add(name + "@" + epoch + ":" + offset
                        + (stored.deliveryCount() > 0 ? "x" + stored.deliveryCount() : "")
                        + (stored.annotated()
                                ? " header "
                                        + Arrays.hashCode(
                                                stored.message().header().encoded())
                                : "")
                        + (stored.death() == null ? "" : " " + stored.death()));
            }
        });
        return lines;
    }

    private AssertionError violation(Replica replica, String what) {
        return new AssertionError(ReplicatedCluster.nameOf(replica.node()) + " " + what + "\n" + this);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(queue.toString());
        for (Replica replica : queue.replicas()) {
            Content content = contents.get(replica.node());
            text.append("\n  ").append(ReplicatedCluster.nameOf(replica.node())).append(" has flushed ");
            text.append(content == null ? "nothing" : describe(content.byName, Set.of()));
        }
        return text.toString();
    }
}
