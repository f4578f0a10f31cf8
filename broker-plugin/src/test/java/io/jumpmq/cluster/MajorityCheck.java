package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.cluster.failover.FailoverQueue;
import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Checks liveness: while a minority of the nodes stays faulty, each quorum queue that has a majority on the others
 * confirms publishes.
 */
record MajorityCheck(ReplicatedCluster cluster, List<ClusteredNode> faulty, EventCounts counts) {
    /** Clients wait this long for a leader. */
    private static final long LIMIT_MILLIS = FailoverQueue.TIMEOUT_MILLIS;

    void run(List<QueueHistory> queues) throws IOException {
        cluster.trace("heal all but " + faulty.stream().map(ClusteredNode::name).toList());
        cluster.faults.healExcept(faulty);
        awaitService(queues, queue -> hasMajority(queue, faulty));
    }

    /** Checks the queues while the faults last, and the link between two further nodes is cut. */
    void runWithCut(List<QueueHistory> queues, ClusteredNode one, ClusteredNode other) {
        awaitService(queues, queue -> hasMajorityWithout(queue, one) || hasMajorityWithout(queue, other));
    }

    private boolean hasMajorityWithout(QueueHistory queue, ClusteredNode end) {
        return hasMajority(queue, Stream.concat(faulty.stream(), Stream.of(end)).toList());
    }

    private void awaitService(List<QueueHistory> queues, Predicate<QueueHistory> mustServe) {
        for (QueueHistory queue : queues) {
            Map<ClusteredNode, QueueClient> publishers = new LinkedHashMap<>();
            cluster.await(
                    "a majority serves " + queue.name,
                    LIMIT_MILLIS,
                    () -> !mustServe.test(queue) || serves(queue, publishers));
            publishers.values().forEach(QueueClient::close);
        }
    }

    /**
     * Whether a queue has a majority on the healthy nodes. One that is still adding replicas may depend on a single
     * faulty replica.
     */
    private static boolean hasMajority(QueueHistory queue, List<ClusteredNode> absent) {
        ReplicaSet set = queue.set();
        long lost =
                absent.stream().filter(node -> queue.hasReplicaOn(node.id())).count();
        return lost < set.minimum() && set.replicas().size() - lost >= set.minimum();
    }

    /**
     * Whether the queue has confirmed a publish through any healthy node. One node suffices, because a healthy node may
     * refuse clients while its link to a faulty one is cut.
     */
    private boolean serves(QueueHistory queue, Map<ClusteredNode, QueueClient> publishers) {
        publishers.values().removeIf(client -> !client.isOpen());
        for (ClusteredNode node : cluster.nodes()) {
            if (faulty.contains(node) || !node.hasBegun()) {
                continue;
            }
            QueueClient client = publishers.computeIfAbsent(node, unused -> cluster.connect(node, queue));
            if (!client.confirmed.isEmpty()) {
                counts.add("majorities that served", faulty.stream().anyMatch(cluster.faults::affects) ? 1 : 0);
                return true;
            } else if (client.isAnswered()) {
                client.publish(1);
            }
        }
        return false;
    }
}
