package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.LostOrder.Cause;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingDraft;
import io.jumpmq.broker.catalog.RingOrdering;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.RingWaits;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.upgrade.OldRingRefusals;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.ring.Movement;
import io.jumpmq.ring.RingChange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which {@linkplain RingWait ring waits} of a virtual host begin and end as a result of a command's other
 * changes.
 */
final class RingWaitDecisions {
    /** The most unfinished waits of one queue. A further change that takes keys from it ends its oldest wait early. */
    static final int MAX_WAITS_PER_QUEUE = 1_000;

    private record Losing(long id, String name) {}

    private final ClusterRecord cluster;
    private final VirtualHost vhost;
    private final RingWaits ringWaits;
    private final Map<String, RingDraft> rings = new TreeMap<>();
    private final Set<Long> deleted = new HashSet<>();

    /**
     * The ids of retiring queues. No queue waits for them, because their former keys are still routed through them,
     * which keeps those keys in order.
     */
    private final Set<Long> retiring = new HashSet<>();

    /**
     * The running retirements that this command ends, unless it changes their ring by more than binds. If it also binds
     * such a queue to its ring again, the queue gets a ring wait even if the ring is not ordered. Its backlog has just
     * moved to the queues from which it now takes its keys back, and must not be overtaken.
     */
    private final Set<Change.RetirementEnded> retired = new HashSet<>();

    private final Set<Change> ended = new HashSet<>();

    /**
     * By queue id, the {@linkplain QueueRecord#epoch queue epoch} up to which this command ends all waits for that
     * queue.
     */
    private final Map<Long, Long> endedUpTo = new HashMap<>();

    /** The waits of the rings that this command deletes. */
    private final List<RingWait> outlasting = new ArrayList<>();

    private final List<RingWait> begun = new ArrayList<>();
    private final Map<QueueRecord, Long> epochs = new LinkedHashMap<>();

    private RingWaitDecisions(ClusterRecord cluster, VirtualHost vhost) {
        this.cluster = cluster;
        this.vhost = vhost;
        this.ringWaits = vhost.ringWaits();
    }

    /** Returns a command's changes, followed by the changes of waits that they cause. A new ring has no keys to move. */
    static List<Change> complete(Catalog catalog, List<Change> changes, Predicate<ExchangeRecord> isNew) {
        if (!catalog.cluster().has(CatalogFeature.ORDERED_RINGS)) {
            return changes;
        }
        Map<String, RingWaitDecisions> byVhost = new TreeMap<>();
        Function<String, RingWaitDecisions> in = vhost -> byVhost.computeIfAbsent(
                vhost, name -> new RingWaitDecisions(catalog.cluster(), catalog.requireVhost(name)));
        for (Change change : changes) {
            if (change instanceof Change.OfRing ofRing) {
                in.apply(ofRing.vhost()).draft(ofRing, isNew);
            } else if (change instanceof Change.ExchangeDeleted exchange) {
                in.apply(exchange.vhost()).deleteRing(exchange.name());
            } else if (change instanceof Change.QueueDeleted queue) {
                in.apply(queue.vhost()).delete(queue.name());
            } else if (change instanceof Change.RetirementSet set) {
                in.apply(set.vhost()).retiring.add(set.retirement().queueId());
            } else if (change instanceof Change.RetirementEnded end) {
                in.apply(end.vhost()).end(end);
            } else if (change instanceof Change.WaitEnded ringWait) {
                in.apply(ringWait.vhost()).ended.add(ringWait);
            } else if (change instanceof Change.WaitsEnded all) {
                in.apply(all.vhost()).endedUpTo.put(all.queueId(), all.epoch());
            } else if (change instanceof Change.VhostDeleted vhost) {
                byVhost.remove(vhost.name());
            }
        }
        boolean isRemoval = changes.stream().allMatch(Change.Shrinking.class::isInstance);
        List<Change> all = new ArrayList<>(changes);
        byVhost.values().forEach(decisions -> decisions.addTo(all, isRemoval));
        return all;
    }

    static List<Change> raise(VirtualHost vhost, Command.RaiseQueueEpoch command) {
        QueueRecord queue = vhost.queue(command.name());
        boolean isBehind = queue != null && queue.id() == command.id() && queue.epoch() < command.epoch();
        return isBehind
                ? List.of(new Change.QueueEpochRaised(vhost.name(), command.name(), command.id(), command.epoch()))
                : List.of();
    }

