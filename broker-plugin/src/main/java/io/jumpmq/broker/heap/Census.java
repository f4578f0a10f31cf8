package io.jumpmq.broker.heap;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A count of a node's objects. Any thread may take it, so it may miss changes that happen meanwhile. */
public final class Census {
    /** What a queue of a cluster takes on every node, with its part of the catalog's snapshot. */
    static final long RECORD_BYTES = 3_000;

    /** What it takes in addition on its leader's node after a change of leader, when each node has resumed there. */
    static final long LEADER_BYTES = 15_000;

    /** How much more a queue takes on its first leader's node once that node has restarted, or has got the queue back. */
    private static final long RESTART_BYTES = 4_000;

    /**
     * The objects of one kind in one virtual host.
     *
     * @param vhost empty for a kind outside virtual hosts
     * @param user who has them, or has created most of the recent ones; empty if that is unknown
     * @param example the name of the newest one that this user has created, or of its destination; empty if that is unknown
     */
    public record Group(ObjectKind kind, String vhost, String user, long count, String example) {}

    /** Counts queues by their leaders, as one node sees them. */
    private static final class Leaders {
        private final NodeId self;

        /**
         * For each other node, the queues that this node may have to take over from it. That can be all that this node
         * follows, because the other followers may lead more queues already, or be out of sync.
         */
        private final Map<NodeId, Long> followed = new HashMap<>();

        private long ledInFirstEpoch;

        Leaders(NodeId self) {
            this.self = self;
        }

        /** Counts a virtual host's queues, and returns how many of them other nodes lead. */
        long count(VirtualHost vhost) {
            long ledElsewhere = 0;
            for (QueueRecord queue : vhost.queues()) {
                NodeId leader = queue.leaderNode().node();
                ReplicaSet replicas = queue.replicas();
                if (!leader.equals(self)) {
                    ledElsewhere++;
                    if (replicas != null && replicas.replicaOn(self) != null) {
                        followed.merge(leader, 1L, Long::sum);
                    }
                } else if (replicas != null && replicas.epoch() == 1) {
                    ledInFirstEpoch++;
                }
            }
            return ledElsewhere;
        }
    }

    private long typicalBytes;
    private long failoverBytes;
    private @Nullable Group largest;
    private long largestBytes;
    private @Nullable Group second;
    private long secondBytes;

    Census(Catalog catalog, NodeId self, Iterable<UserObjects> users) {
        Leaders leaders = new Leaders(self);
        for (VirtualHost vhost : catalog.vhosts()) {
            long itsBindings = 0;
            for (ExchangeRecord exchange : vhost.exchanges()) {
                itsBindings += exchange.bindings.size();
            }
            int itsQueues = vhost.queues().size();
            long ledElsewhere = catalog.cluster().founded() == null ? 0 : leaders.count(vhost);
            add(
                    new Group(ObjectKind.QUEUE, vhost.name(), "", itsQueues, ""),
                    itsQueues * queueBytes(catalog) - ledElsewhere * LEADER_BYTES);
            add(ObjectKind.BINDING, vhost.name(), "", itsBindings);
            add(ObjectKind.EXCHANGE, vhost.name(), "", vhost.exchanges().size());
            add(ObjectKind.POLICY, vhost.name(), "", vhost.policies().size());
            add(ObjectKind.SHOVEL, vhost.name(), "", vhost.shovels().size());
        }
        add(ObjectKind.VHOST, "", "", catalog.vhosts().size());
        add(ObjectKind.USER, "", "", catalog.users().size());
        add(ObjectKind.PARAMETER, "", "", catalog.globalParameters().size());
        for (UserObjects user : users) {
            for (ObjectKind kind : ObjectKind.values()) {
                add(kind, user.vhost(), user.name(), user.count(kind));
            }
        }
        leaders.followed.keySet().removeIf(leader -> !hasQuorumWithout(leader, catalog.cluster()));
        failoverBytes = LEADER_BYTES
                * leaders.followed.values().stream().max(Long::compare).orElse(0L);
        if (hasQuorumWithout(self, catalog.cluster())) {
            failoverBytes += RESTART_BYTES * leaders.ledInFirstEpoch;
        }
    }

    /** The typical size of a queue on its leader's node. A follower takes and reserves as much. */
    static long queueBytes(Catalog catalog) {
        return catalog.cluster().founded() == null ? ObjectKind.QUEUE.typicalBytes() : RECORD_BYTES + LEADER_BYTES;
    }

    /** The catalog chooses new leaders, so no queue fails over unless a majority of the nodes remains. */
    private static boolean hasQuorumWithout(NodeId failed, ClusterRecord cluster) {
        long remaining = cluster.members().stream()
                .map(Member::id)
                .filter(node -> !node.equals(failed) && cluster.availability().isUp(node))
                .count();
        return remaining > cluster.size() / 2;
    }

    private void add(ObjectKind kind, String vhost, String user, long count) {
        if (count > 0) {
            add(new Group(kind, vhost, user, count, ""), count * kind.typicalBytes());
        }
    }

    private void add(Group group, long bytes) {
        typicalBytes += bytes;
        if (bytes > largestBytes) {
            secondBytes = largestBytes;
            second = largest;
            largestBytes = bytes;
            largest = group;
        } else if (bytes > secondBytes) {
            secondBytes = bytes;
            second = group;
        }
    }

    /** What all objects would take if they had their kinds' typical sizes. */
    public long typicalBytes() {
        return typicalBytes;
    }

    /** What this node would need in addition, after its own restart and the costliest failure of one more node that leaves a quorum. */
    public long failoverBytes() {
        return failoverBytes;
    }

    /** The group that probably takes the most memory. */
    @Nullable Group largest() {
        return largest;
    }

    /** The second largest group, if it takes at least a tenth as much as the largest. A leak can be smaller than the needed objects. */
    public @Nullable Group second() {
        return secondBytes >= largestBytes / 10 ? second : null;
    }
}
