package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Author;
import io.jumpmq.broker.catalog.AuthoredWeightRules;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DeletionProtection;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.GroupSize;
import io.jumpmq.broker.catalog.MemberWeight;
import io.jumpmq.broker.catalog.NewRings;
import io.jumpmq.broker.catalog.OperatorWeightRules;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueChanges;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Removal;
import io.jumpmq.broker.catalog.RetirementEffects;
import io.jumpmq.broker.catalog.RetirementRules;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.catalog.TextValues;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.catalog.upgrade.OldEntries;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Turns each command into changes. It reads only the catalog, never a clock or a random number, and iterates in an
 * order that is the same everywhere. So all nodes that have applied the same changes decide alike. It changes no state.
 */
public final class Decisions implements Command.Visitor<List<Change>> {
    private final Catalog catalog;
    private final HoldingQueues holding;
    private final Topology topology;
    private final QueueLocator locator;
    private final QueueMoves moves;
    private final NodeLifecycle lifecycle;
    private final ReplicaOperations operations;

    private Decisions(Catalog catalog) {
        this.catalog = catalog;
        this.holding = new HoldingQueues(catalog);
        this.topology = new Topology(catalog.types(), holding);
        this.locator = new QueueLocator(catalog);
        this.moves = new QueueMoves(catalog);
        this.lifecycle = new NodeLifecycle(catalog);
        this.operations = new ReplicaOperations(catalog);
    }

    /**
     * Returns the changes for a command; none if the catalog is already in the wanted state. Anything that {@link
     * Catalog#apply} or the log could refuse is refused here.
     *
     * @throws AmqpException if the command is refused
     */
    public static List<Change> decide(Catalog catalog, Command command, Author author) {
        return decide(catalog, command, author, ring -> false);
    }

    /** The same for a command of a batch. It begins no waits on the batch's {@link NewRings}. */
    public static List<Change> decide(
            Catalog catalog, Command command, Author author, Predicate<ExchangeRecord> isNew) {
        new ShovelDecisions(catalog).requireKeepsBuffers(command);
        List<Change> decided = withoutAuthors(catalog, command, isNew);
        List<Change> authors = AuthoredWeightRules.decide(catalog, command, author, decided);
        authors.forEach(ChangeCodec::require);
        return concat(decided, authors);
    }

    /** The same for a command whose author is unknown or does not matter. */
    public static List<Change> decide(Catalog catalog, Command command) {
        return decide(catalog, command, Author.OPERATOR);
    }

    /**
     * Returns the changes that turn a standalone node's catalog into that of a new cluster. The first member is admitted like any
     * other, which raises the catalog to the current version.
     */
    public static List<Change> found(Catalog catalog, UUID cluster, Member first) {
        Change founded = new Change.ClusterFounded(cluster, first.id());
        Catalog copy = new Catalog(catalog.exchangeTypes(), CatalogObserver.NONE);
        copy.applyAll(catalog.snapshot());
        copy.apply(founded);
        return concat(List.of(founded), decide(copy, new Command.AdmitMember(first, ClusterRecord.CATALOG_VERSION)));
    }

    /** As {@link #decide}, but the command may unbind the buffer of a shovel, and records no author. */
    static List<Change> decideForShovel(Catalog catalog, Command command) {
        return withoutAuthors(catalog, command, ring -> false);
    }

    private static List<Change> withoutAuthors(Catalog catalog, Command command, Predicate<ExchangeRecord> isNew) {
        if (command instanceof Command.OfReplicas) {
            catalog.cluster().requireReplication();
        }
        Decisions present = new Decisions(catalog);
        List<Change> own = OldEntries.decide(catalog, command, one -> one.accept(present));
        List<Change> decided = RetirementEffects.complete(catalog, own);
        List<Change> changes = RingWaitDecisions.complete(catalog, decided, isNew);
        changes.forEach(ChangeCodec::require);
        return changes;
    }

    private VirtualHost vhost(Command.InVirtualHost command) {
        return catalog.requireVhost(command.vhost());
    }

    // Exchanges, queues and bindings.

    @Override
    public List<Change> declareExchange(Command.DeclareExchange command) {
        requireAlive(command.connection());
        return topology.declareExchange(vhost(command), command);
    }

    @Override
    public List<Change> redeclareExchange(Command.RedeclareExchange command) {
        requireAlive(command.declaration().connection());
        return topology.redeclareExchange(vhost(command), command.declaration());
    }

    @Override
    public List<Change> deleteExchange(Command.DeleteExchange command) {
        return topology.deleteExchange(vhost(command), command);
    }

