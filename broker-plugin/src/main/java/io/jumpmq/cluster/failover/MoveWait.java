package io.jumpmq.cluster.failover;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import java.util.ArrayDeque;

/**
 * Holds one loop's publishes and purges while its queue has an unfinished {@linkplain QueueRecord#move move}, because
 * older messages are still arriving from another node. Work that has waited for {@link FailoverQueue#TIMEOUT_MILLIS}
 * fails.
 */
final class MoveWait {
    private static final long POLL_MILLIS = 100;

    private record Held(Runnable proceed, Runnable fail, long sinceMillis) {}

    private final QueueRecord queue;
    private final Loop loop;
    private final ArrayDeque<Held> held = new ArrayDeque<>(0);

    MoveWait(QueueRecord queue, Loop loop) {
        this.queue = queue;
        this.loop = loop;
    }

    boolean isActive() {
        return isMoving() || !held.isEmpty();
    }

    private boolean isMoving() {
        return queue.move() != null && !queue.isDeleted();
    }

    void hold(Runnable proceed, Runnable fail) {
        if (held.isEmpty()) {
            loop.schedule(this::poll, POLL_MILLIS);
        }
        held.add(new Held(proceed, fail, loop.nowMillis()));
    }

    private void poll() {
        while (!held.isEmpty()) {
            if (!isMoving()) {
                held.remove().proceed.run();
            } else if (loop.nowMillis() - held.element().sinceMillis >= FailoverQueue.TIMEOUT_MILLIS) {
                held.remove().fail.run();
            } else {
                loop.schedule(this::poll, POLL_MILLIS);
                return;
            }
        }
    }
}
