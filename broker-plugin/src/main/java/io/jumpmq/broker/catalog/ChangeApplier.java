package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.plugin.Destination;
import io.jumpmq.value.FieldTable;
import java.math.BigInteger;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Applies each kind of change to the catalog, and returns whether routes may have changed. */
final class ChangeApplier implements Change.Visitor<Boolean> {
    private final Catalog catalog;
    private final ExchangeTypes types;
    private final CatalogObserver observer;
    private final FinalPlacements placements;
    private final Runnable progress;

    /** The queues whose ring waits this batch has ended. Each is notified once. */
    private final Set<QueueRecord> released = new HashSet<>();

    /** @param progress runs between the steps of a long change */
    ChangeApplier(
            Catalog catalog,
            ExchangeTypes types,
            CatalogObserver observer,
            FinalPlacements placements,
            Runnable progress) {
        this.progress = progress;
        this.placements = placements;
        this.catalog = catalog;
        this.types = types;
        this.observer = observer;
    }

    @Override
    public Boolean exchangeDeclared(Change.ExchangeDeclared declared) {
        VirtualHost vhost = vhost(declared.vhost(), declared);
        ExchangeRecord exchange =
                new ExchangeRecord(declared, types.router(declared), types.delays(declared.type()), catalog.cluster());
        QueueRecord holding = vhost.queue(HoldingNames.nameFor(declared.name()));
        if (holding != null && holding.isHolding()) {
            exchange.holdIn(holding);
        }
        PolicyMatcher matcher = PolicyMatcher.of(declared);
        exchange.adopt(EffectivePolicy.of(vhost.policies(), matcher));
        exchange.policySteps = matcher.steps();
        vhost.exchanges.put(declared.name(), exchange);
        if (declared.name().equals(VirtualHost.DEFAULT_EXCHANGE)) {
            Change.ExchangeDeclared delivery = new Change.ExchangeDeclared(
                    declared.vhost(),
                    VirtualHost.DELIVERY_EXCHANGE,
                    "direct",
                    true,
                    false,
                    false,
                    FieldTable.EMPTY,
                    Incarnation.UNKNOWN);
            vhost.deliveryExchange = new ExchangeRecord(delivery, types.router(delivery), false, catalog.cluster());
        }
        return true;
    }

    @Override
    public Boolean exchangeRedeclared(Change.ExchangeRedeclared change) {
        Change.ExchangeDeclared declared = change.declared();
        vhost(declared.vhost(), change).requireExchange(declared.name()).redeclare(declared);
        return true;
    }

    @Override
    public Boolean exchangeDeleted(Change.ExchangeDeleted deleted) {
        vhost(deleted.vhost(), deleted).exchanges.remove(deleted.name());
        vhost(deleted.vhost(), deleted).ringWaits().exchangeDeleted(deleted.name());
        vhost(deleted.vhost(), deleted).ringWeights().deleted(DestinationKind.EXCHANGE, deleted.name());
        return true;
    }

    @Override
    public Boolean queueDeclared(Change.QueueDeclared declared) {
        VirtualHost vhost = vhost(declared.vhost(), declared);
        PolicyMatcher matcher = PolicyMatcher.of(declared);
        QueueRecord queue = new QueueRecord(declared, EffectivePolicy.of(vhost.policies(), matcher));
        queue.policySteps = matcher.steps();
        Change.Placement placement = placements.of(declared);
        if (placement != null) {
            queue.place(placement);
        }
        queue.attach(observer.queueDeclared(queue));
        vhost.countIdSource(queue.settings(), 1);
        vhost.queues.put(declared.name(), queue);
        vhost.holdingQueues.addAndGet(queue.isHolding() ? 1 : 0);
        catalog.declared(queue);
        String delayed = queue.delayedExchange();
        ExchangeRecord exchange = delayed == null ? null : vhost.exchange(delayed);
        if (exchange != null) {
            exchange.holdIn(queue);
        }
        return true;
    }

    @Override
    public Boolean queueChanged(Change.QueueChanged changed) {
        VirtualHost vhost = vhost(changed.vhost(), changed);
        QueueRecord queue = vhost.requireQueue(changed.name());
        QueueSettings before = queue.settings();
        if (catalog.change(queue, changed)) {
            followSettings(vhost, queue, before);
        }
        return true;
    }

    @Override
    public Boolean queuePlaced(Change.QueuePlaced placed) {
        place(placed);
        return true;
    }

