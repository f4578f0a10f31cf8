package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.DestinationCodec;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingPlan;
import io.jumpmq.ring.RingSnapshot;
import io.jumpmq.ring.RingState;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Computes the changes for the commands that affect a whole ring: setting several weights in one step, and restoring an
 * exported ring. It also handles the rings' histories and digests. Only {@code note}, which adds an entry to a
 * history, changes state.
 */
public final class Rings {
    /**
     * The highest epoch that an imported ring may have. It is far enough below {@link Ring#MAX_EPOCH} that later
     * changes never reach that.
     */
    private static final long MAX_RESTORED_EPOCH = Ring.MAX_EPOCH / 2;

    /** The most bytes of ring history in a catalog snapshot: for all rings together, and for one ring. */
    private static final long HISTORY_BYTES = 8 << 20;

    private static final long HISTORY_BYTES_EACH = 1 << 20;

    private static final byte[] AS_IT_IS = {};

    /**
     * Encodes destinations for a ring's digest. A queue is encoded as its name. An exchange may have the same name, so
     * it gets a prefix that no name contains.
     */
    private static final DestinationCodec<RingMember> DIGESTED = new DestinationCodec<>() {
        @Override
        public byte[] encode(RingMember member) {
            String name = member.destination().name();
            boolean isQueue = member.destination().isQueue();
            return DestinationCodec.TEXT.encode(isQueue ? name : '\0' + name);
        }

        @Override
        public RingMember decode(byte[] bytes) {
            throw new UnsupportedOperationException("this codec only encodes destination names");
        }
    };

    private Rings() {}

    private record ExchangeName(String vhost, String name) {}

    /**
     * Returns the changes with a history entry inserted before the first change of each ring, and with the time set in
     * each {@link LostOrder}.
     */
    public static List<Change> noted(List<Change> changes, Catalog catalog, long atMillis, String user) {
        List<Change> all = new ArrayList<>();
        Set<ExchangeName> declared = new HashSet<>();
        Set<ExchangeName> noted = new HashSet<>();
        for (Change change : changes) {
            if (change instanceof Change.ExchangeDeclared exchange
                    && DelayedExchange.routingType(exchange).equals(ConsistentHashExchange.NAME)) {
                declared.add(new ExchangeName(exchange.vhost(), exchange.name()));
            }
            ExchangeName ring = change instanceof Change.OfRing of ? new ExchangeName(of.vhost(), of.exchange()) : null;
            if (ring != null && (declared.contains(ring) || isRing(catalog, ring)) && noted.add(ring)) {
                all.add(new Change.RingNoted(
                        ring.vhost, ring.name, atMillis, authorOf(change, catalog, user), AS_IT_IS));
            }
            all.add(
                    change instanceof Change.OrderLost order
                            ? new Change.OrderLost(
                                    order.vhost(),
                                    order.exchange(),
                                    order.lost().at(atMillis))
                            : change);
        }
        return all;
    }

    /** A deferred bind takes effect through a later command, but keeps the author who sent it. */
    private static String authorOf(Change change, Catalog catalog, String user) {
        if (!(change instanceof Change.BindingAdded added)) {
            return user;
        }
        VirtualHost vhost = catalog.vhost(added.vhost());
        if (vhost == null) {
            return user;
        }
        Retirement running = RetirementRules.runningOn(vhost, added.source(), added.kind(), added.destination());
        RingWeight retired = vhost.ringWeights().of(added.source(), added.kind(), added.destination());
        boolean wasDeferred = running != null && !running.binds().isEmpty();
        return wasDeferred && !retired.binder().isEmpty() ? retired.binder() : user;
    }

    private static boolean isRing(Catalog catalog, ExchangeName name) {
        VirtualHost vhost = catalog.vhost(name.vhost);
        ExchangeRecord exchange = vhost == null ? null : vhost.exchange(name.name);
        return exchange != null && exchange.router() instanceof ConsistentHashRouter;
    }

    static void note(VirtualHost vhost, Change.RingNoted noted) {
        ConsistentHashRouter router = require(vhost, noted.exchange());
        if (noted.before().length == 0) {
            router.note(noted.atMillis(), noted.user());
        } else {
            router.note(noted.atMillis(), noted.user(), noted.before(), vhost.pastNames());
        }
    }

