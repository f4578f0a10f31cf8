package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.Permission;
import io.jumpmq.security.TopicPermission;
import io.jumpmq.security.UserLimits;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A request to the catalog. {@code Decisions} turns it into changes. */
public sealed interface Command {
    /** A command about the contents of a virtual host. It fails if the virtual host does not exist. */
    sealed interface InVirtualHost extends Command {
        String vhost();
    }

    /** A command that nodes with a catalog version below {@link ClusterRecord#REPLICATION} cannot read. */
    sealed interface OfReplicas extends Command {}

    /**
     * Declares an exchange.
     *
     * @param ignoresSeed whether a new ring stores its {@code hash-seed} without using it, as releases up to 0.4.0 did
     */
    record DeclareExchange(
            String vhost,
            String name,
            String type,
            boolean durable,
            boolean autoDelete,
            boolean internal,
            FieldTable arguments,
            ConnectionId connection,
            boolean ignoresSeed)
            implements InVirtualHost {
        /** Declares an exchange whose arguments all take effect. */
        public DeclareExchange(
                String vhost,
                String name,
                String type,
                boolean durable,
                boolean autoDelete,
                boolean internal,
                FieldTable arguments,
                ConnectionId connection) {
            this(vhost, name, type, durable, autoDelete, internal, arguments, connection, false);
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.declareExchange(this);
        }

        /** Returns a copy with other arguments. */
        public DeclareExchange with(FieldTable others) {
            return new DeclareExchange(
                    vhost, name, type, durable, autoDelete, internal, others, connection, ignoresSeed);
        }

        /** Returns a copy that ignores its seed. */
        public DeclareExchange ignoringSeed() {
            return new DeclareExchange(vhost, name, type, durable, autoDelete, internal, arguments, connection, true);
        }
    }

    /**
     * Declares an exchange, or gives an existing transient one of that type the declaration's flags and {@linkplain
     * ExchangeRecord#redeclaredBy settings}. No node issues this command, but stored logs contain it.
     */
    record RedeclareExchange(DeclareExchange declaration) implements InVirtualHost {
        @Override
        public String vhost() {
            return declaration.vhost();
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.redeclareExchange(this);
        }
    }