    @Override
    public Boolean replicasChanged(Change.ReplicasChanged changed) {
        place(changed);
        return false;
    }

    private void place(Change.Placement placement) {
        QueueRecord queue = vhost(placement.vhost(), placement).requireQueue(placement.name());
        placement.sites().forEach(catalog::reserveQueueIds);
        if (!placements.isRedundant(placement)) {
            catalog.placed(queue, placement);
            observer.queuePlaced(queue);
        }
    }

    @Override
    public Boolean availabilityChanged(Change.AvailabilityChanged changed) {
        catalog.cluster().put(changed.availability());
        return true; // The publishes of transfers carry its version.
    }

    @Override
    public Boolean overridesSet(Change.OverridesSet set) {
        QueueRecord queue = vhost(set.vhost(), set).requireQueue(set.name());
        if (queue.override(set)) {
            observer.queueSettingsChanged(queue);
        }
        return false;
    }

    @Override
    public Boolean waitBegun(Change.WaitBegun begun) {
        vhost(begun.vhost(), begun).ringWaits().begin(begun.ringWait());
        return false;
    }

    @Override
    public Boolean waitEnded(Change.WaitEnded ended) {
        end(vhost(ended.vhost(), ended).ringWaits(), ended.queueId(), ended.epoch(), ended.epoch());
        return false;
    }

    @Override
    public Boolean waitsBegun(Change.WaitsBegun begun) {
        VirtualHost vhost = vhost(begun.vhost(), begun);
        for (String name : begun.losing()) {
            QueueRecord queue = vhost.requireQueue(name);
            vhost.ringWaits()
                    .begin(new RingWait(
                            begun.exchange(), begun.ringEpoch(), begun.epoch(), queue.id(), name, begun.gaining()));
            vhost.ringWaits().raise(queue, begun.epoch());
            observer.queueEpochRaised(queue);
        }
        return true;
    }

    @Override
    public Boolean waitsEnded(Change.WaitsEnded ended) {
        end(vhost(ended.vhost(), ended).ringWaits(), ended.queueId(), 0, ended.epoch());
        return false;
    }

    private void end(RingWaits ringWaits, long queueId, long firstEpoch, long lastEpoch) {
        for (long id : ringWaits.end(queueId, firstEpoch, lastEpoch)) {
            QueueRecord gaining = ringWaits.queue(id);
            if (gaining != null && released.add(gaining)) {
                catalog.afterChanges(() -> observer.queueRingWaitsChanged(gaining));
            }
        }
    }

    /** Records a loss of order, unless the exchange no longer exists. A ring wait may outlast its ring. */
    @Override
    public Boolean orderLost(Change.OrderLost change) {
        VirtualHost vhost = vhost(change.vhost(), change);
        LostOrder lost = change.lost();
        if (lost.cause().isTimeout()) {
            vhost.ringWaits().timingOut(lost.queueId(), change.exchange(), lost.ringEpoch());
        }
        if (vhost.exchange(change.exchange()) != null) {
            vhost.ringWaits().record(change.exchange(), lost);
        }
        return false;
    }

    @Override
    public Boolean queueEpochRaised(Change.QueueEpochRaised raised) {
        VirtualHost vhost = vhost(raised.vhost(), raised);
        QueueRecord queue = vhost.requireQueue(raised.name());
        vhost.ringWaits().raise(queue, raised.epoch());
        if (vhost.retirements().of(queue) == null) {
            observer.queueEpochRaised(queue);
        } else {
            observer.queueRingWaitsChanged(queue); // A new epoch moves the retirement to its next phase.
        }
        return true;
    }

    @Override
    public Boolean retirementSet(Change.RetirementSet set) {
        Retirement next = set.retirement();
        return retire(vhost(set.vhost(), set), next.exchange(), next.queue(), next);
    }

    @Override
    public Boolean retirementEnded(Change.RetirementEnded ended) {
        return retire(vhost(ended.vhost(), ended), ended.exchange(), ended.queue(), null);
    }

    private boolean retire(VirtualHost vhost, String exchange, String name, @Nullable Retirement next) {
        QueueRecord queue = vhost.requireQueue(name);
        vhost.retirements().set(vhost, exchange, queue, next);
        catalog.afterChanges(() -> observer.queueRingWaitsChanged(queue));
        return true;
    }

