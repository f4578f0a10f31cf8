package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.ElasticModel.Item;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** The part of {@link ElasticModel} that knows which keys are parked, and until when. Its delays are linear. */
final class RetryModel {
    private static final long AT_LIMIT = Long.MAX_VALUE;

    private record Wait(Item item, long dueMillis) {}

    private final RetrySettings settings;
    private final int deliveryLimit;
    private final Map<Integer, Wait> waits = new HashMap<>();
    private final Set<Integer> paused = new HashSet<>();

    RetryModel(RetrySettings settings, int deliveryLimit) {
        this.settings = settings;
        this.deliveryLimit = deliveryLimit;
    }

    boolean isParked(int key) {
        return waits.containsKey(key) || paused.contains(key);
    }

    boolean isPaused(int key) {
        return paused.contains(key) || (waits.containsKey(key) && waits.get(key).dueMillis == AT_LIMIT);
    }

    boolean mustDie(Item item) {
        return item.failures > deliveryLimit && !settings.pausesAtLimit();
    }

    void returned(Item item, Settlement how, long nowMillis) {
        boolean failed =
                how == Settlement.REQUEUE || (how == Settlement.NACK && settings.type() == RetrySettings.Type.DISABLED);
        item.failures += failed ? 1 : 0;
        Wait earlier = waits.get(item.key);
        if (how == Settlement.RELEASE || mustDie(item) || (earlier != null && earlier.item.position < item.position)) {
            return;
        }
        if (failed && item.failures > deliveryLimit) {
            waits.put(item.key, new Wait(item, AT_LIMIT));
        } else if (settings.type() == RetrySettings.Type.ALL
                || settings.type() == (failed ? RetrySettings.Type.FAILED : RetrySettings.Type.RETURNED)) {
            long delay = Math.min(settings.maxMillis(), settings.minMillis() * Math.max(1, item.failures));
            waits.put(item.key, new Wait(item, Math.min(nowMillis + delay, item.expiresAtMillis)));
        }
    }

    void left(Item item) {
        waits.values().removeIf(wait -> wait.item == item);
    }

    /** Ends the delays that are due, and returns whether there were any. */
    boolean release(long nowMillis) {
        return waits.values().removeIf(wait -> wait.dueMillis <= nowMillis);
    }

    /** A new leader knows only the pauses. */
    void restart() {
        release(AT_LIMIT - 1);
    }

    Outcome retry(int key) {
        return paused.contains(key) ? Outcome.PAUSED : waits.remove(key) == null ? Outcome.NOT_PARKED : Outcome.DONE;
    }

    Outcome pause(int key) {
        paused.add(key);
        return Outcome.DONE;
    }

    Outcome resume(int key) {
        if (!isPaused(key)) {
            return Outcome.NOT_PARKED;
        }
        paused.remove(key);
        waits.remove(key);
        return Outcome.DONE;
    }
}