    @Override
    public List<Change> declareQueue(Command.DeclareQueue given) {
        Command.DeclareQueue command = TextValues.typed(given, catalog);
        requireAlive(command.connection());
        VirtualHost vhost = vhost(command);
        List<Change> declared = new ArrayList<>();
        long id = catalog.newQueueId(vhost.name(), command.name());
        for (Change.QueueDeclared queue : topology.declareQueue(vhost, command, id, catalog.cluster())) {
            FieldTable texts = TextValues.converted(given.arguments(), queue.arguments());
            declared.addAll(locator.place(
                    queue.with(queue.arguments(), queue.elastic(), queue.tenants(), texts), vhost.policies(), command));
        }
        return List.copyOf(declared);
    }

    @Override
    public List<Change> changeQueue(Command.ChangeQueue command) {
        return QueueChanges.decide(vhost(command).requireQueue(command.name()), command, catalog.cluster());
    }

    @Override
    public List<Change> deleteQueue(Command.DeleteQueue command) {
        return topology.deleteQueue(vhost(command), command);
    }

    @Override
    public List<Change> setMemberWeights(Command.SetMemberWeights command) {
        QueueRecord queue = vhost(command).requireQueue(command.name());
        Map<String, Integer> weights = MemberWeight.applied(queue, command.weights());
        return weights.equals(queue.memberWeights())
                ? List.of()
                : List.of(queue.overridesSet(weights, queue.tenantOverrides()));
    }

    @Override
    public List<Change> overrideTenants(Command.OverrideTenants command) {
        QueueRecord queue = vhost(command).requireQueue(command.name());
        List<TenantOverride> tenants = TenantOverride.applied(queue, command);
        return tenants.equals(queue.tenantOverrides())
                ? List.of()
                : List.of(queue.overridesSet(queue.memberWeights(), tenants));
    }

    @Override
    public List<Change> endWaits(Command.EndWaits command) {
        return RingWaitEndings.finish(vhost(command), command);
    }

    @Override
    public List<Change> timeOutWaits(Command.TimeOutWaits command) {
        return RingWaitEndings.timeOut(vhost(command), command);
    }

    @Override
    public List<Change> recordLostOrder(Command.RecordLostOrder command) {
        return RingWaitEndings.recordLoss(vhost(command), command);
    }

    @Override
    public List<Change> releaseRing(Command.ReleaseRing command) {
        return RingWaitEndings.release(vhost(command), command.exchange());
    }

    @Override
    public List<Change> raiseQueueEpoch(Command.RaiseQueueEpoch command) {
        return RingWaitDecisions.raise(vhost(command), command);
    }

    @Override
    public List<Change> moveQueue(Command.MoveQueue command) {
        QueueRecord queue = vhost(command).requireQueue(command.name());
        return catalog.cluster().replicates() ? operations.move(queue, command.to()) : moves.begin(queue, command.to());
    }

    @Override
    public List<Change> stepMove(Command.StepMove command) {
        requireAlive(command.by().operator());
        QueueRecord queue = vhost(command).queue(command.name());
        return queue == null ? List.of() : moves.step(queue, command);
    }

    @Override
    public List<Change> bind(Command.Bind command) {
        VirtualHost vhost = vhost(command);
        List<Change> decided = RetirementRules.bind(vhost, command, topology.bind(vhost, command));
        return concat(decided, OperatorWeightRules.bind(vhost, command));
    }

    @Override
    public List<Change> unbind(Command.Unbind command) {
        VirtualHost vhost = vhost(command);
        return RetirementRules.unbind(
                vhost, command, topology.unbind(vhost, OperatorWeightRules.unbind(vhost, command)));
    }

    @Override
    public List<Change> setWeights(Command.SetWeights command) {
        List<Change> decided = Rings.setWeights(vhost(command), command);
        return concat(decided, OperatorWeightRules.set(vhost(command), command, decided));
    }

    @Override
    public List<Change> pinWeights(Command.PinWeights command) {
        return OperatorWeightRules.pin(vhost(command), command);
    }

    @Override
    public List<Change> unpinWeight(Command.UnpinWeight command) {
        return OperatorWeightRules.unpin(vhost(command), command);
    }

    /** {@link AuthoredWeightRules} adds its only change. */
    @Override
    public List<Change> recordWeight(Command.RecordWeight command) {
        return List.of();
    }

    @Override
    public List<Change> restoreRing(Command.RestoreRing command) {
        List<Change> decided = Rings.restore(vhost(command), command);
        return concat(decided, OperatorWeightRules.restore(vhost(command), command, decided));
    }

    private static List<Change> concat(List<Change> first, List<Change> second) {
        return second.isEmpty()
                ? first
                : Stream.concat(first.stream(), second.stream()).toList();
    }

    @Override
    public List<Change> retireQueues(Command.RetireQueues command) {
        return RetirementRules.begin(vhost(command), command);
    }

    @Override
    public List<Change> advanceRetirement(Command.AdvanceRetirement command) {
        return RetirementRules.advance(vhost(command), command);
    }

