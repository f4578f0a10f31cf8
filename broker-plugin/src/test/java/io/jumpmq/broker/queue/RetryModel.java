package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.ElasticModel.Item;
import io.jumpmq.broker.queue.ElasticModel.Unsettled;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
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
    private static final long[] ALONE_MILLIS = {5_000, 30_000, 300_000};

    private record Wait(Item item, long dueMillis) {}

    /**
     * A trial: the delivery of a message that is suspected of crashing consumer processes (a suspect). Its consumer
     * gets nothing else until it settles the message, or until {@code untilMillis}.
     */
    private record Trial(Item item, long untilMillis) {}

    /**
     * The suspects, each with the number of its next trial, counted from 0. The production class {@code Suspects}
     * explains the rules.
     */
    private final Map<Item, Integer> suspects = new HashMap<>();

    private final Map<QueueConsumer, Trial> trials = new HashMap<>();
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

    /** Whether a consumer must get nothing more until it has settled a suspect. */
    boolean isAlone(QueueConsumer consumer, long nowMillis) {
        return trials.containsKey(consumer) && trials.get(consumer).untilMillis > nowMillis;
    }

    /** Whether some suspect is in its second or a later trial. Only one such trial may run at a time. */
    boolean hasRetrial(long nowMillis) {
        return trials.values().stream()
                .anyMatch(trial -> trial.untilMillis > nowMillis && suspects.get(trial.item) > 0);
    }

    void delivered(QueueConsumer consumer, Item item, long nowMillis) {
        ElasticModel.require(!isAlone(consumer, nowMillis), "11: a suspect is not alone", item.position);
        Integer round = suspects.get(item);
        if (round != null && !consumer.noAck() && !trials.containsKey(consumer)) {
            ElasticModel.require(round == 0 || !hasRetrial(nowMillis), "11: a second retrial", item.position);
            trials.put(consumer, new Trial(item, nowMillis + ALONE_MILLIS[round]));
        }
    }

    /** Ends a delivery's trial, and returns whether the message counts as the cause of its worker's death. */
    boolean endTrial(Unsettled one, Settlement how, long nowMillis) {
        Item item = one.item();
        Trial trial = trials.get(one.consumer());
        boolean wasTried = trial != null && trial.item == item && trials.remove(one.consumer(), trial);
        if (how != Settlement.DEPARTURE) {
            if (how == Settlement.DEFER) {
                item.isDeferred = true;
            } else if (how != Settlement.RELEASE) {
                suspects.remove(item);
            }
            return false;
        }
        Integer round = suspects.putIfAbsent(item, 0);
        boolean wasFetched = round != null && (one.consumer() == null || item.isDeferred);
        if (!(wasTried || wasFetched)) {
            return false;
        }
        boolean isConclusive = round >= (wasFetched || trial.untilMillis > nowMillis ? 1 : 2);
        suspects.put(item, isConclusive ? round : round + 1);
        return isConclusive;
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

    /** Forgets all delays and suspects, since a new leader knows only the pauses. */
    void restart() {
        release(AT_LIMIT - 1);
        suspects.clear();
        trials.clear();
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
