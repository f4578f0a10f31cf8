package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.plugin.Destination;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A queue's entry in the catalog. */
public final class QueueRecord implements Destination {
    /**
     * Shares identical argument tables between queues. It compares their encodings, because {@code equals} ignores the
     * order of fields and the width of numbers.
     */
    private static final Interner<FieldTable> ARGUMENTS = new Interner<>(table -> ByteBuffer.wrap(table.encoded()));

    private static final Interner<QueueSettings> SETTINGS = new Interner<>(settings -> settings);

    private final Change.QueueDeclared declared;
    private final @Nullable String delayedExchange;
    private volatile Change.@Nullable QueueChanged changed;

    /** The declaration, with the latest change applied. */
    private volatile Change.QueueDeclared current;

    private volatile EffectivePolicy policy;
    private volatile Map<String, Integer> memberWeights = Map.of();
    private volatile List<TenantOverride> tenantOverrides = List.of();
    private volatile QueueSettings settings;

    /** The queue's latest placement; null if it is still where it was declared. */
    private volatile Change.@Nullable Placement placed;

    /** The bindings that have this queue as their destination. Other threads than the catalog's loop must lock the set to iterate it. */
    final Set<SourcedBinding> incoming = Collections.synchronizedSet(new LinkedHashSet<>(0));

    private volatile @Nullable QueuePort port;
    private volatile boolean isDeleted;
    private volatile boolean isGivenSingleActive;
    private volatile long epoch;

    /** The steps that all policies take to match its name; see {@link PolicyCost}. Only the catalog's loop uses it. */
    long policySteps;

    QueueRecord(Change.QueueDeclared declared, EffectivePolicy policy) {
        this.declared = declared.with(
                ARGUMENTS.intern(declared.arguments()), declared.elastic(), declared.tenants(), declared.texts());
        this.current = this.declared;
        this.delayedExchange = HoldingNames.exchangeOf(declared.name(), declared.arguments());
        this.policy = policy;
        this.settings = SETTINGS.intern(QueueArguments.settings(declared, policy, memberWeights));
    }

    /** Sets the effective policy, and returns whether the settings changed. */
    boolean adopt(EffectivePolicy newPolicy) {
        policy = newPolicy;
        return updateSettings();
    }

    /** Replaces the operators' overrides, and returns whether the settings changed. */
    boolean override(Change.OverridesSet set) {
        Map<String, Integer> byMember = new TreeMap<>();
        set.weights().forEach(one -> byMember.put(one.member(), one.weight()));
        memberWeights = Collections.unmodifiableMap(byMember);
        tenantOverrides = set.tenants();
        return updateSettings();
    }

    /** Replaces the arguments, and returns whether the settings changed. */
    boolean change(Change.QueueChanged change) {
        changed = change;
        current =
                declared.with(ARGUMENTS.intern(change.arguments()), change.elastic(), change.tenants(), change.texts());
        return updateSettings();
    }

    /** A queue outside the catalog with the settings that this one would have after a change. Any thread may call it. */
    public QueueRecord preview(Change.QueueChanged change) {
        QueueRecord copy = new QueueRecord(declared, policy);
        copy.change(change);
        return copy;
    }

    private boolean updateSettings() {
        Change.QueueChanged change = changed;
        QueueSettings before = settings;
        settings = SETTINGS.intern(QueueArguments.settings(
                current, policy, memberWeights, tenantOverrides, change == null ? 0 : change.keyChanges()));
        return !settings.equals(before);
    }

    /**
     * Whether it has a single active consumer, by its argument or because an exchange {@linkplain ExchangeRecord#spreadsConsumers
     * spreads its consumers}. Each node derives the latter at its own pace, so no decision of the catalog may read this.
     */
    public boolean hasSingleActiveConsumer() {
        return settings.singleActiveConsumer() || (isGivenSingleActive && !isElastic());
    }

    /** See {@link #hasSingleActiveConsumer}. */
    public void giveSingleActiveConsumer(boolean on) {
        isGivenSingleActive = on;
    }

