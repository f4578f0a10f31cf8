package io.jumpmq.broker.heap;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.NodeId;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A count of a node's objects. Any thread may take it, so it may miss changes that happen meanwhile. */
public final class Census {
    /** The part of a queue's typical size that only its leader's node has. */
    private static final long LEADER_BYTES = 10_000;

    /** What a node needs to take over a replicated queue. It keeps half of that; the rest is for the work of the failover and of the return. */
    private static final long TAKEOVER_BYTES = 28_000;

    /**
     * The objects of one kind in one virtual host.
     *
     * @param vhost empty for a kind outside virtual hosts
     * @param user who has them, or has created most of the recent ones; empty if that is unknown
     * @param example the name of the newest one that this user has created, or of its destination; empty if that is unknown
     */
    public record Group(ObjectKind kind, String vhost, String user, long count, String example) {}

    private long typicalBytes;
    private long statisticsBytes;
    private long failoverBytes;
    private @Nullable Group largest;
    private long largestBytes;
    private @Nullable Group second;
    private long secondBytes;

    Census(Catalog catalog, NodeId self, Iterable<UserObjects> users) {
        Map<NodeId, Long> inherited = new HashMap<>();
        for (VirtualHost vhost : catalog.vhosts()) {
            long itsBindings = 0;
            for (ExchangeRecord exchange : vhost.exchanges()) {
                itsBindings += exchange.bindings.size();
            }
            int itsQueues = vhost.queues().size();
            long ledElsewhere = catalog.cluster().founded() == null ? 0 : countLedElsewhere(vhost, self, inherited);
            add(
                    new Group(ObjectKind.QUEUE, vhost.name(), "", itsQueues, ""),
                    itsQueues * ObjectKind.QUEUE.typicalBytes() - ledElsewhere * LEADER_BYTES);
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
        failoverBytes = inherited.values().stream().max(Long::compare).orElse(0L);
        typicalBytes += failoverBytes;
    }

    /**
     * Also adds up, for each other node, the queues that this node may have to take over from it. That can be all that this node
     * follows, because the other followers may lead more queues already, or be out of sync.
     */
    private static long countLedElsewhere(VirtualHost vhost, NodeId self, Map<NodeId, Long> inherited) {
        long count = 0;
        for (QueueRecord queue : vhost.queues()) {
            NodeId leader = queue.leaderNode().node();
            if (!leader.equals(self)) {
                count++;
                ReplicaSet replicas = queue.replicas();
                if (replicas != null && replicas.replicaOn(self) != null) {
                    inherited.merge(leader, TAKEOVER_BYTES, Long::sum);
                }
            }
        }
        return count;
    }

    private void add(ObjectKind kind, String vhost, String user, long count) {
        if (count > 0) {
            add(new Group(kind, vhost, user, count, ""), count * kind.typicalBytes());
        }
    }

    private void add(Group group, long bytes) {
        typicalBytes += bytes;
        statisticsBytes += group.count * group.kind.statisticsBytes();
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

    /** What all objects would take if they had their kinds' typical sizes, plus the {@link #failoverBytes}. */
    public long typicalBytes() {
        return typicalBytes;
    }

    /** What the objects' statistics take, once the node has sampled them. */
    public long statisticsBytes() {
        return statisticsBytes;
    }

    /** What this node would need in addition, if the node failed from which it would take over the most queues. */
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