    private void end(Change.RetirementEnded end) {
        if (vhost.retirements().of(vhost.requireQueue(end.queue())) != null) {
            retired.add(end);
        }
    }

    private void deleteRing(String exchange) {
        rings.remove(exchange);
        if (cluster.has(CatalogFeature.LASTING_RETIREMENTS)) {
            outlasting.addAll(ringWaits.of(exchange));
        }
    }

    private void draft(Change.OfRing change, Predicate<ExchangeRecord> isNew) {
        if (!(change instanceof Change.BindingAdded)) {
            retired.removeIf(end -> end.exchange().equals(change.exchange()));
        }
        ExchangeRecord exchange = vhost.exchange(change.exchange());
        boolean isReturn = change instanceof Change.BindingAdded added
                && retired.contains(new Change.RetirementEnded(added.vhost(), added.source(), added.destination()));
        if (exchange != null && !isNew.test(exchange) && (exchange.ordering() != null || isReturn)) {
            rings.computeIfAbsent(exchange.name(), name -> new RingDraft(vhost, name))
                    .apply(change);
        }
    }

    private void delete(String queue) {
        deleted.add(vhost.requireQueue(queue).id());
    }

    private void addTo(List<Change> changes, boolean isRemoval) {
        long epoch = rings.isEmpty() ? 0 : ringWaits.lastEpoch();
        for (Map.Entry<String, RingDraft> ring : rings.entrySet()) {
            begin(ring.getKey(), ring.getValue().change(), ++epoch);
        }
        if (cluster.has(CatalogFeature.DEFAULT_ORDER)) {
            endThoseOverLimit(changes);
        } else if (!isRemoval) {
            begun.forEach(ringWait -> OldRingRefusals.requireWithinLimit(vhost, ringWait));
        }
        if (cluster.has(CatalogFeature.BOUNDED_WAITS) && rings.size() == 1) {
            addGrouped(changes);
        } else {
            begun.forEach(ringWait -> changes.add(new Change.WaitBegun(vhost.name(), ringWait)));
        }
        epochs.forEach((queue, raised) ->
                changes.add(new Change.QueueEpochRaised(vhost.name(), queue.name(), queue.id(), raised)));
        endThoseOfDeletedQueues(changes);
        outlasting.stream()
                .filter(ringWait -> !hasEnded(ringWait))
                .forEach(ringWait -> changes.add(new Change.WaitBegun(vhost.name(), ringWait.withoutRing())));
    }

    /**
     * Adds the changes that begin the new waits. One bind takes keys from every queue of a ring, so waits with the same
     * waiting queues are combined into one change, which also raises the {@linkplain QueueRecord#epoch epochs} of the
     * queues that lose keys. A queue that also gains keys is left out of it, because that queue's epoch may rise only
     * after all waits that hold it back have begun.
     */
    private void addGrouped(List<Change> changes) {
        Set<Long> gaining = new HashSet<>();
        begun.forEach(ringWait -> gaining.addAll(ringWait.gaining()));
        Map<List<Long>, List<RingWait>> groups = new LinkedHashMap<>();
        for (RingWait ringWait : begun) {
            if (gaining.contains(ringWait.queueId()) || !remains(ringWait.queueId(), ringWait.queue())) {
                changes.add(new Change.WaitBegun(vhost.name(), ringWait));
            } else {
                groups.computeIfAbsent(ringWait.gaining(), unused -> new ArrayList<>())
                        .add(ringWait);
                epochs.remove(vhost.requireQueue(ringWait.queue()));
            }
        }
        groups.forEach((waiting, group) -> {
            RingWait first = group.get(0);
            List<String> losing = group.stream().map(RingWait::queue).toList();
            changes.add(new Change.WaitsBegun(
                    vhost.name(), first.exchange(), first.ringEpoch(), first.epoch(), losing, waiting));
        });
    }

