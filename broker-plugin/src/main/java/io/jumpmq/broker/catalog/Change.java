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
 * One change of the catalog's state. It holds only values, so that it can be stored and applied on other nodes. A
 * binding and its effect on a ring are one change.
 */
public sealed interface Change {
    /** The maximum size of an encoded change. Only a ring in a catalog snapshot may be larger. */
    int MAX_BYTES = 16 << 20;

    /**
     * A change that is accepted even on a full disk, because it removes something, or is small and accompanies a
     * removal.
     */
    sealed interface Shrinking extends Change {}

    /** A change that alters an exchange's ring, if the exchange has one. */
    sealed interface OfRing extends Change {
        String vhost();

        String exchange();
    }

    /**
     * A change that says which nodes hold a queue's messages. It overrides the queue's declaration and any earlier
     * placement.
     */
    sealed interface Placement extends Change {
        String vhost();

        String name();

        /** The ids under which the nodes' message stores keep the queue's messages. */
        Set<Long> sites();
    }

    /**
     * An exchange was declared.
     *
     * @param home the node, with its incarnation, on which it was declared
     * @param seeded whether it is a ring whose {@code hash-seed} is in effect. The arguments do not tell, because earlier
     *     releases stored that argument and ignored it
     */
    record ExchangeDeclared(
            String vhost,
            String name,
            String type,
            boolean durable,
            boolean autoDelete,
            boolean internal,
            FieldTable arguments,
            Incarnation home,
            boolean seeded)
            implements Change {
        /** Declares an exchange without a seed. */
        public ExchangeDeclared(
                String vhost,
                String name,
                String type,
                boolean durable,
                boolean autoDelete,
                boolean internal,
                FieldTable arguments,
                Incarnation home) {
            this(vhost, name, type, durable, autoDelete, internal, arguments, home, false);
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.exchangeDeclared(this);
        }
    }