    /** Whether it spreads keys over its consumers. */
    public boolean isElastic() {
        return settings.elastic() != null;
    }

    public boolean hasTenants() {
        return current.tenants();
    }

    /** Whether it holds the pending messages of a delayed exchange. Clients can neither use nor list such a queue. */
    public boolean isHolding() {
        return delayedExchange != null;
    }

    /** The delayed exchange whose messages this queue holds; null for an ordinary queue. */
    public @Nullable String delayedExchange() {
        return delayedExchange;
    }

    /** The weights that operators have set for its named members, in the order of their ids. */
    public Map<String, Integer> memberWeights() {
        return memberWeights;
    }

    /** What operators have set for its tenants, sorted by tenant and rule. A pause among them may have ended. */
    public List<TenantOverride> tenantOverrides() {
        return tenantOverrides;
    }

    /** The change that gives this queue these overrides. */
    public Change overridesSet(Map<String, Integer> weights, List<TenantOverride> tenants) {
        List<MemberWeight> members = weights.entrySet().stream()
                .map(entry -> new MemberWeight(entry.getKey(), entry.getValue()))
                .toList();
        return new Change.OverridesSet(vhost(), name(), id(), members, tenants);
    }

    public EffectivePolicy policy() {
        return policy;
    }

    /**
     * The queue epoch: the {@linkplain RingWait#epoch sequence number} of the last change of an ordered ring that moved
     * keys to or from this queue; 0 if there was none. The queue's {@link Retirement} also raises it, so that the queue
     * refuses the publishes that are still routed through it.
     */
    public long epoch() {
        return epoch;
    }

    void setEpoch(long newEpoch) {
        epoch = newEpoch;
    }

    void delete() {
        isDeleted = true;
    }

    /** Whether this node has applied the queue's deletion. Any thread may call it. */
    public boolean isDeleted() {
        return isDeleted;
    }

    void place(Change.Placement where) {
        placed = where;
    }

    Change.@Nullable Placement placed() {
        return placed;
    }

    /**
     * The node that holds the queue's messages, and the id under which it stores them. For a replicated queue, this is
     * the leader's node.
     */
    public QueueSite site() {
        Change.Placement where = placed;
        if (where instanceof Change.ReplicasChanged changed) {
            return changed.replicas().site();
        }
        return where instanceof Change.QueuePlaced moved ? moved.home() : new QueueSite(declared.home(), declared.id());
    }

    /**
     * The queue's replica set, or null. From catalog version {@link ClusterRecord#REPLICATION} on, a quorum queue
     * always has one, and a classic queue gets one when it is first moved to another node.
     */
    public @Nullable ReplicaSet replicas() {
        return placed instanceof Change.ReplicasChanged changed ? changed.replicas() : null;
    }

    /** How many replicas it should have, which may be more than the cluster has nodes. */
    public int targetReplicas() {
        ReplicaSet set = replicas();
        if (!settings.quorum()) {
            return 1;
        }
        return GroupSize.target(arguments(), policy)
                .orElseGet(() -> set == null ? GroupSize.initial(arguments(), ReplicaSet.DEFAULT_SIZE) : set.size());
    }

    /** The move in progress; null if there is none. */
    public @Nullable QueueMove move() {
        return placed instanceof Change.QueuePlaced moved ? moved.move() : null;
    }

    void attach(@Nullable QueuePort newPort) {
        port = newPort;
    }

    /** The interface through which this node sends requests to the queue, wherever the queue runs. */
    public QueuePort port() {
        QueuePort attached = port;
        if (attached == null) {
            throw new IllegalStateException(this + " is not running yet");
        }
        return attached;
    }

    Change.QueueDeclared declared() {
        return declared;
    }

    Change.QueueDeclared current() {
        return current;
    }

    /** The latest change of its arguments; null if there was none. */
    public Change.@Nullable QueueChanged changed() {
        return changed;
    }