    private void begin(String exchange, RingChange<RingMember> change, long epoch) {
        if (!cluster.has(CatalogFeature.DEFAULT_ORDER)) {
            OldRingRefusals.requireOnlyQueuesJoin(vhost.requireExchange(exchange), change);
        }
        RingOrdering ordering = vhost.requireExchange(exchange).ordering();
        Map<Losing, Set<Long>> moves = new TreeMap<>(Comparator.comparingLong(Losing::id));
        for (Movement.Flow<RingMember> flow : change.movement().flows()) {
            QueueRecord to = queueOf(flow.to());
            if (to != null && ordering != null && !ordering.appliesTo(to)) {
                continue;
            }
            for (Losing from : previousOwners(exchange, flow.from())) {
                if ((to == null || to.id() != from.id()) && !retiring.contains(from.id())) {
                    Set<Long> gaining = moves.computeIfAbsent(from, unused -> new TreeSet<>());
                    if (to != null) {
                        gaining.add(to.id());
                        epochs.put(to, epoch);
                    }
                }
            }
        }
        moves.forEach((from, gaining) -> {
            begun.add(new RingWait(
                    exchange, change.after().epoch(), epoch, from.id(), from.name(), List.copyOf(gaining)));
            if (remains(from.id(), from.name())) {
                epochs.put(vhost.requireQueue(from.name()), epoch);
            }
        });
    }

    /**
     * Returns the queues that held a ring member's keys before the change.
     *
     * @param member null if the ring was empty. The result is then the queues that left it last and still have
     *     unsettled messages
     */
    private List<Losing> previousOwners(String exchange, @Nullable RingMember member) {
        if (member == null) {
            return ringWaits.of(exchange).stream()
                    .filter(ringWait -> ringWait.gaining().isEmpty())
                    .map(ringWait -> new Losing(ringWait.queueId(), ringWait.queue()))
                    .toList();
        }
        QueueRecord queue = queueOf(member);
        return queue == null ? List.of() : List.of(new Losing(queue.id(), queue.name()));
    }

    private static @Nullable QueueRecord queueOf(@Nullable RingMember member) {
        return member != null && member.destination() instanceof QueueRecord queue ? queue : null;
    }

    private boolean remains(long id, String name) {
        QueueRecord queue = vhost.queue(name);
        return queue != null && queue.id() == id && !deleted.contains(id);
    }

    /** Ends the oldest waits of the queues that would exceed {@link #MAX_WAITS_PER_QUEUE}, and records the loss of order. */
    private void endThoseOverLimit(List<Change> changes) {
        Map<Long, Integer> added = new TreeMap<>();
        begun.forEach(ringWait -> added.merge(ringWait.queueId(), 1, Integer::sum));
        Map<RingWait, Cause> excess = new LinkedHashMap<>();
        added.forEach((id, count) -> ringWaits.ofQueue(id).stream()
                .limit(Math.max(0, ringWaits.ofQueue(id).size() + count - MAX_WAITS_PER_QUEUE))
                .filter(ringWait -> !hasEnded(ringWait))
                .forEach(ringWait -> excess.put(ringWait, Cause.LIMIT)));
        List<Change> endings = RingWaitEndings.giveUp(vhost, excess);
        ended.addAll(endings);
        changes.addAll(endings);
    }

    /**
     * Ends the waits for deleted queues, which have no leader to report that they are finished. Such a wait ends as
     * soon as the deleted queue is not itself held back by an earlier wait.
     */
    private void endThoseOfDeletedQueues(List<Change> changes) {
        Stream<RingWait> earlier = Stream.concat(ringWaits.deletedLosingQueues().stream(), deleted.stream())
                .distinct()
                .flatMap(id -> ringWaits.ofQueue(id).stream());
        Stream<RingWait> added = begun.stream().filter(ringWait -> !remains(ringWait.queueId(), ringWait.queue()));
        for (RingWait ringWait :
                Stream.concat(earlier, added).sorted(RingWaits.OLDEST_FIRST).toList()) {
            boolean isChained = ringWaits.awaitedBy(ringWait.queueId()).stream()
                    .anyMatch(awaited -> awaited.epoch() < ringWait.epoch() && !hasEnded(awaited));
            if (!isChained && !hasEnded(ringWait)) {
                ended.add(RingWaitEndings.end(vhost, ringWait));
                changes.add(RingWaitEndings.end(vhost, ringWait));
            }
        }
    }

    private boolean hasEnded(RingWait ringWait) {
        return ringWait.epoch() <= endedUpTo.getOrDefault(ringWait.queueId(), 0L)
                || ended.contains(RingWaitEndings.end(vhost, ringWait));
    }
}
