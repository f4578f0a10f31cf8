package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.security.User;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The catalog's state. Only {@link #apply} changes it, so that replaying the same changes, after a restart or on
 * another node, gives the same state. The catalog's loop writes it; any thread may read it.
 */
public final class Catalog {
    private final ExchangeTypes types;
    private final CatalogObserver observer;
    private final Access access = new Access();
    private final ClusterRecord cluster = new ClusterRecord();
    private final Map<String, VirtualHost> vhosts = new ConcurrentHashMap<>();
    private final AtomicLong routingVersion = new AtomicLong();
    private final Map<String, String> globalParameters = new ConcurrentHashMap<>();
    private final Map<NodeId, Incarnation> nodes = new ConcurrentSkipListMap<>(Comparator.comparing(NodeId::value));
    private final Map<ConnectionId, Set<QueueRecord>> exclusiveQueues = new HashMap<>();
    private final ReplicaIndex replicas = new ReplicaIndex();
    private final QueueIds queueIds = new QueueIds();
    private final List<Runnable> afterChanges = new ArrayList<>();
    private long nextQueueId = 1;
    private volatile boolean isChanging;

    /** A catalog without virtual hosts. */
    public Catalog(Iterable<ExchangeType> types, CatalogObserver observer) {
        this.types = new ExchangeTypes(types);
        this.observer = observer;
    }

    /** A virtual host, or null. */
    public @Nullable VirtualHost vhost(String name) {
        return vhosts.get(name);
    }

    public Collection<VirtualHost> vhosts() {
        return vhosts.values();
    }

    /** The types that an exchange can be declared with, by name. */
    public Collection<ExchangeType> exchangeTypes() {
        return types.all();
    }

    /** A user as it is now, or null. */
    public @Nullable User user(String name) {
        return access.user(name);
    }

    public Collection<User> users() {
        return access.users();
    }

    public ClusterRecord cluster() {
        return cluster;
    }

    /** The global parameters by name, as JSON. */
    public Map<String, String> globalParameters() {
        return Collections.unmodifiableMap(globalParameters);
    }

    /** Increases with every change that may alter a route or a permission to publish. */
    public long routingVersion() {
        return routingVersion.get();
    }

