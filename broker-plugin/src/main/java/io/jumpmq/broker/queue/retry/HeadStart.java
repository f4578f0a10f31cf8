package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lets the other tenants go first when a queue's consumers return, if one tenant had most deliveries at the last departure.
 * That tenant may have ended the consumers, and would end the next at once. Proving that takes several restarts, but a short
 * wait needs no proof.
 */
final class HeadStart {
    private static final long MAX_MILLIS = 2_000;

    private final Backlog ready;

    /** The number of each tenant's deliveries at the last departure, and their sum. */
    private final Map<Tenant, Integer> departed = new HashMap<>(0);

    private int total;
    private @Nullable Tenant waiting;
    private long sinceMillis;

    HeadStart(Backlog ready) {
        this.ready = ready;
    }

    /** Counts one delivery of a departure. Its tenant is null if the queue has none. */
    void departed(@Nullable Tenant tenant, Requeue requeue) {
        if (requeue.older() == 0) {
            departed.clear();
            total = requeue.count();
        }
        if (tenant != null) {
            departed.merge(tenant, 1, Integer::sum);
        }
    }

    void firstConsumerAdded(long nowMillis) {
        departed.forEach((tenant, count) -> {
            if (2 * count > total && ready.hasMessagesBeside(tenant)) {
                end();
                waiting = tenant;
                sinceMillis = nowMillis;
                tenant.yieldUntil(nowMillis + MAX_MILLIS);
            }
        });
        departed.clear();
    }

    /** A past time if the wait can end early, because the other tenants have no messages left. */
    long nextDueMillis() {
        return waiting == null || ready.hasMessagesBeside(waiting) ? QueueEntry.NEVER : sinceMillis;
    }

    void tick(long nowMillis) {
        if (nextDueMillis() <= nowMillis) {
            end();
        }
    }

    private void end() {
        if (waiting != null) {
            waiting.yieldUntil(Long.MIN_VALUE);
            waiting = null;
        }
    }
}