    @Override
    public Boolean queueDeleted(Change.QueueDeleted deleted) {
        QueueRecord queue = vhost(deleted.vhost(), deleted).queues.remove(deleted.name());
        if (queue != null) {
            catalog.deleted(queue);
            vhost(deleted.vhost(), deleted).holdingQueues.addAndGet(queue.isHolding() ? -1 : 0);
            vhost(deleted.vhost(), deleted).countIdSource(queue.settings(), -1);
            vhost(deleted.vhost(), deleted).ringWaits().deleted(queue);
            vhost(deleted.vhost(), deleted).ringWeights().deleted(DestinationKind.QUEUE, deleted.name());
            queue.delete();
            observer.queueDeleted(queue);
        }
        return true;
    }

    @Override
    public Boolean bindingAdded(Change.BindingAdded added) {
        VirtualHost vhost = vhost(added.vhost(), added);
        add(
                vhost.requireExchange(added.source()),
                new BindingRecord(
                        destination(vhost, added.kind(), added.destination()), added.key(), added.arguments()));
        return true;
    }

    @Override
    public Boolean bindingRemoved(Change.BindingRemoved removed) {
        VirtualHost vhost = vhost(removed.vhost(), removed);
        remove(
                vhost.requireExchange(removed.source()),
                new BindingRecord(
                        destination(vhost, removed.kind(), removed.destination()), removed.key(), removed.arguments()));
        return true;
    }

    @Override
    public Boolean ringRestored(Change.RingRestored restored) {
        VirtualHost vhost = vhost(restored.vhost(), restored);
        ExchangeRecord exchange = vhost.requireExchange(restored.exchange());
        if (exchange.router() instanceof ConsistentHashRouter ring) {
            ring.restore(restored.snapshot(), VirtualHost.written(vhost.names()));
            follow(exchange, ring.bindingKeys());
        } else {
            // The exchange's type comes from a plugin, and its bindings already exist. Its stored state may still name
            // destinations that were deleted while the plugin was missing.
            exchange.router().restore(restored.snapshot(), VirtualHost.written(vhost.pastNames()));
        }
        return true;
    }

    @Override
    public Boolean weightsSet(Change.WeightsSet set) {
        VirtualHost vhost = vhost(set.vhost(), set);
        ConsistentHashRouter ring = Rings.require(vhost, set.exchange());
        ring.setWeights(Rings.wanted(vhost, set.weights()));
        follow(vhost.requireExchange(set.exchange()), ring.bindingKeys());
        return true;
    }

    @Override
    public Boolean operatorWeightSet(Change.OperatorWeightSet set) {
        VirtualHost vhost = vhost(set.vhost(), set);
        vhost.requireExchange(set.exchange());
        Destination destination =
                vhost.requireDestination(set.weight().kind(), set.weight().destination());
        vhost.ringWeights()
                .update(
                        set.exchange(),
                        set.weight().kind(),
                        set.weight().destination(),
                        earlier -> earlier.with(set.weight()));
        if (set.weight().pinned()) {
            Rings.require(vhost, set.exchange()).rebinds().forget(destination);
        }
        return false;
    }

    @Override
    public Boolean operatorWeightRemoved(Change.OperatorWeightRemoved removed) {
        vhost(removed.vhost(), removed)
                .ringWeights()
                .update(removed.exchange(), removed.kind(), removed.destination(), RingWeight::withoutOperatorWeight);
        return false;
    }

    @Override
    public Boolean authoredWeightSet(Change.AuthoredWeightSet set) {
        VirtualHost vhost = vhost(set.vhost(), set);
        vhost.requireExchange(set.exchange());
        vhost.ringWeights()
                .update(
                        set.exchange(),
                        set.weight().kind(),
                        set.weight().destination(),
                        earlier -> earlier.with(set.weight()));
        return false;
    }

    @Override
    public Boolean authoredWeightRemoved(Change.AuthoredWeightRemoved removed) {
        vhost(removed.vhost(), removed)
                .ringWeights()
                .update(removed.exchange(), removed.kind(), removed.destination(), RingWeight::withoutAuthor);
        return false;
    }

    @Override
    public Boolean ringNoted(Change.RingNoted noted) {
        VirtualHost vhost = vhost(noted.vhost(), noted);
        Rings.note(vhost, noted);
        // A history entry normally announces a change of the ring. One that carries its own earlier ring state is being
        // restored from a snapshot, and no change follows it.
        if (noted.before().length == 0) {
            observer.ringChanging(vhost, vhost.requireExchange(noted.exchange()));
        }
        return false;
    }

