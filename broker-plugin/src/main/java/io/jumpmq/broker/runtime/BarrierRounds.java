package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Tells this node's queues in rounds that they have lost keys. Every bind takes keys from all queues of its ring, and in a
 * burst of binds one barrier and one catalog command of each queue serve all changes since the last round. A late barrier
 * only lengthens a wait, and a publish by a newer route sets it at once. On the catalog's loop.
 */
final class BarrierRounds {
    /** The longest pause after a round, for each of its queues. */
    private static final long MILLIS_PER_QUEUE = 20;

    private static final long MAX_PAUSE_MILLIS = 4_000;

    /** A burst is over, and the pause ends, when no ring has changed for the pause divided by this. */
    private static final long QUIET_PARTS = 16;

    /** This many changes end the pause too, which keeps a queue far from its limit of unfinished changes. */
    private static final int MAX_CHANGES = 200;

    private final QueueContext context;
    private final Loop loop;

    /** The number of changes that each queue has not heard of. */
    private final Map<QueueRecord, Integer> pending = new LinkedHashMap<>();

    private Timer timer = Timer.NONE;
    private long lastRoundMillis;
    private long lastChangeMillis;
    private long pauseMillis;

    BarrierRounds(QueueContext context) {
        this.context = context;
        this.loop = context.commands().loop();
    }

    void add(QueueRecord queue) {
        lastChangeMillis = loop.nowMillis();
        if (pending.isEmpty()) {
            context.commands().catalog().afterChanges(this::runWhenDue);
        }
        if (pending.merge(queue, 1, Integer::sum) == MAX_CHANGES) {
            context.commands().catalog().afterChanges(this::run);
        }
    }

    private void runWhenDue() {
        long delay = Math.min(lastRoundMillis + pauseMillis, lastChangeMillis + pauseMillis / QUIET_PARTS)
                - loop.nowMillis();
        if (delay > 0) {
            timer = loop.schedule(this::runWhenDue, delay);
        } else {
            run();
        }
    }

    private void run() {
        if (!pending.isEmpty()) {
            timer.cancel();
            lastRoundMillis = loop.nowMillis();
            pauseMillis = Math.min(pending.size() * MILLIS_PER_QUEUE, MAX_PAUSE_MILLIS);
            pending.keySet().forEach(context.queues()::ringWaitsChanged);
            pending.clear();
        }
    }
}
