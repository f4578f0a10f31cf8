package io.jumpmq.broker.catalog;

import io.jumpmq.plugin.Destination;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rings behind which one message reaches no queue, whatever other queues it reaches. Such a ring is empty, or has
 * routed the message to an exchange.
 *
 * <p>From the first such ring on, it notes one destination of each exchange that the message passes. In a healthy topology
 * these usually lead from the ring to a queue. Only if they do not must the ring's branch be routed again by itself, since
 * {@link Routing} visits each exchange once and does not know through which others it got there.
 */
final class RingBranches {
    /** Exchanges may form a cycle, so the notes are followed only this far. */
    private static final int MAX_HOPS = 8;

    private final List<ExchangeRecord> rings = new ArrayList<>();
    private final IdentityHashMap<Destination, Destination> next = new IdentityHashMap<>();
    private final List<ExchangeRecord> deadEnds = new ArrayList<>(0);

    /** Forgets the last message. */
    void clear() {
        if (!rings.isEmpty()) {
            rings.clear();
            next.clear();
            deadEnds.clear();
        }
    }

    /**
     * Notes that a ring has routed the message to no queue of its own.
     *
     * @param destination the exchange that the ring has chosen, or the alternate exchange of an empty ring, if it has one
     */
    void begin(ExchangeRecord ring, @Nullable ExchangeRecord destination) {
        rings.add(ring);
        if (destination != null) {
            next.put(ring, destination);
        }
    }

    /** Notes one of the destinations to which an exchange has passed the message. */
    void pass(ExchangeRecord exchange, Destination destination) {
        if (!rings.isEmpty()) {
            next.put(exchange, destination);
        }
    }

    /** Whether the notes lead from every ring to a queue, so that there is nothing to {@link #judge}. */
    boolean allReachQueues() {
        for (int i = 0; i < rings.size(); i++) {
            if (!leadsToQueue(rings.get(i))) {
                return false;
            }
        }
        return true;
    }

    /**
     * Finds the {@link #deadEnds}, once the message has passed all its exchanges.
     *
     * @param reachesNoQueue routes the message again, from one exchange
     */
    void judge(Predicate<ExchangeRecord> reachesNoQueue) {
        for (ExchangeRecord ring : rings) {
            if (!leadsToQueue(ring)
                    && (!(next.get(ring) instanceof ExchangeRecord first) || reachesNoQueue.test(first))) {
                deadEnds.add(ring);
            }
        }
    }

    private boolean leadsToQueue(ExchangeRecord ring) {
        Destination at = next.get(ring);
        for (int hop = 0; hop < MAX_HOPS && at instanceof ExchangeRecord; hop++) {
            at = next.get(at);
        }
        return at instanceof QueueRecord;
    }

    /** The rings whose branch has no queue for the message. */
    List<ExchangeRecord> deadEnds() {
        return deadEnds;
    }
}