    @Override
    public Boolean vhostCreated(Change.VhostCreated created) {
        catalog.created(created);
        return true;
    }

    @Override
    public Boolean vhostDeleted(Change.VhostDeleted deleted) {
        catalog.removeVhost(deleted.name());
        observer.vhostDeleted(deleted.name());
        return true;
    }

    @Override
    public Boolean vhostProtectionSet(Change.VhostProtectionSet set) {
        vhost(set.vhost(), set).protect(set.isProtected());
        return false;
    }

    @Override
    public Boolean vhostLimitsSet(Change.VhostLimitsSet set) {
        vhost(set.vhost(), set).limit(set.limits());
        return false;
    }

    @Override
    public Boolean policySet(Change.PolicySet set) {
        VirtualHost vhost = vhost(set.vhost(), set);
        followPolicy(vhost, vhost.put(set.policy()), set.policy());
        return true;
    }

    @Override
    public Boolean policyDeleted(Change.PolicyDeleted deleted) {
        VirtualHost vhost = vhost(deleted.vhost(), deleted);
        followPolicy(vhost, vhost.removePolicy(deleted.name(), deleted.operator()), null);
        return true;
    }

    @Override
    public Boolean shovelSet(Change.ShovelSet set) {
        vhost(set.shovel().vhost(), set).put(set.shovel());
        return false;
    }

    @Override
    public Boolean shovelDeleted(Change.ShovelDeleted deleted) {
        vhost(deleted.vhost(), deleted).removeShovel(deleted.name());
        return false;
    }

    @Override
    public Boolean globalParameterSet(Change.GlobalParameterSet set) {
        catalog.put(set);
        return false;
    }

    @Override
    public Boolean globalParameterCleared(Change.GlobalParameterCleared cleared) {
        catalog.remove(cleared);
        return false;
    }

    @Override
    public Boolean nodeStarted(Change.NodeStarted started) {
        catalog.started(started.node());
        return false;
    }

    @Override
    public Boolean nodeTagged(Change.NodeTagged tagged) {
        catalog.cluster().put(tagged);
        return false;
    }

    @Override
    public Boolean connectionEvicted(Change.ConnectionEvicted evicted) {
        catalog.cluster().evict(evicted.connection());
        return false;
    }

    @Override
    public Boolean evictionCompleted(Change.EvictionCompleted completed) {
        catalog.cluster().completeEviction(completed.connection());
        return false;
    }

    @Override
    public Boolean queueIdsReserved(Change.QueueIdsReserved reserved) {
        catalog.reserveQueueIds(reserved.highest());
        return false;
    }

    @Override
    public Boolean clusterFounded(Change.ClusterFounded founded) {
        catalog.cluster().found(founded);
        return false;
    }

    @Override
    public Boolean memberPut(Change.MemberPut put) {
        catalog.cluster().put(put);
        return false;
    }

    @Override
    public Boolean memberRemoved(Change.MemberRemoved removed) {
        catalog.remove(removed.node());
        return false;
    }

    @Override
    public Boolean catalogVersionRaised(Change.CatalogVersionRaised raised) {
        catalog.cluster().raise(raised.version());
        return true; // The version decides whether a route through a ring without settings is ordered.
    }

    @Override
    public Boolean diverged(Change.Diverged diverged) {
        catalog.cluster().diverge(diverged);
        return false;
    }

    @Override
    public Boolean leaderElected(Change.LeaderElected elected) {
        catalog.cluster().add(elected.elections());
        return false;
    }

    @Override
    public Boolean logApplied(Change.LogApplied applied) {
        catalog.cluster().applied(applied.index());
        return false;
    }

    @Override
    public Boolean requestDecided(Change.RequestDecided decided) {
        catalog.cluster().decided(decided);
        return false;
    }

    @Override
    public Boolean userPut(Change.UserPut put) {
        catalog.access().put(put.name(), put.password(), put.tags());
        return true;
    }

    @Override
    public Boolean userDeleted(Change.UserDeleted deleted) {
        catalog.access().remove(deleted.name());
        observer.userDeleted(deleted.name());
        return true;
    }

    @Override
    public Boolean permissionSet(Change.PermissionSet set) {
        catalog.access().permit(set.user(), List.of(set));
        return true;
    }

    @Override
    public Boolean permissionCleared(Change.PermissionCleared cleared) {
        catalog.access().change(cleared.user(), permissions -> permissions.remove(cleared.vhost()));
        return true;
    }

