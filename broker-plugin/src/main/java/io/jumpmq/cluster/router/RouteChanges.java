package io.jumpmq.cluster.router;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.VirtualHost;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Tracks the index of the log entry that last changed each exchange's routes, so that a node can tell whether a router
 * has used outdated routes. Exchanges share slots by hash, which bounds the memory; an index may therefore be too new,
 * but never too old. The catalog's loop writes, and any thread reads.
 */
final class RouteChanges {
    private static final int SLOTS = 1024;

    private final AtomicLongArray indexes = new AtomicLongArray(SLOTS);

    /** The slots that the entry in progress changes. */
    private final BitSet changing = new BitSet(SLOTS);

    private volatile long newest;

    /**
     * Starts with all routes marked as changed, because entries before this process's first one may have changed any of
     * them.
     */
    RouteChanges() {
        changing.set(0, SLOTS);
        stamp(Long.MAX_VALUE);
    }

    /** Whether changes can alter the queues that a message is routed to. */
    static boolean areIn(List<Change> changes) {
        BitSet slots = new BitSet();
        changes.forEach(change -> mark(change, slots));
        return !slots.isEmpty();
    }

    private static void mark(Change change, BitSet slots) {
        if (change instanceof Change.OfRing ofBindings) {
            slots.set(slot(ofBindings.exchange()));
        } else if (change instanceof Change.RetirementSet set) {
            slots.set(slot(set.retirement().exchange()));
        } else if (change instanceof Change.RetirementEnded ended) {
            slots.set(slot(ended.exchange()));
        } else if (change instanceof Change.ExchangeDeclared declared) {
            slots.set(slot(declared.name()));
        } else if (change instanceof Change.QueueDeclared || change instanceof Change.QueueDeleted) {
            slots.set(slot(VirtualHost.DEFAULT_EXCHANGE));
        } else if (change instanceof Change.ExchangeDeleted
                || change instanceof Change.ExchangeRedeclared
                || change instanceof Change.PolicySet
                || change instanceof Change.PolicyDeleted) {
            slots.set(0, SLOTS); // Any exchange may have gained or lost its alternate exchange.
        }
    }

    private static int slot(String exchange) {
        return Math.floorMod(exchange.hashCode(), SLOTS);
    }

    /**
     * Marks the exchanges that these changes are about to affect. Until {@link #applied}, every router's routes through
     * them count as outdated.
     */
    void applying(List<Change> changes) {
        changes.forEach(change -> mark(change, changing));
        stamp(Long.MAX_VALUE);
    }

    void applied(long index) {
        stamp(index);
        changing.clear();
    }

    private void stamp(long index) {
        for (int slot = changing.nextSetBit(0); slot >= 0; slot = changing.nextSetBit(slot + 1)) {
            indexes.set(slot, index);
        }
        if (!changing.isEmpty()) {
            newest = index;
        }
    }

    long ofAnyExchange() {
        return newest;
    }

    long of(String exchange) {
        return indexes.get(slot(exchange));
    }
}
