package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Loop;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Fails the work of one loop's queues that have waited too long for a leader. All these queues share one timer. Every
 * queue waits briefly when the loop first uses it, and a timer per queue would keep a short-lived queue in memory for
 * the whole timeout.
 */
final class Pauses {
    private final Loop loop;

    /** When each waiting queue times out, the earliest first. */
    private final Map<OriginQueue, Long> deadlines = new LinkedHashMap<>();

    private boolean isScheduled;

    Pauses(Loop loop) {
        this.loop = loop;
    }

    void begin(OriginQueue queue) {
        deadlines.put(queue, loop.nowMillis() + FailoverQueue.TIMEOUT_MILLIS);
        if (!isScheduled) {
            isScheduled = true;
            loop.schedule(this::expire, FailoverQueue.TIMEOUT_MILLIS);
        }
    }

    void end(OriginQueue queue) {
        deadlines.remove(queue);
    }

    private void expire() {
        while (!deadlines.isEmpty()) {
            Map.Entry<OriginQueue, Long> first = deadlines.entrySet().iterator().next();
            long leftMillis = first.getValue() - loop.nowMillis();
            if (leftMillis > 0) {
                loop.schedule(this::expire, leftMillis);
                return;
            }
            first.getKey().giveUp();
        }
        isScheduled = false;
    }
}
