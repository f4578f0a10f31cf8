package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ElasticModel.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.ElasticModel.Item;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.StuckKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongUnaryOperator;

/** The part of {@link ElasticModel} that knows which keys are parked, and until when. Its delays are linear. */
final class RetryModel {
    /** The queue offers a suspect that waits for a consumer or for another trial again after this time at the latest. */
    static final long SET_ASIDE_MILLIS = 1_000;

    private static final long AT_LIMIT = Long.MAX_VALUE;

    private record Wait(long position, long dueMillis) {}

    private final RetrySettings settings;
    private final int deliveryLimit;
    private final Map<Integer, Wait> waits = new HashMap<>();
    private final Set<Integer> paused = new HashSet<>();

    /** The keys that wait for a suspect's trial. The queue chooses them, and {@link #observe} checks its choice. */
    private final Map<Integer, Wait> setAside = new HashMap<>();

    /** The delays that apply only if the queue has stopped setting their keys aside earlier in the same call. */
    private final Map<Integer, List<Wait>> possibleWaits = new HashMap<>();

    RetryModel(RetrySettings settings, int deliveryLimit) {
        this.settings = settings;
        this.deliveryLimit = deliveryLimit;
    }

    boolean isParked(int key) {
        return waits.containsKey(key) || paused.contains(key) || setAside.containsKey(key);
    }

    int parkedKeys() {
        Set<Integer> parked = new HashSet<>(paused);
        parked.addAll(waits.keySet());
        parked.addAll(setAside.keySet());
        return parked.size();
    }

    int keysSetAside() {
        return setAside.size();
    }

    boolean isPaused(int key) {
        return paused.contains(key) || (waits.containsKey(key) && waits.get(key).dueMillis == AT_LIMIT);
    }

    boolean mustDie(Item item) {
        return item.failures > deliveryLimit && !settings.pausesAtLimit();
    }

    boolean isLastAttempt(Item item) {
        return item.failures >= deliveryLimit;
    }

    /**
     * Learns from the queue's list of parked keys which of them it has set aside, and checks that it may.
     *
     * @param maxSetAsideMillis gives how long the message at a position may be set aside; 0 unless it is a ready suspect
     */
    void observe(List<StuckKey> parked, LongUnaryOperator maxSetAsideMillis, long nowMillis) {
        Map<Integer, Wait> before = Map.copyOf(setAside);
        setAside.clear();
        for (StuckKey listed : parked) {
            int key = NumberedKeys.numberOf(new String(listed.key(), UTF_8));
            if (isParked(key)) {
                continue;
            }
            long dueMillis = nowMillis + listed.nextAttemptInMillis();
            Wait wait = new Wait(listed.position(), listed.state() == StuckKey.State.PAUSED ? AT_LIMIT : dueMillis);
            if (possibleWaits.getOrDefault(key, List.of()).contains(wait)) {
                waits.put(key, wait);
                continue;
            }
            // An earlier message that returns takes over the rest of the suspect's wait.
            Wait old = before.get(key);
            boolean isKnown = old != null && (wait.position < old.position || wait.equals(old));
            long maxMillis = maxSetAsideMillis.applyAsLong(wait.position);
            require(isKnown || maxMillis > 0, "9: parked without a reason", key);
            require(
                    wait.dueMillis <= nowMillis + Math.max(maxMillis, SET_ASIDE_MILLIS)
                            || (isKnown && wait.dueMillis == old.dueMillis),
                    "9: set aside for too long",
                    key);
            setAside.put(key, wait);
        }
        possibleWaits.clear();
    }

    void returned(Item item, Settlement how, long nowMillis) {
        boolean isNack = how == Settlement.NACK || how == Settlement.TIMEOUT;
        boolean failed = how == Settlement.REQUEUE || (isNack && settings.type() == RetrySettings.Type.DISABLED);
        item.failures += failed ? 1 : 0;
        if (how != Settlement.RELEASE && !isBehind(item, waits)) {
            waits.remove(item.key); // The earliest returned message alone decides how long its key waits.
        }
        if (how == Settlement.RELEASE || mustDie(item) || paused.contains(item.key) || isBehind(item, waits)) {
            return;
        }
        if (failed && item.failures > deliveryLimit) {
            delay(item, AT_LIMIT);
        } else if (settings.type() == RetrySettings.Type.ALL
                || settings.type() == (failed ? RetrySettings.Type.FAILED : RetrySettings.Type.RETURNED)) {
            long delay = Math.min(settings.maxMillis(), settings.minMillis() * Math.max(1, item.failures));
            delay(item, Math.min(nowMillis + delay, item.expiresAtMillis));
        }
    }

    /** Whether an item's key already waits for an earlier message. Then it keeps that wait. */
    private static boolean isBehind(Item item, Map<Integer, Wait> byKey) {
        return byKey.containsKey(item.key) && byKey.get(item.key).position < item.position;
    }

    private void delay(Item item, long dueMillis) {
        Wait wait = new Wait(item.position, dueMillis);
        if (isBehind(item, setAside)) {
            possibleWaits.computeIfAbsent(item.key, key -> new ArrayList<>()).add(wait);
        } else {
            waits.put(item.key, wait);
        }
    }

    void left(Item item) {
        waits.values().removeIf(wait -> wait.position == item.position);
    }

    /** Ends the delays that are due, and returns whether there were any. */
    boolean release(long nowMillis) {
        return waits.values().removeIf(wait -> wait.dueMillis <= nowMillis);
    }

    /** Forgets all delays, since a new leader knows only the pauses. */
    void restart() {
        release(AT_LIMIT - 1);
        setAside.clear();
    }

    Outcome retry(int key) {
        if (paused.contains(key)) {
            return Outcome.PAUSED;
        }
        Outcome outcome = isParked(key) ? Outcome.DONE : Outcome.NOT_PARKED;
        waits.remove(key);
        setAside.remove(key);
        return outcome;
    }

    /** Pauses a key. Its delay no longer matters, because resuming ends that too. */
    Outcome pause(int key, int maxParkedKeys) {
        if (!isParked(key) && parkedKeys() >= maxParkedKeys) {
            return Outcome.TOO_MANY_KEYS;
        }
        paused.add(key);
        waits.remove(key);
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