    public VirtualHost requireVhost(String name) {
        VirtualHost vhost = vhosts.get(name);
        if (vhost == null) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "no vhost '" + name + "'");
        }
        return vhost;
    }

    public ExchangeTypes types() {
        return types;
    }

    public Access access() {
        return access;
    }

    /** Returns the virtual hosts sorted by name, so that the order is the same on every node. */
    public List<VirtualHost> inOrder() {
        return vhosts.values().stream()
                .sorted(Comparator.comparing(VirtualHost::name))
                .toList();
    }

    /** All shovels, in the order of their virtual hosts and names. */
    public List<Shovel> shovels() {
        return inOrder().stream().flatMap(vhost -> vhost.shovels().stream()).toList();
    }

    /** A node's latest incarnation; null for an unknown node. */
    public @Nullable Incarnation incarnation(NodeId node) {
        return nodes.get(node);
    }

    /**
     * Returns where a queue is stored. Unlike {@link QueueRecord#site}, the result names the node's current
     * incarnation, even if the node has restarted since it got the queue.
     */
    public QueueSite currentSite(QueueRecord queue) {
        QueueSite site = queue.site();
        return new QueueSite(nodes.getOrDefault(site.node().node(), site.node()), site.id());
    }

    /** How many queues a node leads. */
    public int queuesAt(NodeId node) {
        return replicas.leadersOn(node);
    }

    /** The index of queues by node and replica state. Use it on the catalog's loop. */
    public ReplicaIndex replicas() {
        return replicas;
    }

    /**
     * The highest catalog version that the cluster may switch to now. Replication must wait for a queue move that an
     * older release began, because that queue has messages on two nodes, which no replica set can describe.
     */
    public int versionCeiling() {
        return replicas.hasOldMoves() ? CatalogFeature.REPLICATION.version() - 1 : Integer.MAX_VALUE;
    }

    /**
     * Whether all members support a higher catalog version, and nothing holds it back. The next {@link
     * Command.AdmitMember} raises it. Call it on the catalog's loop.
     */
    public boolean isRaiseDue() {
        return cluster.version() < versionCeiling() && cluster.allKnow(cluster.version() + 1);
    }

    /** The members that have started at least once, by id. On the catalog's loop. */
    public List<NodeId> startedMembers() {
        return nodes.keySet().stream()
                .filter(node -> cluster.member(node) != null)
                .toList();
    }

    /** The queues that only this connection may use, in the order of their ids. */
    public List<QueueRecord> exclusiveTo(ConnectionId connection) {
        List<QueueRecord> queues = new ArrayList<>(exclusiveQueues.getOrDefault(connection, Set.of()));
        queues.sort(Comparator.comparingLong(QueueRecord::id));
        return queues;
    }

    /** The connections of a node that own exclusive queues, in no order. On the catalog's loop. */
    public List<ConnectionId> ownersOn(NodeId node) {
        return exclusiveQueues.keySet().stream()
                .filter(owner -> owner.node().node().equals(node))
                .toList();
    }

    // The methods below are called only while a change is applied.

    void created(Change.VhostCreated created) {
        vhosts.computeIfAbsent(created.name(), VirtualHost::new).describe(created);
    }

    void removeVhost(String name) {
        vhosts.remove(name);
    }

    void put(Change.GlobalParameterSet set) {
        globalParameters.put(set.name(), set.value());
    }

    void remove(Change.GlobalParameterCleared cleared) {
        globalParameters.remove(cleared.name());
    }

    void started(Incarnation node) {
        nodes.put(node.node(), node);
        cluster.ended(node);
    }

    void remove(NodeId node) {
        nodes.remove(node);
        replicas.forget(node);
        cluster.remove(node);
    }

    void declared(QueueRecord queue) {
        reserveQueueIds(queue.id());
        queueIds.add(queue);
        replicas.add(queue);
        ConnectionId owner = queue.owner();
        if (owner != null) {
            exclusiveQueues.computeIfAbsent(owner, unused -> new HashSet<>()).add(queue);
        }
    }

    void placed(QueueRecord queue, Change.Placement where) {
        replicas.remove(queue);
        queue.place(where);
        replicas.add(queue);
    }

    /** Sets a queue's effective policy, and returns whether its settings changed. */
    boolean adopt(QueueRecord queue, EffectivePolicy policy) {
        replicas.remove(queue);
        boolean isChanged = queue.adopt(policy);
        replicas.add(queue);
        return isChanged;
    }

    /** Gives a queue other arguments, and returns whether its settings changed. */
    boolean change(QueueRecord queue, Change.QueueChanged change) {
        replicas.remove(queue);
        boolean isChanged = queue.change(change);
        replicas.add(queue);
        return isChanged;
    }

    void deleted(QueueRecord queue) {
        queueIds.remove(queue);
        replicas.remove(queue);
        ConnectionId owner = queue.owner();
        if (owner != null) {
            exclusiveQueues.computeIfPresent(owner, (unused, queues) -> {
                queues.remove(queue);
                return queues.isEmpty() ? null : queues;
            });
        }
    }

    /** Returns all bindings of a virtual host as the changes that create them. Call it on the catalog's loop. */
    public List<Change.BindingAdded> bindings(VirtualHost vhost) {
        List<Change.BindingAdded> all = new ArrayList<>();
        vhost.exchangesInOrder().forEach(exchange -> all.addAll(bindingsFrom(exchange)));
        return all;
    }

    /** The bindings of one exchange. Call it on the catalog's loop. */
    public static List<Change.BindingAdded> bindingsFrom(ExchangeRecord source) {
        return source.bindings.stream().map(binding -> added(source, binding)).toList();
    }

    /** The bindings that lead to a queue or an exchange. Call it on the catalog's loop. */
    public static List<Change.BindingAdded> bindingsTo(VirtualHost vhost, DestinationKind kind, String name) {
        Stream<SourcedBinding> incoming = kind == DestinationKind.QUEUE
                ? Stream.ofNullable(vhost.queue(name)).flatMap(queue -> queue.incoming.stream())
                : Stream.ofNullable(vhost.exchange(name)).flatMap(exchange -> exchange.incoming.stream());
        return incoming.map(one -> added(one.source(), one.binding())).toList();
    }

    private static Change.BindingAdded added(ExchangeRecord exchange, BindingRecord binding) {
        return new Change.BindingAdded(
                exchange.vhost(),
                exchange.name(),
                DestinationKind.of(binding.destination()),
                binding.destination().name(),
                binding.key(),
                binding.table());
    }

    /** Returns changes that recreate the current state when they are applied in order to an empty catalog. */
    public List<Change> snapshot() {
        List<Change> all = new ArrayList<>(access.snapshot());
        all.add(new Change.QueueIdsReserved(highestQueueId()));
        nodes.values().forEach(incarnation -> all.add(new Change.NodeStarted(incarnation)));
        new TreeMap<>(globalParameters).forEach((name, value) -> all.add(new Change.GlobalParameterSet(name, value)));
        all.addAll(cluster.snapshot());
        for (VirtualHost vhost : inOrder()) {
            all.add(vhost.created());
            all.add(new Change.VhostLimitsSet(vhost.name(), vhost.limits()));
            if (vhost.isProtected()) {
                all.add(new Change.VhostProtectionSet(vhost.name(), true));
            }
            vhost.policies().forEach(policy -> all.add(new Change.PolicySet(vhost.name(), policy)));
            vhost.exchangesInOrder().forEach(exchange -> all.add(exchange.declared()));
            for (QueueRecord queue : vhost.queuesInOrder()) {
                all.add(queue.declared());
                Change.QueueChanged changed = queue.changed();
                if (changed != null) {
                    all.add(changed);
                }
                Change.Placement placed = queue.placed();
                if (placed != null) {
                    all.add(placed);
                }
                if (!queue.memberWeights().isEmpty() || !queue.tenantOverrides().isEmpty()) {
                    all.add(queue.overridesSet(queue.memberWeights(), queue.tenantOverrides()));
                }
            }
            for (ExchangeRecord exchange : vhost.exchangesInOrder()) {
                exchange.bindings.forEach(binding -> all.add(added(exchange, binding)));
                byte[] state = exchange.router().snapshot(VirtualHost.written(vhost.names()));
                if (state != null) {
                    all.add(new Change.RingRestored(vhost.name(), exchange.name(), state));
                }
            }
            all.addAll(vhost.ringWaits().snapshot(vhost.name()));
            all.addAll(vhost.retirements().snapshot(vhost.name()));
            all.addAll(vhost.ringWeights().snapshot(vhost.name()));
            vhost.shovels().forEach(shovel -> all.add(new Change.ShovelSet(shovel)));
        }
        return all;
    }

    /** The {@link #snapshot} as it is stored: followed by the newest history entries of each ring, up to a size limit. */
    public List<Change> snapshotWithHistories() {
        List<Change> all = new ArrayList<>(snapshot());
        all.addAll(Rings.histories(inOrder()));
        return all;
    }

    /** Reserves all queue ids up to this one, because files of an older queue may still exist. */
    public void reserveQueueIds(long highest) {
        nextQueueId = Math.max(nextQueueId, highest + 1);
    }

    /** The id for a queue that is declared now. */
    public long newQueueId(String vhost, String name) {
        return cluster.has(CatalogFeature.SPREAD_QUEUE_IDS) ? queueIds.choose(vhost, name, nextQueueId) : nextQueueId;
    }

    /** The highest queue id that was assigned or reserved. */
    public long highestQueueId() {
        return nextQueueId - 1;
    }

    /**
     * Applies a change.
     *
     * @throws InapplicableException if the change does not fit the catalog's state; it may then be partly applied. That
     *     never happens to a change that was computed from this state
     */
    public void apply(Change change) {
        applyAll(List.of(change));
    }

    /**
     * Applies changes in order. If they place a queue on nodes several times, the observer is notified only of the last
     * placement; see {@link FinalPlacements}.
     */
    public void applyAll(List<Change> changes) {
        applyAll(changes, () -> {});
    }

    /** As {@link #applyAll(List)}, with an action that runs before each change, and during long ones. */
    public void applyAll(List<Change> changes, Runnable beforeEach) {
        applyAll(changes, beforeEach, index -> {});
    }

    /** The same, and passes the index of each change to {@code applied}. That element of the list is not read again. */
    public void applyAll(List<Change> changes, Runnable beforeEach, IntConsumer applied) {
        isChanging = true;
        try {
            applyEach(changes, beforeEach, applied);
        } finally {
            isChanging = false;
        }
        afterChanges.forEach(Runnable::run);
        afterChanges.clear();
    }

    /**
     * Runs an action once the current batch of changes is fully applied. A {@link CatalogObserver} uses it so that a
     * queue does not act on a policy that a later change of the same batch replaces.
     */
    public void afterChanges(Runnable action) {
        afterChanges.add(action);
    }

    /** Whether a batch of changes, such as a recovery, is only partly applied. Any thread may call it. */
    public boolean isChanging() {
        return isChanging;
    }

    private void applyEach(List<Change> changes, Runnable beforeEach, IntConsumer applied) {
        ChangeApplier applier = new ChangeApplier(this, types, observer, new FinalPlacements(changes), beforeEach);
        int index = 0;
        for (Change change : changes) {
            beforeEach.run();
            try {
                if (change instanceof Change.PermissionSet set && !access.has(set)) {
                    access.permit(set.user(), permissionsFrom(changes, index, set.user()));
                }
                if (change.accept(applier)) {
                    routingVersion.incrementAndGet();
                }
            } catch (RuntimeException e) {
                throw new InapplicableException(change, index, e);
            }
            observer.applied(change);
            applied.accept(index++);
        }
    }

    /**
     * The permissions that consecutive changes give a user. They are set together, because each change of a user copies all
     * its permissions, and an administrator has one for every virtual host.
     */
    private static List<Change.PermissionSet> permissionsFrom(List<Change> changes, int index, String user) {
        return changes.subList(index, changes.size()).stream()
                .takeWhile(change ->
                        change instanceof Change.PermissionSet set && set.user().equals(user))
                .map(Change.PermissionSet.class::cast)
                .toList();
    }

    /** Whether a change must be stored. Call it just before the change is applied. */
    public boolean isDurable(Change change) {
        if (change instanceof Change.RingNoted) {
            return false; // A ring history entry alone is not worth a flush.
        }
        if (change instanceof Change.ExchangeDeclared declared) {
            return declared.durable();
        } else if (change instanceof Change.ExchangeDeleted deleted) {
            return requireVhost(deleted.vhost()).requireExchange(deleted.name()).durable();
        } else if (change instanceof Change.QueueDeclared declared) {
            return declared.isRecoverable();
        } else if (change instanceof Change.QueueDeleted deleted) {
            return requireVhost(deleted.vhost()).requireQueue(deleted.name()).isRecoverable();
        } else if (change instanceof Change.BindingAdded added) {
            return survivesRestart(added.vhost(), added.kind(), added.destination());
        } else if (change instanceof Change.BindingRemoved removed) {
            return survivesRestart(removed.vhost(), removed.kind(), removed.destination());
        }
        return true;
    }

    /** Every exchange does. A transient one needs no flush of its own, because that of its first such binding covers it. */
    private boolean survivesRestart(String vhost, DestinationKind kind, String destination) {
        return kind == DestinationKind.EXCHANGE
                || requireVhost(vhost).requireQueue(destination).isRecoverable();
    }
}
