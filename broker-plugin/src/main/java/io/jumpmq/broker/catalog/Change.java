package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.replica.Elections;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.Permission;
import io.jumpmq.security.TopicPermission;
import io.jumpmq.security.UserLimits;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One step of the catalog. Values only, so that it can be recorded and applied elsewhere. A binding and what it does to a
 * ring are one change.
 */
public sealed interface Change {
    /** The most bytes that a change may take where it is recorded. A ring in a snapshot of the catalog may take more. */
    int MAX_BYTES = 16 << 20;

    /** Takes something away, so that the catalog needs less room than before; or comes with what does, and is as small. */
    sealed interface Shrinking extends Change {}

    /** Makes a ring another one, if the exchange has one. */
    sealed interface OfRing extends Change {
        String vhost();

        String exchange();
    }

    /** Says where a queue's messages are, in place of its declaration and of any earlier placement. */
    sealed interface Placement extends Change {
        String vhost();

        String name();

        /** The store ids of its messages, on all nodes. */
        Set<Long> sites();
    }

    /**
     * An exchange was declared.
     *
     * @param home the node and its incarnation that it was declared on
     */
    record ExchangeDeclared(
            String vhost,
            String name,
            String type,
            boolean durable,
            boolean autoDelete,
            boolean internal,
            FieldTable arguments,
            Incarnation home)
            implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.exchangeDeclared(this);
        }
    }

    record ExchangeDeleted(String vhost, String name) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.exchangeDeleted(this);
        }
    }

    /**
     * A queue was declared.
     *
     * @param id never used for another queue
     * @param home its leader, and the incarnation that it ends with if it is not recoverable
     * @param owner the connection it is exclusive to; null: none
     * @param elastic not implied by the arguments: earlier releases stored {@code x-elastic} and ignored it
     */
    record QueueDeclared(
            String vhost,
            String name,
            long id,
            boolean durable,
            boolean autoDelete,
            Incarnation home,
            @Nullable ConnectionId owner,
            FieldTable arguments,
            boolean elastic)
            implements Change {
        /** One that is not elastic. */
        public QueueDeclared(
                String vhost,
                String name,
                long id,
                boolean durable,
                boolean autoDelete,
                Incarnation home,
                @Nullable ConnectionId owner,
                FieldTable arguments) {
            this(vhost, name, id, durable, autoDelete, home, owner, arguments, false);
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.queueDeclared(this);
        }

        /** Whether it is there again after a restart: an exclusive one is not, for its connection is not either. */
        public boolean isRecoverable() {
            return durable && owner == null;
        }

        /** A copy with another leader. */
        public QueueDeclared at(Incarnation newHome) {
            return new QueueDeclared(vhost, name, id, durable, autoDelete, newHome, owner, arguments, elastic);
        }
    }

    /**
     * A queue has a new leader, or its move has advanced.
     *
     * @param move the move in progress; null if there is none
     */
    record QueuePlaced(
            String vhost,
            String name,
            QueueSite home,
            @Nullable QueueMove move) implements Placement {
        @Override
        public Set<Long> sites() {
            return move == null
                    ? Set.of(home.id())
                    : Set.of(home.id(), move.from().id());
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.queuePlaced(this);
        }
    }

    /** A queue has these replicas now. It is recorded on a full disk too, since that is when a replica must leave the in-sync set. */
    record ReplicasChanged(String vhost, String name, ReplicaSet replicas) implements Placement, Shrinking {
        @Override
        public Set<Long> sites() {
            return replicas.replicas().stream().map(Replica::storeId).collect(Collectors.toSet());
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.replicasChanged(this);
        }
    }

    /**
     * These are all the weights that operators have set for the members of an elastic queue.
     *
     * @param id the queue's, so that a snapshot tells its weights from those of an earlier queue of that name
     */
    record MemberWeightsSet(String vhost, String name, long id, List<MemberWeight> weights) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.memberWeightsSet(this);
        }
    }

    /** An ordered ring has moved keys away from a queue. */
    record WaitBegun(String vhost, RingWait ringWait) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.waitBegun(this);
        }
    }

    /** A {@link RingWait} has finished, has timed out or was released. */
    record WaitEnded(String vhost, long queueId, long epoch) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.waitEnded(this);
        }
    }

    /**
     * Stands for a {@link WaitBegun} and a {@link QueueEpochRaised} of each of several queues that only lose keys, and
     * all to the same queues.
     */
    record WaitsBegun(
            String vhost, String exchange, long ringEpoch, long epoch, List<String> losing, List<Long> gaining)
            implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.waitsBegun(this);
        }
    }

    /** Stands for a {@link WaitEnded} of each of a queue's drains up to an epoch. */
    record WaitsEnded(String vhost, long queueId, long epoch) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.waitsEnded(this);
        }
    }

    /** An ordered ring gives up a wait. It precedes the end of that {@link RingWait}. */
    record OrderLost(String vhost, String exchange, LostOrder lost) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.orderLost(this);
        }
    }

    /** A {@link Retirement} begins, or enters another phase. */
    record RetirementSet(String vhost, Retirement retirement) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.retirementSet(this);
        }
    }

    /** A {@link Retirement} has finished, or was interrupted. */
    record RetirementEnded(String vhost, String exchange, String queue) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.retirementEnded(this);
        }
    }

    /** A queue has a new {@linkplain QueueRecord#epoch epoch}. It follows the drains of that epoch. */
    record QueueEpochRaised(String vhost, String name, long id, long epoch) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.queueEpochRaised(this);
        }
    }

    /** Other nodes are down, cut off or drained than before. */
    record AvailabilityChanged(NodeAvailability availability) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.availabilityChanged(this);
        }
    }

    record QueueDeleted(String vhost, String name) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.queueDeleted(this);
        }
    }

    record BindingAdded(
            String vhost, String source, DestinationKind kind, String destination, String key, FieldTable arguments)
            implements OfRing {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.bindingAdded(this);
        }

        @Override
        public String exchange() {
            return source;
        }
    }

    record BindingRemoved(
            String vhost, String source, DestinationKind kind, String destination, String key, FieldTable arguments)
            implements Shrinking, OfRing {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.bindingRemoved(this);
        }

        @Override
        public String exchange() {
            return source;
        }
    }

    /** A virtual host came to be, or is described otherwise. */
    record VhostCreated(String name, String description, Set<String> tags, String defaultQueueType) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.vhostCreated(this);
        }

        public VhostCreated(String name, String description, Set<String> tags) {
            this(name, description, tags, "");
        }
    }

    /** A virtual host is gone; what was in it went before. */
    record VhostDeleted(String name) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.vhostDeleted(this);
        }
    }

    record VhostProtectionSet(String vhost, boolean isProtected) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.vhostProtectionSet(this);
        }
    }

    record VhostLimitsSet(String vhost, VhostLimits limits) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.vhostLimitsSet(this);
        }
    }

    record UserPut(String name, PasswordHash password, Set<String> tags) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.userPut(this);
        }
    }

    record UserDeleted(String name) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.userDeleted(this);
        }
    }

    record PermissionSet(String vhost, String user, Permission permission) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.permissionSet(this);
        }
    }

    record PermissionCleared(String vhost, String user) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.permissionCleared(this);
        }
    }

    record TopicPermissionSet(String vhost, String user, String exchange, TopicPermission permission)
            implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.topicPermissionSet(this);
        }
    }

    record TopicPermissionCleared(String vhost, String user, String exchange) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.topicPermissionCleared(this);
        }
    }

    record UserLimitsSet(String user, UserLimits limits) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.userLimitsSet(this);
        }
    }

    record ShovelSet(Shovel shovel) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.shovelSet(this);
        }
    }

    record ShovelDeleted(String vhost, String name) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.shovelDeleted(this);
        }
    }

    record GlobalParameterSet(String name, String value) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.globalParameterSet(this);
        }
    }

    record GlobalParameterCleared(String name) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.globalParameterCleared(this);
        }
    }

    /** No queue gets an id up to this one any more: there were such queues, and something of them may still be around. */
    record QueueIdsReserved(long highest) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.queueIdsReserved(this);
        }
    }

    /** A node has begun this incarnation; what belonged to those before it went before. */
    record NodeStarted(Incarnation node) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.nodeStarted(this);
        }
    }

    /** Replaces a member's tags. */
    record NodeTagged(NodeId node, NodeTags tags) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.nodeTagged(this);
        }
    }

    /** The majority has deleted this connection's exclusive queues. The catalog remembers that until its node has closed it. */
    record ConnectionEvicted(ConnectionId connection) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.connectionEvicted(this);
        }
    }

    /** An evicted connection is closed. */
    record EvictionCompleted(ConnectionId connection) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.evictionCompleted(this);
        }
    }

    record PolicySet(String vhost, Policy policy) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.policySet(this);
        }
    }

    record PolicyDeleted(String vhost, String name, boolean operator) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.policyDeleted(this);
        }
    }

    /**
     * A ring is this, and the bindings are those that it tells: of those there are, the ones that fit keep their arguments.
     * Or: the state of an exchange of a plugin's type is this, and its bindings are those that there are.
     *
     * @param snapshot as {@link Catalog#snapshot} makes it
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record RingRestored(String vhost, String exchange, byte[] snapshot) implements OfRing {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.ringRestored(this);
        }

        @Override
        public String toString() {
            return "RingRestored[vhost=" + vhost + ", exchange=" + exchange + ", " + snapshot.length + " bytes]";
        }
    }

    /**
     * Destinations of a ring have other weights, all in one step; the bindings follow.
     *
     * @param weights 0: off the ring; their order decides where order is free
     */
    record WeightsSet(String vhost, String exchange, List<Command.Weight> weights) implements OfRing {
        public WeightsSet {
            weights = List.copyOf(weights);
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.weightsSet(this);
        }
    }

    /**
     * A ring is going to be changed: for its history.
     *
     * @param user whose change it is; empty: the broker's own
     * @param before what the ring was; empty: what it is
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record RingNoted(String vhost, String exchange, long atMillis, String user, byte[] before) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.ringNoted(this);
        }

        @Override
        public String toString() {
            return "RingNoted[vhost=" + vhost + ", exchange=" + exchange + ", user=" + user + ", " + before.length
                    + " bytes]";
        }
    }

    /**
     * The nodes of a cluster share this catalog from now on.
     *
     * @param founder the node whose catalog it was
     */
    record ClusterFounded(UUID id, NodeId founder) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.clusterFounded(this);
        }
    }

    /**
     * A node belongs to the cluster, or is described otherwise.
     *
     * @param catalogVersion the newest rules of deciding that it knows
     */
    record MemberPut(Member member, int catalogVersion) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.memberPut(this);
        }
    }

    /** A node does not belong to the cluster any more; what was its own went before. */
    record MemberRemoved(NodeId node) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.memberRemoved(this);
        }
    }

    /** All members know these rules of deciding, and follow them from now on. */
    record CatalogVersionRaised(int version) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.catalogVersionRaised(this);
        }
    }

    /** This node's catalog has parted from the cluster's: nothing of the log may be applied to it any more. */
    record Diverged(String reason) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.diverged(this);
        }
    }

    /** The cluster's log has a new leader. In a snapshot, this has all elections that are kept. */
    record LeaderElected(Elections elections) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.leaderElected(this);
        }
    }

    /** The cluster's log is applied up to this index. */
    record LogApplied(long index) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.logApplied(this);
        }
    }

    /**
     * A request has been decided, whose changes came before; when it comes again, it is not decided again.
     *
     * @param number counts the requests of an incarnation
     * @param floor all requests below it have been answered, and do not come again
     * @param refusal null: it was not refused
     */
    record RequestDecided(
            Incarnation origin,
            long number,
            long floor,
            @Nullable Refusal refusal) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.requestDecided(this);
        }
    }

    /**
     * Why a request was refused.
     *
     * @param index which of its commands was
     */
    record Refusal(int index, ReplyCode reply, String text) {}

    /** Has a method for each kind of change, so that the compiler finds a missing case. */
    interface Visitor<R> {
        R exchangeDeclared(ExchangeDeclared change);

        R exchangeDeleted(ExchangeDeleted change);

        R queueDeclared(QueueDeclared change);

        R queuePlaced(QueuePlaced change);

        R replicasChanged(ReplicasChanged change);

        R availabilityChanged(AvailabilityChanged change);

        R waitBegun(WaitBegun change);

        R waitEnded(WaitEnded change);

        R waitsBegun(WaitsBegun change);

        R waitsEnded(WaitsEnded change);

        R orderLost(OrderLost change);

        R queueEpochRaised(QueueEpochRaised change);

        R memberWeightsSet(MemberWeightsSet change);

        R queueDeleted(QueueDeleted change);

        R bindingAdded(BindingAdded change);

        R bindingRemoved(BindingRemoved change);

        R vhostCreated(VhostCreated change);

        R vhostDeleted(VhostDeleted change);

        R vhostProtectionSet(VhostProtectionSet change);

        R vhostLimitsSet(VhostLimitsSet change);

        R userPut(UserPut change);

        R userDeleted(UserDeleted change);

        R permissionSet(PermissionSet change);

        R permissionCleared(PermissionCleared change);

        R topicPermissionSet(TopicPermissionSet change);

        R topicPermissionCleared(TopicPermissionCleared change);

        R userLimitsSet(UserLimitsSet change);

        R retirementSet(RetirementSet change);

        R retirementEnded(RetirementEnded change);

        R shovelSet(ShovelSet change);

        R shovelDeleted(ShovelDeleted change);

        R globalParameterSet(GlobalParameterSet change);

        R globalParameterCleared(GlobalParameterCleared change);

        R nodeStarted(NodeStarted change);

        R nodeTagged(NodeTagged change);

        R connectionEvicted(ConnectionEvicted change);

        R evictionCompleted(EvictionCompleted change);

        R queueIdsReserved(QueueIdsReserved change);

        R policySet(PolicySet change);

        R policyDeleted(PolicyDeleted change);

        R ringRestored(RingRestored change);

        R weightsSet(WeightsSet change);

        R ringNoted(RingNoted change);

        R clusterFounded(ClusterFounded change);

        R memberPut(MemberPut change);

        R memberRemoved(MemberRemoved change);

        R catalogVersionRaised(CatalogVersionRaised change);

        R diverged(Diverged change);

        R leaderElected(LeaderElected change);

        R logApplied(LogApplied change);

        R requestDecided(RequestDecided change);
    }

    <R> R accept(Visitor<R> visitor);
}
