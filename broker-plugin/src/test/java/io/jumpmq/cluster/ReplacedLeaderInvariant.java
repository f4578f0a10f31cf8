package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.simulation.EventCounts;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the replaced leaders of a {@link KeyedWorkStory} as an operator could: a node lists itself as a quorum queue's leader,
 * after another node has listed a later one. The manual lets such a leader deliver to the consumers on its node for 10 s. Any
 * later delivery fails the story.
 */
final class ReplacedLeaderInvariant {
    static final String DELIVERIES = "deliveries by a replaced leader";

    /** See "When a link is cut" in {@code docs/operate/cluster.md}. */
    private static final long LIMIT_MILLIS = 10_000;

    /** One leader of one queue, from the moment at which it was replaced. */
    static final class Replaced {
        final long sinceMillis;
        private long seenMillis;

        /** For how long its node has run since. A node that stalls cannot close its connections. */
        private long runMillis;

        private Replaced(long nowMillis) {
            sinceMillis = nowMillis;
            seenMillis = nowMillis;
        }
    }

    private record Replica(ClusteredNode node, String queue) {}

    private final ReplicatedCluster cluster;
    private final EventCounts counts;
    private final Map<Replica, Replaced> replaced = new HashMap<>();

    /** The latest leader epoch that any node has listed, by queue id. A leader stays replaced if that node crashes. */
    private final Map<Long, Long> latestEpochs = new HashMap<>();

    private boolean mayHaveNewLeader;

    ReplacedLeaderInvariant(ReplicatedCluster cluster, EventCounts counts) {
        this.cluster = cluster;
        this.counts = counts;
    }

    /** Call it after each entry that a node has applied to its catalog. */
    void catalogChanged() {
        mayHaveNewLeader = true;
    }

    /** Call it before the clients read what the brokers have sent. */
    void update() {
        if (!mayHaveNewLeader && replaced.isEmpty()) {
            return;
        }
        mayHaveNewLeader = false;
        cluster.nodes().forEach(this::noteLeaderEpochs);
        long nowMillis = cluster.nowMillis();
        for (ClusteredNode node : cluster.nodes()) {
            if (node.isUp() && node.broker().vhost() != null) {
                node.broker().vhost().ordinaryQueues().forEach(queue -> {
                    if (isReplaced(node, queue)) {
                        Replaced leader = replaced.computeIfAbsent(
                                new Replica(node, queue.name()), replica -> new Replaced(nowMillis));
                        leader.runMillis += node.isPaused() ? 0 : nowMillis - leader.seenMillis;
                        leader.seenMillis = nowMillis;
                    }
                });
            }
        }
        // A leader's last deliveries arrive up to a tick after its node has learned of the successor.
        // One that has outlasted the limit has no clients left, so a new client's deliveries are not its own.
        replaced.values()
                .removeIf(leader -> leader.seenMillis
                        < nowMillis - (leader.runMillis > LIMIT_MILLIS ? 0 : ReplicatedCluster.TICK_MILLIS));
    }

    private void noteLeaderEpochs(ClusteredNode node) {
        if (node.hasBegun() && node.broker().vhost() != null) {
            node.broker()
                    .vhost()
                    .ordinaryQueues()
                    .forEach(queue -> latestEpochs.merge(queue.id(), WorkNodes.leaderEpoch(queue), Math::max));
        }
    }

    private boolean isReplaced(ClusteredNode node, QueueRecord queue) {
        return queue.settings().quorum()
                && queue.leaderNode().node().equals(node.id())
                && latestEpochs.getOrDefault(queue.id(), 0L) > WorkNodes.leaderEpoch(queue);
    }

    /** The replaced leader of a queue that a node may run; null if there is none. */
    @Nullable Replaced on(ClusteredNode node, String queue) {
        return replaced.isEmpty() ? null : replaced.get(new Replica(node, queue));
    }

    /** Checks a delivery to a consumer on a node, and returns the replaced leader that may have sent it. */
    @Nullable Replaced checkDelivery(ClusteredNode node, String queue) {
        Replaced leader = on(node, queue);
        if (leader != null) {
            counts.add(DELIVERIES);
            assertThat(leader.runMillis)
                    .as("the time for which the replaced leader of %s on %s has delivered", queue, node.name())
                    .isLessThanOrEqualTo(LIMIT_MILLIS);
        }
        return leader;
    }
}
