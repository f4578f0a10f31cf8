package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Loop;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The queues for which one loop has state. It frees the state of those that the loop no longer uses.
 *
 * <p>Leaders and sessions remember the numbers of freed state: a leader would take a reused publish number for a resend,
 * and a session may still settle a delivery that was given up. So new state continues above all freed numbers.
 */
final class UsedQueues {
    /** State is freed when it has no work, and was not used for a whole period of this length. */
    private static final long SWEEP_MILLIS = 10_000;

    private final Loop loop;
    private final Set<OriginQueue> queues = new LinkedHashSet<>();
    private long firstNumber = 1;
    private boolean isScheduled;

    UsedQueues(Loop loop) {
        this.loop = loop;
    }

    /** The number for the first publish, consumer and delivery of new state. */
    long firstNumber() {
        return firstNumber;
    }

    void add(OriginQueue queue) {
        queues.add(queue);
        scheduleSweep();
    }

    /** Lets go of a deleted queue, whose state becomes garbage together with the queue. */
    void remove(OriginQueue queue) {
        queues.remove(queue);
    }

    private void scheduleSweep() {
        if (!isScheduled && !queues.isEmpty()) {
            isScheduled = true;
            loop.scheduleTick(this::sweep, SWEEP_MILLIS);
        }
    }

    private void sweep() {
        isScheduled = false;
        for (Iterator<OriginQueue> all = queues.iterator(); all.hasNext(); ) {
            OriginQueue queue = all.next();
            if (!queue.wasUsed && queue.mayBeFreed()) {
                all.remove();
                firstNumber = Math.max(firstNumber, queue.nextNumber());
                queue.free();
            }
            queue.wasUsed = false;
        }
        scheduleSweep();
    }
}