    @Override
    public List<Change> cancelRetirement(Command.CancelRetirement command) {
        return RetirementRules.cancel(vhost(command), command);
    }

    @Override
    public List<Change> setPolicy(Command.SetPolicy command) {
        Policy policy = command.policy();
        GroupSize.requireValid(policy, catalog.cluster());
        Policy existing = vhost(command).policy(policy.name(), policy.operator());
        return policy.equals(existing) ? List.of() : List.of(new Change.PolicySet(command.vhost(), policy));
    }

    @Override
    public List<Change> deletePolicy(Command.DeletePolicy command) {
        if (vhost(command).policy(command.name(), command.operator()) == null) {
            throw new AmqpException(
                    ReplyCode.NOT_FOUND, "no policy '" + command.name() + "' in vhost '" + command.vhost() + "'");
        }
        return List.of(new Change.PolicyDeleted(command.vhost(), command.name(), command.operator()));
    }

    // Shovels.

    @Override
    public List<Change> setShovel(Command.SetShovel command) {
        return new ShovelDecisions(catalog).set(command.shovel());
    }

    @Override
    public List<Change> deleteShovel(Command.DeleteShovel command) {
        return new ShovelDecisions(catalog).delete(vhost(command), command.name());
    }

    @Override
    public List<Change> finishShovel(Command.FinishShovel command) {
        return new ShovelDecisions(catalog).finish(command.shovel());
    }

    @Override
    public List<Change> recordShovelOffset(Command.RecordShovelOffset command) {
        return new ShovelDecisions(catalog).recordOffset(command.shovel(), command.offset());
    }

    // Replicas.