    /** An exchange got other flags, or other arguments that do not select a message's destinations. It keeps all else. */
    record ExchangeRedeclared(ExchangeDeclared declared) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.exchangeRedeclared(this);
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
     * @param home the node that leads it. A queue that does not survive a restart is deleted when this incarnation ends
     * @param owner the connection that it is exclusive to, or null
     * @param elastic whether it is elastic. The arguments do not tell, because earlier releases stored {@code
     *     x-elastic} and ignored it
     * @param tenants whether it is elastic and has tenants. Earlier releases stored and ignored those arguments too
     * @param texts those arguments that were declared as text, and that {@code arguments} has as numbers or booleans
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
            boolean elastic,
            boolean tenants,
            FieldTable texts)
            implements Change {
        /** Declares a queue whose arguments are as they were given. */
        public QueueDeclared(
                String vhost,
                String name,
                long id,
                boolean durable,
                boolean autoDelete,
                Incarnation home,
                @Nullable ConnectionId owner,
                FieldTable arguments,
                boolean elastic,
                boolean tenants) {
            this(vhost, name, id, durable, autoDelete, home, owner, arguments, elastic, tenants, FieldTable.EMPTY);
        }

        /** Declares a queue that is not elastic. */
        public QueueDeclared(
                String vhost,
                String name,
                long id,
                boolean durable,
                boolean autoDelete,
                Incarnation home,
                @Nullable ConnectionId owner,
                FieldTable arguments) {
            this(vhost, name, id, durable, autoDelete, home, owner, arguments, false, false);
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.queueDeclared(this);
        }

        /** Whether the queue survives a restart. An exclusive queue does not, because its connection does not. */
        public boolean isRecoverable() {
            return durable && owner == null;
        }

        /** A copy with another leader. */
        public QueueDeclared at(Incarnation newHome) {
            return new QueueDeclared(
                    vhost, name, id, durable, autoDelete, newHome, owner, arguments, elastic, tenants, texts);
        }

        /** A copy with other arguments. */
        public QueueDeclared with(FieldTable others, boolean isElastic, boolean hasTenants, FieldTable otherTexts) {
            return new QueueDeclared(
                    vhost, name, id, durable, autoDelete, home, owner, others, isElastic, hasTenants, otherTexts);
        }
    }

    /**
     * An operator has changed a queue's arguments. The first four after the id replace those of {@link QueueDeclared}.
     *
     * @param keyChanges how often the queue's key or tenant has changed, including this time
     * @param earlier the arguments that the queue had before, the oldest first. Declarations may still give them
     */
    record QueueChanged(
            String vhost,
            String name,
            long id,
            FieldTable arguments,
            boolean elastic,
            boolean tenants,
            FieldTable texts,
            int keyChanges,
            List<FieldTable> earlier)
            implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.queueChanged(this);
        }
    }

    /**
     * A queue has a new leader, or its move to another node has reached the next step.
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

    /**
     * A queue has a new replica set. This is recorded on a full disk too, since that is when a replica must leave the
     * in-sync set.
     */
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
     * Replaces all that operators have set for the members and the tenants of an elastic queue.
     *
     * @param id the queue's id, which distinguishes these overrides from those of an earlier queue of the same name
     *
     */
    record OverridesSet(String vhost, String name, long id, List<MemberWeight> weights, List<TenantOverride> tenants)
            implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.overridesSet(this);
        }
    }

    /**
     * Begins a {@link RingWait}: an ordered ring has moved keys away from a queue. It replaces a wait with the same
     * queue and epoch.
     */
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
     * Begins the ring waits for several queues that lose keys to the same other queues, and gain none. It is a compact
     * equivalent of a {@link WaitBegun} and a {@link QueueEpochRaised} for each queue that loses keys.
     */
    record WaitsBegun(
            String vhost, String exchange, long ringEpoch, long epoch, List<String> losing, List<Long> gaining)
            implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.waitsBegun(this);
        }
    }

    /**
     * Ends all ring waits for one queue, up to a {@linkplain QueueRecord#epoch queue epoch}. It is equivalent to one
     * {@link WaitEnded} for each.
     */
    record WaitsEnded(String vhost, long queueId, long epoch) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.waitsEnded(this);
        }
    }

    /**
     * An ordered ring has abandoned a {@link RingWait}, so keys may be processed out of order. This change precedes the
     * end of that wait.
     */
    record OrderLost(String vhost, String exchange, LostOrder lost) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.orderLost(this);
        }
    }

    /** A {@link Retirement} begins, enters another phase, or finishes. */
    record RetirementSet(String vhost, Retirement retirement) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.retirementSet(this);
        }
    }

    /** Removes a {@link Retirement}, whether it is running or finished. */
    record RetirementEnded(String vhost, String exchange, String queue) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.retirementEnded(this);
        }
    }

    /**
     * Raises a queue's {@linkplain QueueRecord#epoch queue epoch}, usually because an ordered ring has moved keys to or
     * from the queue. This change is then applied after the changes that begin the ring waits for those keys. {@link
     * Command.RaiseQueueEpoch} has the other causes.
     */
    record QueueEpochRaised(String vhost, String name, long id, long epoch) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.queueEpochRaised(this);
        }
    }

    /** The set of nodes that are down, cut off or drained has changed. */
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

    /** A virtual host was created, or its metadata changed. */
    record VhostCreated(String name, String description, Set<String> tags, String defaultQueueType) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.vhostCreated(this);
        }

        public VhostCreated(String name, String description, Set<String> tags) {
            this(name, description, tags, "");
        }
    }

    /** A virtual host was deleted. Earlier changes have deleted its contents. */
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

    /** No new queue may get an id up to this one, because files of deleted queues with those ids may still exist. */
    record QueueIdsReserved(long highest) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.queueIdsReserved(this);
        }
    }

    /** A node has started a new incarnation. Earlier changes have deleted what belonged to its previous ones. */
    record NodeStarted(Incarnation node) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.nodeStarted(this);
        }
    }

    /** Replaces a cluster node's tags. */
    record NodeTagged(NodeId node, NodeTags tags) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.nodeTagged(this);
        }
    }

    /**
     * The cluster has deleted this connection's exclusive queues, because its node was unreachable for too long. The
     * catalog remembers the connection until that node has closed it.
     */
    record ConnectionEvicted(ConnectionId connection) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.connectionEvicted(this);
        }
    }

    /** The connection of a {@link ConnectionEvicted} has been closed, so the catalog no longer needs to remember it. */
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
     * Replaces a ring, and derives the exchange's bindings from it. Existing bindings that match keep their arguments.
     * If the exchange's type comes from a plugin, it replaces the routing state that the plugin keeps, and leaves the
     * bindings as they are.
     *
     * @param snapshot the state as {@link Catalog#snapshot} encodes it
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
     * Sets the weights of several destinations of a ring in one step, and updates their bindings.
     *
     * @param weights a weight of 0 removes the destination. The list's order breaks ties in the assignment of buckets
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

    /** The stored form of the operator's weight, the key and the pin in a {@link RingWeight}. */
    record OperatorWeight(DestinationKind kind, String destination, int weight, String boundKey, boolean pinned) {}

    /** The stored form of the weight and its author in a {@link RingWeight}. */
    record AuthoredWeight(
            DestinationKind kind, String destination, int weight, Author author, long ringEpoch, String binder) {}

    /** Records or replaces the {@link OperatorWeight} of a ring's destination. It does not change the ring. */
    record OperatorWeightSet(String vhost, String exchange, OperatorWeight weight) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.operatorWeightSet(this);
        }
    }

    /** Removes the {@link OperatorWeight} of a ring's destination. It does not change the ring. */
    record OperatorWeightRemoved(String vhost, String exchange, DestinationKind kind, String destination)
            implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.operatorWeightRemoved(this);
        }
    }

    /** Records or replaces an {@link AuthoredWeight}. Its destination need not exist. It does not change the ring. */
    record AuthoredWeightSet(String vhost, String exchange, AuthoredWeight weight) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.authoredWeightSet(this);
        }
    }

    /** Removes an {@link AuthoredWeight}. It does not change the ring. */
    record AuthoredWeightRemoved(String vhost, String exchange, DestinationKind kind, String destination)
            implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.authoredWeightRemoved(this);
        }
    }

    /**
     * Adds an entry to a ring's history, ahead of the change that it describes.
     *
     * @param user who made the change; empty if the broker made it
     * @param before the ring before the change; empty to use its current state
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
     * A cluster was founded, and its nodes share this catalog from now on.
     *
     * @param founder the node whose catalog became the cluster's
     */
    record ClusterFounded(UUID id, NodeId founder) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.clusterFounded(this);
        }
    }

    /**
     * A node has joined the cluster, or its description has changed.
     *
     * @param catalogVersion the highest catalog version that it supports
     */
    record MemberPut(Member member, int catalogVersion) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.memberPut(this);
        }
    }

    /**
     * A node has left the cluster. Earlier changes have removed its replicas, and have deleted the queues that were
     * only on that node.
     */
    record MemberRemoved(NodeId node) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.memberRemoved(this);
        }
    }

    /** All members support this catalog version, and apply its rules from now on. */
    record CatalogVersionRaised(int version) implements Change {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.catalogVersionRaised(this);
        }
    }

    /** This node's catalog differs from the cluster's, so no more log entries may be applied to it. */
    record Diverged(String reason) implements Shrinking {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.diverged(this);
        }
    }

    /** A new catalog leader was elected. In a snapshot, this change holds all elections that the catalog remembers. */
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
     * Records the result of a node's request to the catalog, so that the request is not executed twice if the node
     * resends it. This change follows the request's own changes.
     *
     * @param number the request's sequence number among those of the sending incarnation
     * @param floor the sender has the answers to all its requests below this number, and will not resend them
     * @param refusal null if the request succeeded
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
     * @param index the position of the refused command in the request
     */
    record Refusal(int index, ReplyCode reply, String text) {}

    /** Has a method for each kind of change, so that the compiler finds a missing case. */
    interface Visitor<R> {
        R exchangeDeclared(ExchangeDeclared change);

        R exchangeRedeclared(ExchangeRedeclared change);

        R exchangeDeleted(ExchangeDeleted change);

        R queueDeclared(QueueDeclared change);

        R queueChanged(QueueChanged change);

        R queuePlaced(QueuePlaced change);

        R replicasChanged(ReplicasChanged change);

        R availabilityChanged(AvailabilityChanged change);

        R waitBegun(WaitBegun change);

        R waitEnded(WaitEnded change);

        R waitsBegun(WaitsBegun change);

        R waitsEnded(WaitsEnded change);

        R orderLost(OrderLost change);

        R queueEpochRaised(QueueEpochRaised change);

        R overridesSet(OverridesSet change);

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

        R operatorWeightSet(OperatorWeightSet change);

        R operatorWeightRemoved(OperatorWeightRemoved change);

        R authoredWeightSet(AuthoredWeightSet change);

        R authoredWeightRemoved(AuthoredWeightRemoved change);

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