    public String vhost() {
        return declared.vhost();
    }

    @Override
    public String name() {
        return declared.name();
    }

    @Override
    public boolean isQueue() {
        return true;
    }

    /** The queue's id, which does not change when the queue moves. */
    public long id() {
        return declared.id();
    }

    public boolean durable() {
        return declared.durable();
    }

    /** Whether the queue survives a restart. An exclusive queue does not, because its connection does not. */
    public boolean isRecoverable() {
        return declared.isRecoverable();
    }

    /** Whether the queue is gone once its node runs as this incarnation. */
    public boolean endsBefore(Incarnation next) {
        return !isRecoverable() && leaderNode().endedBefore(next);
    }

    public boolean autoDelete() {
        return declared.autoDelete();
    }

    /** Whether the queue is non-durable, is not exclusive, and is deleted when unused, by auto-delete or by expiry. */
    public boolean isTemporary() {
        return !durable()
                && !isExclusive()
                && (autoDelete() || settings.expiresMillis().isPresent());
    }

    /** The leader's node, in the incarnation in which the queue was placed there. */
    public Incarnation leaderNode() {
        return site().node();
    }

    /** Whether the queue has had no other leader than the one that its declaration started in this run of this node. */
    public boolean hasFirstLeaderOn(Incarnation node) {
        ReplicaSet set = replicas();
        return declared.home().equals(node) && site().id() == id() && (set == null || set.epoch() == 1);
    }

    /** Whether only one connection may use it. */
    public boolean isExclusive() {
        return declared.owner() != null;
    }

    /** The connection that the queue is exclusive to, or null. */
    public @Nullable ConnectionId owner() {
        return declared.owner();
    }

    /** Its current arguments, in which numbers and booleans that were given as text may be {@linkplain TextValues converted}. */
    public FieldTable arguments() {
        return current.arguments();
    }

    /** Its current arguments exactly as they were given, for listings and exports. */
    public FieldTable declaredArguments() {
        Change.QueueDeclared now = current;
        FieldTable given = now.arguments();
        for (Map.Entry<String, @Nullable Object> text : now.texts().toMap().entrySet()) {
            given = given.with(text.getKey(), text.getValue());
        }
        return given;
    }

    /** The arguments that it had before changes, the oldest first. Declarations may still give them. */
    public List<FieldTable> earlierArguments() {
        Change.QueueChanged change = changed;
        return change == null ? List.of() : change.earlier();
    }

    /** The value that an argument, a policy or the default gives a setting. */
    public EffectiveSetting setting(QueueSetting setting) {
        return setting.resolve(arguments(), policy);
    }

    /** The settings from arguments and policies. */
    public QueueSettings settings() {
        return settings;
    }

    /**
     * Checks that a connection may use this queue.
     *
     * @throws AmqpException RESOURCE_LOCKED if it is exclusive to another connection; ACCESS_REFUSED for a holding
     *     queue
     */
    public QueueRecord requireAccess(ConnectionId connection) {
        requireOrdinary();
        ConnectionId owner = owner();
        if (owner != null && !owner.equals(connection)) {
            throw locked();
        }
        return this;
    }

    QueueRecord requireOrdinary() {
        if (isHolding()) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED,
                    this + " holds the pending messages of exchange '" + delayedExchange
                            + "', and cannot be used directly");
        }
        return this;
    }

    public AmqpException locked() {
        return new AmqpException(
                ReplyCode.RESOURCE_LOCKED,
                "cannot obtain exclusive access to locked " + this
                        + ". It could be originally declared on another connection or the exclusive property value does"
                        + " not match that of the original declaration.");
    }

    /**
     * Returns a hash that is the same in every JVM run, although equality is by identity. A fanout exchange delivers to
     * its queues in hash order, and that order should be reproducible.
     */
    @Override
    public int hashCode() {
        return Long.hashCode(id());
    }

    @Override
    public String toString() {
        return "queue '" + name() + "' in vhost '" + vhost() + "'";
    }
}