    @Override
    public List<Change> deleteLedQueue(Command.DeleteLedQueue command) {
        QueueRecord queue = vhost(command).queue(command.name());
        if (queue == null || queue.id() != command.id()) {
            return List.of();
        }
        ReplicaSet set = queue.replicas();
        if (set == null || set.epoch() != command.epoch()) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "the leader of " + queue + " changed during its deletion: try again");
        }
        return new Removal().queue(queue).changes();
    }

    @Override
    public List<Change> changeReplicas(Command.ChangeReplicas command) {
        return new ReplicaPlan(catalog).grant(command.requests()).changes();
    }

    @Override
    public List<Change> addReplica(Command.AddReplica command) {
        return operations.add(vhost(command).requireQueue(command.name()), command.node());
    }

    @Override
    public List<Change> removeReplica(Command.RemoveReplica command) {
        return operations.remove(vhost(command).requireQueue(command.name()), command.node());
    }

    @Override
    public List<Change> transferLead(Command.TransferLead command) {
        return operations.transfer(vhost(command).requireQueue(command.name()), command.node());
    }

    @Override
    public List<Change> forceLeader(Command.ForceLeader command) {
        return operations.force(vhost(command).requireQueue(command.name()), command.node());
    }

    @Override
    public List<Change> renewReplicas(Command.RenewReplicas command) {
        return new ReplicaPlan(catalog)
                .editAll(draft -> draft.mayHaveLostData(command.node()))
                .changes();
    }

    @Override
    public List<Change> reportRestart(Command.ReportRestart command) {
        return lifecycle.reportRestart(command);
    }

    @Override
    public List<Change> reportReach(Command.ReportReach command) {
        NodeAvailability now = catalog.cluster().availability();
        return now.version() != command.version()
                ? List.of()
                : new ReplicaPlan(catalog, now.withReach(command.down(), command.cuts()))
                        .editAll(ReplicaDraft::failOver)
                        .changes();
    }

    @Override
    public List<Change> drainNode(Command.DrainNode command) {
        NodeAvailability now = catalog.cluster().availability();
        return now.isDrained(command.node()) == command.isDrained()
                ? List.of()
                : new ReplicaPlan(catalog, now.withDrained(command.node(), command.isDrained()))
                        .editAll(draft -> {})
                        .changes();
    }

    // Nodes and connections.

    /**
     * Refuses a late request from a node's earlier incarnation. That incarnation's objects have already been deleted,
     * so anything that the request created would never be cleaned up.
     */
    private void requireAlive(ConnectionId connection) {
        catalog.cluster().requireMember(connection.node().node());
        Incarnation alive = catalog.incarnation(connection.node().node());
        if (alive != null && connection.node().endedBefore(alive)) {
            throw new AmqpException(
                    ReplyCode.NOT_ALLOWED,
                    "connection " + connection + " is closed: its node has restarted as " + alive);
        }
    }

    @Override
    public List<Change> admitMember(Command.AdmitMember command) {
        return lifecycle.admit(command);
    }

    @Override
    public List<Change> tagNode(Command.TagNode command) {
        return catalog.cluster().tag(command.node(), command.tags());
    }

    @Override
    public List<Change> forgetMember(Command.ForgetMember command) {
        List<Change> changes = lifecycle.forget(command.node());
        return concat(changes, holding.replace(changes, command.node()));
    }

    @Override
    public List<Change> releaseConnection(Command.ReleaseConnection command) {
        return lifecycle.release(command.connection());
    }

    @Override
    public List<Change> evictConnection(Command.EvictConnection command) {
        catalog.cluster().requireFounded();
        return lifecycle.evict(command.connection());
    }

    @Override
    public List<Change> evictQueue(Command.EvictQueue command) {
        QueueRecord queue = vhost(command).queue(command.name());
        return queue == null || queue.id() != command.id() ? List.of() : lifecycle.evict(queue, command.home());
    }

    @Override
    public List<Change> stopNode(Command.StopNode command) {
        return lifecycle.stop(command.node());
    }

    @Override
    public List<Change> releaseNode(Command.ReleaseNode command) {
        return lifecycle.start(command.node());
    }

    // Virtual hosts.

    @Override
    public List<Change> setVhostProtection(Command.SetVhostProtection command) {
        return command.isProtected() == vhost(command).isProtected()
                ? List.of()
                : List.of(new Change.VhostProtectionSet(command.vhost(), command.isProtected()));
    }

    @Override
    public List<Change> setVhostLimits(Command.SetVhostLimits command) {
        return command.limits().equals(vhost(command).limits())
                ? List.of()
                : List.of(new Change.VhostLimitsSet(command.vhost(), command.limits()));
    }

    @Override
    public List<Change> createVhost(Command.CreateVhost create) {
        String name = create.name();
        if (name.isEmpty()) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "a virtual host needs a name");
        }
        Topology.requireShort("virtual host name", name);
        VirtualHost existing = catalog.vhost(name);
        Change.VhostCreated created =
                new Change.VhostCreated(name, create.description(), create.tags(), create.defaultQueueType());
        if (existing != null) {
            return existing.created().equals(created) ? List.of() : List.of(created);
        }
        return List.of(
                created,
                predeclared(name, VirtualHost.DEFAULT_EXCHANGE, "direct", false),
                predeclared(name, "amq.direct", "direct", false),
                predeclared(name, "amq.fanout", "fanout", false),
                predeclared(name, "amq.topic", "topic", false),
                predeclared(name, "amq.headers", "headers", false),
                predeclared(name, "amq.match", "headers", false),
                predeclared(name, "amq.rabbitmq.trace", "topic", true));
    }

    private static Change predeclared(String vhost, String name, String type, boolean internal) {
        return new Change.ExchangeDeclared(
                vhost, name, type, true, false, internal, FieldTable.EMPTY, Incarnation.UNKNOWN);
    }

    @Override
    public List<Change> deleteVhost(Command.DeleteVhost delete) {
        VirtualHost vhost = catalog.requireVhost(delete.name());
        DeletionProtection.requireDeletable(vhost);
        List<Change> changes = new ArrayList<>(new ShovelDecisions(catalog).deleteAll(vhost));
        changes.addAll(Topology.empty(vhost));
        changes.addAll(catalog.access().forgetVhost(delete.name()));
        changes.add(new Change.VhostDeleted(delete.name()));
        return changes;
    }

    // Users and global parameters.

    @Override
    public List<Change> putUser(Command.PutUser command) {
        return catalog.access().put(command);
    }

    @Override
    public List<Change> deleteUser(Command.DeleteUser command) {
        List<Change> changes = new ArrayList<>(new ShovelDecisions(catalog).release(command.name()));
        changes.addAll(catalog.access().delete(command));
        return changes;
    }

    @Override
    public List<Change> setUserLimits(Command.SetUserLimits command) {
        return catalog.access().limit(command);
    }

    @Override
    public List<Change> setPermission(Command.SetPermission command) {
        vhost(command);
        return catalog.access().permit(command);
    }

    @Override
    public List<Change> clearPermission(Command.ClearPermission command) {
        vhost(command);
        return catalog.access().forbid(command);
    }

    @Override
    public List<Change> setTopicPermission(Command.SetTopicPermission command) {
        vhost(command);
        return catalog.access().permitTopic(command);
    }

    @Override
    public List<Change> clearTopicPermissions(Command.ClearTopicPermissions command) {
        vhost(command);
        return catalog.access().clearTopics(command);
    }

    @Override
    public List<Change> setGlobalParameter(Command.SetGlobalParameter command) {
        return command.value().equals(catalog.globalParameters().get(command.name()))
                ? List.of()
                : List.of(new Change.GlobalParameterSet(command.name(), command.value()));
    }

    @Override
    public List<Change> clearGlobalParameter(Command.ClearGlobalParameter command) {
        return catalog.globalParameters().containsKey(command.name())
                ? List.of(new Change.GlobalParameterCleared(command.name()))
                : List.of();
    }
}
