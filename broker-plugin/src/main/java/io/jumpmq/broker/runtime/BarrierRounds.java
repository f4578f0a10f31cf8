package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Notifies this node's queues that an ordered ring has moved keys to or from them. Every bind and unbind concerns all
 * queues of its ring, so the notices are sent in batches, called <i>rounds</i> here, with pauses between them.
 *
 * <p>A notified queue that has lost keys sets a <i>barrier</i>: it records the position at which its messages from before the change end.
 * It later reports to the catalog that it has settled those messages. In a burst of changes, a queue thus needs only one
 * barrier and one report per round. Delaying a notice is safe: it only lengthens a ring wait, and a queue sets its
 * barrier without a notice when its next message arrives. This class runs on the catalog's
 * loop.
 */
final class BarrierRounds {
    /** The pause after a round is this long for each queue that the round notified, up to {@link #MAX_PAUSE_MILLIS}. */
    private static final long MILLIS_PER_QUEUE = 20;

    private static final long MAX_PAUSE_MILLIS = 4_000;

    /** A burst is over, and the pause ends early, when no ring has changed for {@code pauseMillis / QUIET_PARTS}. */
    private static final long QUIET_PARTS = 16;

    /**
     * The pause also ends once a queue has this many pending changes, which keeps it far below the limit of unfinished
     * ring waits per queue.
     */
    private static final int MAX_CHANGES = 200;

    private final QueueContext context;
    private final Loop loop;
    private final Consumer<QueueRecord> notice;

    /** For each queue, the number of changes that it has not been told of. */
    private final Map<QueueRecord, Integer> pending = new LinkedHashMap<>();

    private Timer timer = Timer.NONE;
    private long lastRoundMillis;
    private long lastChangeMillis;
    private long pauseMillis;

    BarrierRounds(QueueContext context, Consumer<QueueRecord> notice) {
        this.notice = notice;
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
            pending.keySet().forEach(notice);
            pending.clear();
        }
    }
}