    record DeleteExchange(String vhost, String name, boolean ifUnused) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.deleteExchange(this);
        }
    }

    /**
     * Declares a queue.
     *
     * @param connection the declaring connection
     * @param exclusive whether only that connection may use the queue, which is then deleted when it closes
     * @param isSpread whether the node that leads the fewest queues becomes the leader, unless an argument or a policy
     *     places it
     * @param groupSize the number of replicas for a quorum queue whose arguments give none
     */
    record DeclareQueue(
            String vhost,
            String name,
            boolean durable,
            boolean exclusive,
            boolean autoDelete,
            FieldTable arguments,
            ConnectionId connection,
            boolean isSpread,
            int groupSize)
            implements InVirtualHost {
        /** Declares a queue with the default number of replicas. */
        public DeclareQueue(
                String vhost,
                String name,
                boolean durable,
                boolean exclusive,
                boolean autoDelete,
                FieldTable arguments,
                ConnectionId connection,
                boolean isSpread) {
            this(vhost, name, durable, exclusive, autoDelete, arguments, connection, isSpread, ReplicaSet.DEFAULT_SIZE);
        }

        /**
         * Declares a queue whose leader is the node of that connection, unless its arguments or a policy say otherwise.
         */
        public DeclareQueue(
                String vhost,
                String name,
                boolean durable,
                boolean exclusive,
                boolean autoDelete,
                FieldTable arguments,
                ConnectionId connection) {
            this(vhost, name, durable, exclusive, autoDelete, arguments, connection, false);
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.declareQueue(this);
        }

        /** Returns a copy with other arguments. */
        public DeclareQueue with(FieldTable others) {
            return new DeclareQueue(
                    vhost, name, durable, exclusive, autoDelete, others, connection, isSpread, groupSize);
        }

        /** A copy that places the leader on the node that leads the fewest queues. */
        public DeclareQueue spread() {
            return new DeclareQueue(
                    vhost, name, durable, exclusive, autoDelete, arguments, connection, true, groupSize);
        }

        /** Returns a copy with another default for the number of replicas. */
        public DeclareQueue withGroupSize(int size) {
            return new DeclareQueue(vhost, name, durable, exclusive, autoDelete, arguments, connection, isSpread, size);
        }
    }

    /**
     * Deletes a queue.
     *
     * @param id the queue's id, so that a late command does not delete a newer queue of the same name
     */
    record DeleteQueue(String vhost, String name, long id) implements InVirtualHost {
        /** No queue has this id. */
        private static final long NO_ID = 0;

        /**
         * Returns a command that deletes nothing, but passes through the cluster's log like any deletion. Every release
         * can decide it.
         */
        public static DeleteQueue ofNothing() {
            return new DeleteQueue("", "", NO_ID);
        }

        /** Whether this command has no queue's id, as that of {@link #ofNothing}. */
        public boolean namesUnknownQueue() {
            return id == NO_ID;
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.deleteQueue(this);
        }
    }

    /** Sets or removes operators' weights for named members of an elastic queue. Other members keep theirs. */
    record SetMemberWeights(String vhost, String name, List<MemberWeight> weights) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.setMemberWeights(this);
        }
    }

    /**
     * Sets or removes operators' overrides for tenants of an elastic queue. All other overrides stay.
     *
     * @param nowMillis the proposer's time. The pauses that have ended by then are removed
     */
    record OverrideTenants(String vhost, String name, List<TenantOverride> overrides, long nowMillis)
            implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.overrideTenants(this);
        }
    }

    /**
     * Ends the {@linkplain RingWait ring waits} for a queue, up to a {@linkplain QueueRecord#epoch queue epoch},
     * because the queue has settled the messages that others wait for.
     */
    record EndWaits(String vhost, long queueId, long epoch) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.endWaits(this);
        }
    }

    /**
     * As {@link EndWaits}, for waits that have timed out.
     *
     * @param endsChain whether to also end the later waits for the queues that these waits have been holding back; see
     *     {@link RingWaits#isChained}
     */
    record TimeOutWaits(String vhost, long queueId, long epoch, boolean isUnreachable, boolean endsChain)
            implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.timeOutWaits(this);
        }
    }

    /**
     * Ends all ring waits of an exchange at an operator's request. Messages may then overtake earlier ones with the
     * same key.
     */
    record ReleaseRing(String vhost, String exchange) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.releaseRing(this);
        }
    }

    /**
     * Records that key order may be broken, because messages have left a queue unprocessed while other queues waited
     * for them. It does not end the given ring waits, which may have ended already. All nodes must support {@link
     * ClusterRecord#BOUNDED_WAITS}.
     */
    record RecordLostOrder(String vhost, List<RingWait> ringWaits, LostOrder.Cause cause) implements InVirtualHost {
        public RecordLostOrder {
            ringWaits = List.copyOf(ringWaits);
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.recordLostOrder(this);
        }
    }

    /**
     * Raises a {@linkplain QueueRecord#epoch queue's epoch}, unless it is that high already. A queue's leader sends
     * this to restore the epoch from its message log, after the catalog has lost the change that raised it. The leader
     * of a retiring queue also sends it, so that the queue begins to refuse the publishes that are still routed through
     * it; see {@link Retirement}.
     */
    record RaiseQueueEpoch(String vhost, String name, long id, long epoch) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.raiseQueueEpoch(this);
        }
    }

    /** Binds a queue or an exchange to an exchange. */
    record Bind(
            String vhost,
            String source,
            DestinationKind kind,
            String destination,
            String key,
            FieldTable arguments,
            ConnectionId connection)
            implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.bind(this);
        }

        /** Returns a copy with other arguments. */
        public Bind with(FieldTable others) {
            return new Bind(vhost, source, kind, destination, key, others, connection);
        }
    }

    /** Removes a binding. It succeeds without effect if the binding does not exist or was replaced. */
    record Unbind(
            String vhost,
            String source,
            DestinationKind kind,
            String destination,
            String key,
            FieldTable arguments,
            ConnectionId connection)
            implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.unbind(this);
        }

        /** Returns a copy with other arguments. */
        public Unbind with(FieldTable others) {
            return new Unbind(vhost, source, kind, destination, key, others, connection);
        }

        /** Returns a copy with another key. */
        public Unbind withKey(String other) {
            return new Unbind(vhost, source, kind, destination, other, arguments, connection);
        }
    }

    /** Deletes the exclusive queues of a closed connection. */
    record ReleaseConnection(ConnectionId connection) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.releaseConnection(this);
        }
    }

    /**
     * Deletes the exclusive queues of a connection whose node has been unreachable for too long. That node must then
     * close the connection.
     */
    record EvictConnection(ConnectionId connection) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.evictConnection(this);
        }
    }

    /**
     * Deletes a temporary queue whose leader has been unreachable for too long, unless it has another leader by now.
     */
    record EvictQueue(String vhost, String name, long id, NodeId home) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.evictQueue(this);
        }
    }

    /** Deletes the transient queues of a node that is shutting down, which frees their names. */
    record StopNode(Incarnation node) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.stopNode(this);
        }
    }

    /** Deletes the transient objects of a node's earlier incarnations after it has restarted. */
    record ReleaseNode(Incarnation node) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.releaseNode(this);
        }
    }

    /**
     * Creates a virtual host with the standard exchanges. If the virtual host exists, this replaces its description,
     * its tags and its default queue type.
     *
     * @param defaultQueueType the type of durable queues that are declared without one; empty for classic
     */
    record CreateVhost(String name, String description, Set<String> tags, String defaultQueueType) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.createVhost(this);
        }

        public CreateVhost(String name, String description, Set<String> tags) {
            this(name, description, tags, "");
        }
    }

    /** Deletes a virtual host with all that is in it. */
    record DeleteVhost(String name) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.deleteVhost(this);
        }
    }

    /** Protects a virtual host from deletion, or ends the protection. */
    record SetVhostProtection(String vhost, boolean isProtected) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.setVhostProtection(this);
        }
    }

    /** Sets the limits of a virtual host. */
    record SetVhostLimits(String vhost, VhostLimits limits) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.setVhostLimits(this);
        }
    }

    /** Creates a user, or replaces the password and tags of an existing one. Permissions are kept. */
    record PutUser(String name, PasswordHash password, Set<String> tags) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.putUser(this);
        }
    }

    record DeleteUser(String name) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.deleteUser(this);
        }
    }

    record SetPermission(String vhost, String user, Permission permission) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.setPermission(this);
        }
    }

    record ClearPermission(String vhost, String user) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.clearPermission(this);
        }
    }

    record SetTopicPermission(String vhost, String user, String exchange, TopicPermission permission)
            implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.setTopicPermission(this);
        }
    }

    /**
     * Removes a user's topic permissions, so that all routing keys are allowed.
     *
     * @param exchange null for all exchanges
     */
    record ClearTopicPermissions(
            String vhost, String user, @Nullable String exchange) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.clearTopicPermissions(this);
        }
    }

    record SetUserLimits(String user, UserLimits limits) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.setUserLimits(this);
        }
    }

    /**
     * Sets a cluster-wide runtime parameter.
     *
     * @param value JSON
     */
    record SetGlobalParameter(String name, String value) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.setGlobalParameter(this);
        }
    }

    record ClearGlobalParameter(String name) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.clearGlobalParameter(this);
        }
    }

    /** A command that only nodes which support {@linkplain Retirement retirements} can read. */
    sealed interface OfRetirement extends InVirtualHost {}

    /**
     * Removes queues from a ring in one step, and makes each of them move its messages to their keys' new queues; see
     * {@link Retirement}.
     */
    record RetireQueues(String vhost, String exchange, List<String> queues, OptionalLong ifEpoch)
            implements OfRetirement, OfWeights {
        public RetireQueues {
            queues = List.copyOf(queues);
        }

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.retireQueues(this);
        }
    }

    /**
     * Moves a {@link Retirement} to its next phase. In the first phase, the <i>detour</i>, the queue's former keys are
     * still routed to it. This command ends the detour if there is one, and otherwise ends the retirement.
     *
     * @param reopens whether to keep the detour instead. Its publishes then carry the current {@linkplain
     *     QueueRecord#epoch queue epoch}, so that the queue stops refusing them as outdated
     */
    record AdvanceRetirement(String vhost, Retirement retirement, boolean reopens) implements OfRetirement {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.advanceRetirement(this);
        }
    }

    /** Stops a retirement. The queue stays off its ring. */
    record CancelRetirement(String vhost, String exchange, String queue) implements OfRetirement {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.cancelRetirement(this);
        }
    }

    /** A command that only nodes which support shovels can read. */
    sealed interface OfShovel extends Command {}

    /** Declares a shovel, or replaces the one of that name. */
    record SetShovel(Shovel shovel) implements OfShovel {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.setShovel(this);
        }
    }

    record DeleteShovel(String vhost, String name) implements OfShovel, InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.deleteShovel(this);
        }
    }

    /** Deletes a shovel that has reached its {@code src-delete-after}, unless it was replaced or deleted meanwhile. */
    record FinishShovel(Shovel shovel) implements OfShovel {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.finishShovel(this);
        }
    }

    /** Records where a shovel continues in its source stream, unless the shovel was deleted or given another source. */
    record RecordShovelOffset(Shovel shovel, long offset) implements OfShovel {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.recordShovelOffset(this);
        }
    }

    /**
     * Changes a queue's arguments in place; see {@link QueueChanges}.
     *
     * @param values the arguments to add or replace
     * @param earlier further arguments that declarations may give, as an export has them
     */
    record ChangeQueue(String vhost, String name, FieldTable values, List<String> removed, List<FieldTable> earlier)
            implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.changeQueue(this);
        }
    }

    /** Creates a policy, or replaces the one of that name. */
    record SetPolicy(String vhost, Policy policy) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.setPolicy(this);
        }
    }

    record DeletePolicy(String vhost, String name, boolean operator) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.deletePolicy(this);
        }
    }

    /** The number of buckets for one destination. */
    record Weight(DestinationKind kind, String destination, int weight) {}

    /**
     * Sets the weights of several destinations of a ring in one step. A weight of 0 removes the destination.
     *
     * @param ifEpoch if present, the command fails unless the ring has this epoch
     */
    record SetWeights(String vhost, String exchange, List<Weight> weights, OptionalLong ifEpoch) implements OfWeights {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.setWeights(this);
        }
    }

    /** A command whose weights the catalog records with their {@linkplain RingWeight author}. */
    sealed interface OfWeights extends InVirtualHost {
        String exchange();
    }

    /**
     * Records the author of a weight that an import sets, unless an operator has set the destination's weight. It does not
     * change the ring, and does nothing if the ring is gone.
     *
     * @param author {@link Author#FILE}, or the author that an export names
     */
    record RecordWeight(String vhost, String exchange, Weight weight, Author author) implements OfWeights {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.recordWeight(this);
        }
    }

    /** A command that only nodes which support {@linkplain RingWeight pins} can read. */
    sealed interface OfPins extends InVirtualHost {}

    /**
     * Pins weights, so that binds no longer change them. It does not change the ring: each destination must have its
     * weight already, or be off the ring.
     */
    record PinWeights(String vhost, String exchange, List<Weight> weights) implements OfPins, OfWeights {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.pinWeights(this);
        }
    }

    /** Ends a pin. The destination keeps its weight until it is bound again. */
    record UnpinWeight(String vhost, String exchange, DestinationKind kind, String destination) implements OfPins {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.unpinWeight(this);
        }
    }

    /** A ring's bucket array, run-length encoded from bucket 0 on. */
    record RingArray(HashAlgorithm algorithm, long epoch, List<Weight> runs) {}

    /** Replaces a ring and its bindings with an exported one. The ring's epoch still only increases. */
    record RestoreRing(String vhost, String exchange, RingArray array, OptionalLong ifEpoch) implements OfWeights {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.restoreRing(this);
        }
    }

    /**
     * Admits a node to the cluster, or updates its description.
     *
     * @param catalogVersion the highest catalog version that it supports
     */
    record AdmitMember(Member member, int catalogVersion) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.admitMember(this);
        }
    }

    /** A member reports the tags in its settings. */
    record TagNode(NodeId node, NodeTags tags) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.tagNode(this);
        }
    }

    /**
     * Removes a node from the cluster permanently, with its replicas. A queue that is only on that node is deleted with
     * its messages.
     */
    record ForgetMember(NodeId node) implements Command {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.forgetMember(this);
        }
    }

    /** Moves a queue and its messages to another node. */
    record MoveQueue(String vhost, String name, NodeId to) implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.moveQueue(this);
        }
    }

    /**
     * Reports that a node has completed a step of a queue's move to another node.
     *
     * @param home the id of the {@code QueueSite} that the queue is moving to, which identifies the move
     */
    record StepMove(String vhost, String name, long home, QueueMove.Step step, Incarnation by)
            implements InVirtualHost {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.stepMove(this);
        }
    }

    /**
     * Deletes a queue whose leader has checked a condition such as {@code if-empty}. It is refused if the leader epoch
     * has changed since, because that invalidates the check.
     */
    record DeleteLedQueue(String vhost, String name, long id, long epoch) implements InVirtualHost, OfReplicas {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.deleteLedQueue(this);
        }
    }

    /**
     * A batch of replica changes, requested by queue leaders or by a node's {@code Controller}, which repairs the
     * placement of replicas. A stale or impossible request is skipped, and does not affect the others.
     */
    record ChangeReplicas(List<ReplicaRequest> requests) implements OfReplicas {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.changeReplicas(this);
        }
    }

    /** Gives a quorum queue a replica on a node; succeeds if it has one there. */
    record AddReplica(String vhost, String name, NodeId node) implements InVirtualHost, OfReplicas {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.addReplica(this);
        }
    }

    /**
     * Removes a quorum queue's replica. The leader's replica is removed only after a leader transfer. The command is
     * refused if too few replicas would stay in sync.
     */
    record RemoveReplica(String vhost, String name, NodeId node) implements InVirtualHost, OfReplicas {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.removeReplica(this);
        }
    }

    /** Asks a quorum queue's leader to hand over to a replica that is in sync. */
    record TransferLead(String vhost, String name, NodeId node) implements InVirtualHost, OfReplicas {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.transferLead(this);
        }
    }

    /**
     * Forces one replica of an unavailable queue to become its leader and its only in-sync replica. Confirmed messages
     * that this replica lacks are lost. The command is refused if this replica is out of sync while another one is up
     * and in sync.
     */
    record ForceLeader(String vhost, String name, NodeId node) implements InVirtualHost, OfReplicas {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.forceLeader(this);
        }
    }

    /**
     * Reports that a node's store may have lost data. The node's replicas no longer count as in sync, and anything that
     * they have reported about their contents is disregarded.
     */
    record RenewReplicas(NodeId node) implements OfReplicas {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.renewReplicas(this);
        }
    }

    /**
     * Reports how far each replica on a restarting node had caught up with its leader. The node sends it just before it
     * records its start in the catalog. A replica that is not listed has stored no {@link Progress}.
     *
     * @param isRestored whether the node's data directory is marked as a backup
     */
    record ReportRestart(Incarnation node, List<Stored> replicas, boolean isRestored) implements OfReplicas {
        /** One replica in the node's store. */
        public record Stored(long storeId, Progress progress) {}

        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.reportRestart(this);
        }
    }

    /**
     * The catalog leader's view of which nodes are reachable. Queues whose leader is lost fail over.
     *
     * @param version the version of the {@link NodeAvailability} on which the report is based; the report is skipped if
     *     that has changed since
     */
    record ReportReach(long version, List<NodeId> down, List<NodeAvailability.Cut> cuts) implements OfReplicas {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.reportReach(this);
        }
    }

    /**
     * A node begins or ends maintenance mode. While it is drained, it transfers the leadership of its queues and is
     * not chosen as a leader.
     */
    record DrainNode(NodeId node, boolean isDrained) implements OfReplicas {
        @Override
        public <R> R accept(Visitor<R> visitor) {
            return visitor.drainNode(this);
        }
    }

    /** Has a method for each kind of command, so that the compiler finds a missing case. */
    interface Visitor<R> {
        R declareExchange(DeclareExchange command);

        R redeclareExchange(RedeclareExchange command);

        R deleteExchange(DeleteExchange command);

        R declareQueue(DeclareQueue command);

        R changeQueue(ChangeQueue command);

        R deleteQueue(DeleteQueue command);

        R endWaits(EndWaits command);

        R timeOutWaits(TimeOutWaits command);

        R releaseRing(ReleaseRing command);

        R recordLostOrder(RecordLostOrder command);

        R raiseQueueEpoch(RaiseQueueEpoch command);

        R setMemberWeights(SetMemberWeights command);

        R overrideTenants(OverrideTenants command);

        R moveQueue(MoveQueue command);

        R stepMove(StepMove command);

        R deleteLedQueue(DeleteLedQueue command);

        R changeReplicas(ChangeReplicas command);

        R addReplica(AddReplica command);

        R removeReplica(RemoveReplica command);

        R transferLead(TransferLead command);

        R forceLeader(ForceLeader command);

        R renewReplicas(RenewReplicas command);

        R reportRestart(ReportRestart command);

        R reportReach(ReportReach command);

        R drainNode(DrainNode command);

        R bind(Bind command);

        R unbind(Unbind command);

        R releaseConnection(ReleaseConnection command);

        R evictConnection(EvictConnection command);

        R evictQueue(EvictQueue command);

        R stopNode(StopNode command);

        R releaseNode(ReleaseNode command);

        R createVhost(CreateVhost command);

        R deleteVhost(DeleteVhost command);

        R setVhostProtection(SetVhostProtection command);

        R setVhostLimits(SetVhostLimits command);

        R putUser(PutUser command);

        R deleteUser(DeleteUser command);

        R setPermission(SetPermission command);

        R clearPermission(ClearPermission command);

        R setTopicPermission(SetTopicPermission command);

        R clearTopicPermissions(ClearTopicPermissions command);

        R setUserLimits(SetUserLimits command);

        R setGlobalParameter(SetGlobalParameter command);

        R clearGlobalParameter(ClearGlobalParameter command);

        R retireQueues(RetireQueues command);

        R advanceRetirement(AdvanceRetirement command);

        R cancelRetirement(CancelRetirement command);

        R setShovel(SetShovel command);

        R deleteShovel(DeleteShovel command);

        R finishShovel(FinishShovel command);

        R recordShovelOffset(RecordShovelOffset command);

        R setPolicy(SetPolicy command);

        R deletePolicy(DeletePolicy command);

        R setWeights(SetWeights command);

        R pinWeights(PinWeights command);

        R unpinWeight(UnpinWeight command);

        R recordWeight(RecordWeight command);

        R restoreRing(RestoreRing command);

        R admitMember(AdmitMember command);

        R tagNode(TagNode command);

        R forgetMember(ForgetMember command);
    }

    <R> R accept(Visitor<R> visitor);
}