    @Override
    public Boolean topicPermissionSet(Change.TopicPermissionSet set) {
        catalog.access().changeTopics(set.user(), set.vhost(), topics -> topics.put(set.exchange(), set.permission()));
        return true;
    }

    @Override
    public Boolean topicPermissionCleared(Change.TopicPermissionCleared cleared) {
        catalog.access().changeTopics(cleared.user(), cleared.vhost(), topics -> topics.remove(cleared.exchange()));
        return true;
    }

    @Override
    public Boolean userLimitsSet(Change.UserLimitsSet set) {
        catalog.access().limit(set.user(), set.limits());
        return false;
    }

    private VirtualHost vhost(String name, Change change) {
        VirtualHost vhost = catalog.vhost(name);
        if (vhost == null) {
            throw new IllegalStateException("no vhost '" + name + "' for " + change);
        }
        return vhost;
    }

    private static Destination destination(VirtualHost vhost, DestinationKind kind, String name) {
        return kind == DestinationKind.QUEUE ? vhost.requireQueue(name) : vhost.requireExchange(name);
    }

    /** Updates the effective policy of each queue and exchange, after one policy was added, replaced or deleted. */
    private void followPolicy(VirtualHost vhost, @Nullable Policy previous, @Nullable Policy next) {
        for (ExchangeRecord exchange : vhost.exchanges.values()) {
            progress.run();
            PolicyMatcher matcher = PolicyMatcher.of(exchange.declared());
            exchange.adopt(exchange.policy().after(previous, next, matcher));
            exchange.policySteps += matcher.steps() - matcher.stepsOf(previous);
        }
        for (QueueRecord queue : vhost.queues.values()) {
            progress.run();
            QueueSettings before = queue.settings();
            PolicyMatcher matcher = PolicyMatcher.of(queue.declared());
            EffectivePolicy policy = queue.policy().after(previous, next, matcher);
            queue.policySteps += matcher.steps() - matcher.stepsOf(previous);
            if (!policy.equals(queue.policy()) && catalog.adopt(queue, policy)) {
                followSettings(vhost, queue, before);
            }
        }
    }

    private void followSettings(VirtualHost vhost, QueueRecord queue, QueueSettings before) {
        vhost.countIdSource(queue.settings(), 1);
        vhost.countIdSource(before, -1);
        observer.queueSettingsChanged(queue);
    }

    private static Set<SourcedBinding> incoming(Destination destination) {
        return destination instanceof QueueRecord queue ? queue.incoming : ((ExchangeRecord) destination).incoming;
    }

    /**
     * If the exchange allows one binding per destination, the new binding replaces the old one and keeps its buckets.
     */
    private static void add(ExchangeRecord source, BindingRecord binding) {
        source.router().bind(binding);
        BindingRecord old = source.current.get(binding.destination());
        if (old != null) {
            forget(source, old);
        }
        note(source, binding);
    }

    /**
     * Updates an exchange's bindings to match its ring, which has already changed. {@code keys} has each destination's
     * weight as a binding key.
     */
    private static void follow(ExchangeRecord exchange, Map<Destination, String> keys) {
        for (BindingRecord binding : List.copyOf(exchange.bindings)) {
            String key = keys.get(binding.destination());
            if (key == null || !key.equals(new BigInteger(binding.key()).toString())) {
                forget(exchange, binding);
                if (key != null) {
                    note(exchange, new BindingRecord(binding.destination(), key, binding.table()));
                }
            }
        }
        keys.forEach((destination, key) -> {
            if (!exchange.current.containsKey(destination)) {
                note(exchange, new BindingRecord(destination, key, FieldTable.EMPTY));
            }
        });
    }

    private static void note(ExchangeRecord source, BindingRecord binding) {
        source.bindings.add(binding);
        if (source.hasOneBindingPerDestination()) {
            source.current.put(binding.destination(), binding);
        }
        incoming(binding.destination()).add(new SourcedBinding(source, binding));
    }

    private static void forget(ExchangeRecord source, BindingRecord binding) {
        source.bindings.remove(binding);
        source.current.remove(binding.destination(), binding);
        incoming(binding.destination()).remove(new SourcedBinding(source, binding));
    }

    private static void remove(ExchangeRecord source, BindingRecord binding) {
        if (source.bindings.contains(binding)) {
            forget(source, binding);
            source.router().unbind(binding);
        }
    }
}