    static List<Change> histories(Collection<VirtualHost> vhosts) {
        long rings = vhosts.stream()
                .flatMap(vhost -> vhost.exchanges().stream())
                .filter(exchange -> exchange.router() instanceof ConsistentHashRouter)
                .count();
        long each = Math.min(HISTORY_BYTES_EACH, HISTORY_BYTES / Math.max(1, rings));
        List<Change> all = new ArrayList<>();
        for (VirtualHost vhost : vhosts) {
            for (ExchangeRecord exchange : vhost.exchangesInOrder()) {
                if (exchange.router() instanceof ConsistentHashRouter router) {
                    List<Change> its = new ArrayList<>();
                    router.notes(vhost.pastNames(), each)
                            .forEach((note, before) -> its.add(new Change.RingNoted(
                                    vhost.name(), exchange.name(), note.atMillis(), note.user(), before)));
                    Collections.reverse(its);
                    all.addAll(its);
                }
            }
        }
        return all;
    }

    /**
     * Returns the ring of a consistent-hash exchange.
     *
     * @throws AmqpException NOT_FOUND if there is no such exchange, PRECONDITION_FAILED if it has another type
     */
    public static ConsistentHashRouter require(VirtualHost vhost, String exchange) {
        ExchangeRecord found = vhost.requireExchange(exchange);
        if (!(found.router() instanceof ConsistentHashRouter router)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    found + " is of type '" + found.type() + "': only an x-consistent-hash exchange has a ring");
        }
        return router;
    }

    /**
     * Previews a ring with other weights. Any thread may call it.
     *
     * @throws AmqpException if a destination does not exist, or a weight or the ring would exceed its limit
     */
    public static RingPlan<RingMember> plan(VirtualHost vhost, String exchange, List<Command.Weight> weights) {
        ConsistentHashRouter router = require(vhost, exchange);
        Map<Destination, Integer> wanted = wanted(vhost, weights);
        requireRoom(router.state(), wanted);
        try {
            return router.plan(wanted);
        } catch (IllegalArgumentException e) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, String.valueOf(e.getMessage()));
        }
    }

    /** Validates the requested weights, and returns them by destination in the order of the list. */
    static Map<Destination, Integer> wanted(VirtualHost vhost, List<Command.Weight> weights) {
        Map<Destination, Integer> wanted = new LinkedHashMap<>();
        for (Command.Weight weight : weights) {
            Destination destination = vhost.requireDestination(weight.kind(), weight.destination());
            if (weight.weight() < 0 || weight.weight() > Ring.MAX_WEIGHT) {
                throw new AmqpException(
                        ReplyCode.PRECONDITION_FAILED,
                        "the weight of " + destination + " must be from 0 to " + Ring.MAX_WEIGHT + ", not "
                                + weight.weight());
            }
            if (wanted.put(destination, weight.weight()) != null) {
                throw new AmqpException(
                        ReplyCode.PRECONDITION_FAILED, "more than one weight is given for " + destination);
            }
        }
        return wanted;
    }

    /** Checks the ring's size before it is planned, since planning an oversized ring would take much memory. */
    static void requireRoom(RingState<RingMember> ring, Map<Destination, Integer> wanted) {
        Map<RingMember, Integer> weights = ring.weights();
        long buckets = ring.bucketCount();
        for (Map.Entry<Destination, Integer> one : wanted.entrySet()) {
            buckets += one.getValue() - weights.getOrDefault(new RingMember(one.getKey()), 0);
        }
        if (buckets > Ring.MAX_BUCKETS) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "these weights would give the ring " + buckets + " buckets; the limit is " + Ring.MAX_BUCKETS);
        }
    }

    public static List<Change> setWeights(VirtualHost vhost, Command.SetWeights set) {
        RingState<RingMember> now = require(vhost, set.exchange()).state();
        Map<Destination, Integer> wanted = wanted(vhost, set.weights());
        requireRoom(now, wanted);
        ExchangeRecord exchange = vhost.requireExchange(set.exchange());
        requireEpoch(exchange, now, set.ifEpoch().orElse(now.epoch()));
        Map<RingMember, Integer> weights = now.weights();
        boolean same = wanted.entrySet().stream()
                .allMatch(one -> one.getValue().equals(weights.getOrDefault(new RingMember(one.getKey()), 0)));
        if (same) {
            return List.of();
        }
        boolean isEmptied = weights.keySet().stream().allMatch(member -> isZero(wanted.get(member.destination())))
                && wanted.values().stream().allMatch(Rings::isZero);
        return isEmptied && exchange.autoDelete() && !exchange.bindings.isEmpty()
                ? new Removal().exchange(exchange).changes()
                : List.of(new Change.WeightsSet(vhost.name(), exchange.name(), set.weights()));
    }

    private static boolean isZero(@Nullable Integer weight) {
        return weight != null && weight == 0;
    }

    /**
     * Builds a ring from a run-length encoded bucket array.
     *
     * @throws AmqpException if a destination does not exist, the algorithm differs, or a limit is exceeded
     */
    public static RingState<RingMember> restored(VirtualHost vhost, String exchange, Command.RingArray array) {
        ConsistentHashRouter router = require(vhost, exchange);
        RingState<RingMember> now = router.state();
        if (array.algorithm() != now.algorithm()) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "cannot restore a ring with hash algorithm '" + array.algorithm() + "': "
                            + vhost.requireExchange(exchange) + " uses '" + now.algorithm() + "'");
        }
        if (array.epoch() > MAX_RESTORED_EPOCH) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "the ring's epoch is " + array.epoch() + "; the limit is " + MAX_RESTORED_EPOCH);
        }
        List<RingState.Run<RingMember>> runs = new ArrayList<>();
        for (Command.Weight run : array.runs()) {
            Destination destination = vhost.requireDestination(run.kind(), run.destination());
            runs.add(new RingState.Run<>(new RingMember(destination), run.weight()));
        }
        try {
            return RingState.of(now.algorithm(), Math.max(now.epoch() + 1, array.epoch()), runs)
                    .withSeed(now.seed());
        } catch (IllegalArgumentException e) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, String.valueOf(e.getMessage()));
        }
    }

    /** A ring's state in the form that the command to restore a ring takes. */
    public static Command.RingArray array(RingState<RingMember> state) {
        List<Command.Weight> runs = new ArrayList<>();
        state.forEachRun((member, length) -> runs.add(new Command.Weight(
                DestinationKind.of(member.destination()), member.destination().name(), length)));
        return new Command.RingArray(state.algorithm(), state.epoch(), runs);
    }

    public static List<Change> restore(VirtualHost vhost, Command.RestoreRing restore) {
        RingState<RingMember> after = restored(vhost, restore.exchange(), restore.array());
        ExchangeRecord exchange = vhost.requireExchange(restore.exchange());
        RingState<RingMember> before = require(vhost, restore.exchange()).state();
        requireEpoch(exchange, before, restore.ifEpoch().orElse(before.epoch()));
        return sameRouting(before, after) ? List.of() : changes(vhost, exchange, after);
    }

    /** The new weights of the destinations whose weights a restore changes. */
    static List<Command.Weight> changedWeights(VirtualHost vhost, Command.RestoreRing restore) {
        RingState<RingMember> before = require(vhost, restore.exchange()).state();
        List<Command.Weight> changed = new ArrayList<>();
        new RingChange<>(before, restored(vhost, restore.exchange(), restore.array()))
                .weights()
                .forEach((member, weight) -> {
                    if (weight.changed()) {
                        changed.add(new Command.Weight(
                                DestinationKind.of(member.destination()),
                                member.destination().name(),
                                weight.after()));
                    }
                });
        return changed;
    }

    /** Returns the change that restores an earlier state of a ring; empty if one of its destinations was deleted. */
    static Optional<Change> restore(VirtualHost vhost, ExchangeRecord exchange, RingState<RingMember> before) {
        boolean isWhole = before.weights().keySet().stream()
                .map(RingMember::destination)
                .allMatch(destination -> destination.isQueue()
                        ? vhost.queue(destination.name()) == destination
                        : vhost.exchange(destination.name()) == destination);
        return isWhole ? Optional.of(restored(vhost, exchange, before)) : Optional.empty();
    }

    private static boolean sameRouting(RingState<RingMember> one, RingState<RingMember> other) {
        return one.bucketCount() == other.bucketCount() && digest(one) == digest(other);
    }

    /**
     * A digest that is equal for rings that route every key alike. It is the same on every node, in files and in the
     * API.
     */
    public static long digest(RingState<RingMember> state) {
        return RingSnapshot.digest(state, DIGESTED);
    }

    /** Refuses a change that was meant for another epoch of the ring. */
    public static void requireEpoch(ExchangeRecord exchange, RingState<RingMember> state, long wanted) {
        if (state.epoch() != wanted) {
            throw new StaleEpochException(exchange, wanted, state.epoch());
        }
    }

    /**
     * Returns one change that replaces both the ring and its bindings, so that they change atomically. An auto-delete
     * exchange that loses its last binding is deleted instead.
     */
    private static List<Change> changes(VirtualHost vhost, ExchangeRecord exchange, RingState<RingMember> after) {
        if (exchange.autoDelete() && after.bucketCount() == 0 && !exchange.bindings.isEmpty()) {
            return new Removal().exchange(exchange).changes();
        }
        return List.of(restored(vhost, exchange, after));
    }

    static Change restored(VirtualHost vhost, ExchangeRecord exchange, RingState<RingMember> ring) {
        return new Change.RingRestored(
                vhost.name(), exchange.name(), RingSnapshot.encode(ring, ConsistentHashRouter.codec(vhost.names())));
    }
}
