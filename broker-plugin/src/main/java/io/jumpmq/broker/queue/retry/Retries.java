package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a requeued message is delivered again, and remembers the keys that fail or are paused. A key is parked
 * in the {@link Backlog} exactly while it is delayed or paused. A pause at the delivery limit is implemented as an
 * endless delay. Reasons: {@code docs/decisions/0018-retries.md}.
 */
public final class Retries {
    /** The memory of a stuck key, here and in the backlog, without its text. */
    public static final int KEY_BYTES = 280;

    /** Who has received a delivery. */
    public enum Recipient {
        CONSUMER,
        /**
         * A {@code basic.get}. Tools also use that to inspect messages, so such a requeue without a delay does not list
         * the key as stuck.
         */
        GET,
        /** Another queue's consumer, because this queue retires. */
        RELAY
    }

    private static final Comparator<KeyState> BY_DUE_TIME =
            Comparator.<KeyState>comparingLong(state -> state.dueMillis).thenComparingLong(state -> state.id);

    private final Backlog ready;
    private final QueueStorage storage;
    private final PauseRecords pauses;
    private final Suspects suspects;

    /** The stuck keys by id, the oldest first. */
    private final Map<Long, KeyState> stuck = new LinkedHashMap<>();

    private final TreeSet<KeyState> scheduled = new TreeSet<>(BY_DUE_TIME);
    private QueueSettings settings;
    private long footprint;
    private int pausedKeys;
    private long oldestSinceMillis = QueueEntry.NEVER;
    private long nextDueMillis = QueueEntry.NEVER;

    /** @param resume receives each consumer that may take messages again */
    public Retries(QueueSettings settings, Backlog ready, QueueStorage storage, Consumer<QueueConsumer> resume) {
        this.suspects = new Suspects(resume);
        this.settings = settings;
        this.ready = ready;
        this.storage = storage;
        this.pauses = new PauseRecords(storage.states(), settings.durable());
    }

    /** Applies new settings. They shorten the delays that exceed the new maximum. */
    public void adopt(QueueSettings next, long nowMillis) {
        settings = next;
        long latestMillis = nowMillis + (next.retry().isEnabled() ? next.retry().maxMillis() : 0);
        while (!scheduled.isEmpty() && scheduled.last().dueMillis > latestMillis) {
            setDue(scheduled.last(), latestMillis);
        }
    }

    // Messages.

    /**
     * Counts a requeued delivery, and puts its message back into the backlog. Returns false instead if the message has
     * exceeded the delivery limit and must be dead-lettered.
     */
    public boolean restore(QueueEntry entry, Settlement how, Recipient recipient, long deliveryLimit, long nowMillis) {
        if (how == Settlement.RELEASE) {
            entry.markPossiblyAcquired();
            suspects.released(entry);
            restoreBlameless(entry);
            return true;
        }
        RetrySettings retry = settings.retry();
        boolean repeats = entry.redelivered() && recipient != Recipient.GET;
        entry.countReturn();
        if (!how.isDeathOfWorker() || !triesSuspects(deliveryLimit)) {
            suspects.forget(entry);
        } else if (!suspects.accuse(entry, how, recipient != Recipient.CONSUMER)) {
            restoreBlameless(entry);
            return true;
        }
        boolean failed = how.isFailure(retry);
        if (failed) {
            entry.countFailure();
        }
        boolean isOverLimit = failed && entry.deliveryCount() > deliveryLimit;
        if (isOverLimit && !retry.pausesAtLimit()) {
            return false;
        }
        storage.requeued(entry, failed && settings.countsDeliveries());
        if (retry.delays(failed) || isOverLimit) {
            delay(entry, failed, isOverLimit, nowMillis);
            ready.restoreParked(entry);
        } else {
            if (repeats) {
                noteRedelivery(entry, failed, nowMillis);
            }
            ready.restoreBehind(entry);
        }
        return true;
    }

    /**
     * Whether messages that are {@linkplain Suspects suspected} of crashing a consumer are delivered alone. That costs
     * throughput, so it is done only if a failure causes a delay or counts towards a delivery limit.
     */
    private boolean triesSuspects(long deliveryLimit) {
        return settings.isolatesFailures() && (settings.retry().isEnabled() || deliveryLimit < Integer.MAX_VALUE);
    }

    private void restoreBlameless(QueueEntry entry) {
        storage.requeued(entry, false);
        ready.restore(entry);
    }

    public Suspects suspects() {
        return suspects;
    }

    /**
     * Delays a requeued message's key, or pauses it at the delivery limit. A key that is already delayed for an earlier
     * message keeps that delay. No delay lasts beyond the message's expiry.
     */
    private void delay(QueueEntry entry, boolean failed, boolean isAtLimit, long nowMillis) {
        KeyState state = stateOf(idOf(entry), ready.keyOf(entry.message()), nowMillis);
        if (!state.isDelayed() || entry.position() <= state.position) {
            follow(state, entry, failed);
            long dueMillis = nowMillis + settings.retry().delayMillis(entry.deliveryCount(), state.delays++);
            setDue(state, isAtLimit ? KeyState.AT_LIMIT : Math.min(dueMillis, entry.expiresAtMillis()));
        }
    }

    /** Lists the key of a repeatedly requeued message as stuck, for operators. */
    private void noteRedelivery(QueueEntry entry, boolean failed, long nowMillis) {
        long id = idOf(entry);
        if (stuck.size() < KeyOperations.MAX_PARKED_KEYS || stuck.containsKey(id)) {
            KeyState state = stateOf(id, ready.keyOf(entry.message()), nowMillis);
            if (state.position == KeyState.NO_MESSAGE || (!state.isDelayed() && entry.position() <= state.position)) {
                follow(state, entry, failed);
            }
        }
    }

    private static void follow(KeyState state, QueueEntry entry, boolean failed) {
        if (state.position != entry.position()) {
            state.position = entry.position();
            state.delays = 0;
        }
        state.acquiredCount = entry.acquiredCount();
        state.deliveryCount = entry.deliveryCount();
        state.isUncounted = !failed;
    }

    /** Restores a message's delivery counts just before it is delivered. They are lost if the message was paged out. */
    public void recall(QueueEntry entry) {
        suspects.recall(entry);
        KeyState state = failureOf(entry);
        if (state != null) {
            entry.raiseCounts(state.acquiredCount, state.deliveryCount);
        }
    }

    /** Forgets a message that has left the queue, so that its key no longer waits for it. */
    public void forget(QueueEntry entry) {
        suspects.forget(entry);
        KeyState state = failureOf(entry);
        if (state != null) {
            forgetMessage(state);
        }
    }

    /** Forgets all messages whose positions match the predicate. */
    public void forget(LongPredicate hasLeft) {
        suspects.forget(hasLeft);
        stuck.values().stream()
                .filter(state -> hasLeft.test(state.position))
                .toList()
                .forEach(this::forgetMessage);
    }

    private void forgetMessage(KeyState state) {
        state.position = KeyState.NO_MESSAGE;
        state.acquiredCount = 0;
        state.isUncounted = false;
        setDue(state, KeyState.NOT_DELAYED);
    }

    private @Nullable KeyState failureOf(QueueEntry entry) {
        KeyState state = stuck.isEmpty() ? null : stuck.get(idOf(entry));
        return state != null && state.position == entry.position() ? state : null;
    }

    private long idOf(QueueEntry entry) {
        return ready.keyId(entry.message(), entry.position());
    }

    // Timers.

    public long nextDueMillis() {
        return Math.min(nextDueMillis, suspects.nextTimeoutMillis());
    }

    /**
     * Ends the retry delays that are due, and times out the deliveries of messages that are suspected of crashing a
     * consumer.
     */
    public void release(long nowMillis) {
        suspects.timeOut(nowMillis);
        while (!scheduled.isEmpty() && nextDueMillis <= nowMillis) {
            setDue(scheduled.first(), KeyState.NOT_DELAYED);
        }
    }

    // Operators: see KeyOperations.Action.

    public Outcome retry(long id) {
        KeyState state = stuck.get(id);
        if (state == null || !state.isParked()) {
            return Outcome.NOT_PARKED;
        } else if (state.isPausedByOperator) {
            return Outcome.PAUSED;
        }
        setDue(state, KeyState.NOT_DELAYED);
        return Outcome.DONE;
    }

    public Outcome pause(long id, byte[] key, long nowMillis) {
        KeyState known = stuck.get(id);
        if ((known == null || !known.isParked()) && ready.parked().keys() >= KeyOperations.MAX_PARKED_KEYS) {
            return Outcome.TOO_MANY_KEYS;
        }
        KeyState state = stateOf(id, key, nowMillis);
        set(state, state.dueMillis, true);
        return Outcome.DONE;
    }

    public Outcome resume(long id) {
        KeyState state = stuck.get(id);
        if (state == null || !state.isPaused()) {
            return Outcome.NOT_PARKED;
        }
        set(state, KeyState.NOT_DELAYED, false);
        return Outcome.DONE;
    }

    // The log.

    /** Restores a key's pause from a record in the log. */
    public void recovered(LogListener.Stored record) {
        pauses.recovered(record);
    }

    /**
     * Applies the recovered pause records, once the backlog has recovered. A pause at the delivery limit ends if its
     * message is gone.
     */
    public void restorePauses() {
        for (PauseRecords.Pause pause : pauses.all()) {
            KeyState state = stateOf(pause.id(), pause.key(), pause.sinceMillis());
            if (pause.position() == KeyState.NO_MESSAGE) {
                apply(state, state.dueMillis, true);
            } else if (ready.hasRecovered(pause.id(), pause.position())) {
                state.position = pause.position();
                state.acquiredCount = pause.attempts();
                apply(state, KeyState.AT_LIMIT, state.isPausedByOperator);
            }
        }
        List.copyOf(stuck.values()).forEach(this::save);
    }

    // Maintaining the map of stuck keys.

    private KeyState stateOf(long id, byte[] key, long nowMillis) {
        KeyState state = stuck.get(id);
        if (state == null) {
            state = new KeyState(id, key, nowMillis);
            stuck.put(id, state);
            footprint += KEY_BYTES + state.key.length;
            oldestSinceMillis = Math.min(oldestSinceMillis, nowMillis);
        }
        return state;
    }

    private void setDue(KeyState state, long dueMillis) {
        set(state, dueMillis, state.isPausedByOperator);
    }

    private void set(KeyState state, long dueMillis, boolean isPausedByOperator) {
        apply(state, dueMillis, isPausedByOperator);
        save(state);
    }

    /**
     * Sets a key's delay and pause, and parks or unparks it in the backlog. Every delay and pause begins and ends here.
     */
    private void apply(KeyState state, long dueMillis, boolean isPausedByOperator) {
        boolean wasParked = state.isParked();
        boolean wasPaused = state.isPaused();
        scheduled.remove(state);
        state.dueMillis = dueMillis;
        state.isPausedByOperator = isPausedByOperator;
        if (state.isScheduled()) {
            scheduled.add(state);
        }
        nextDueMillis = scheduled.isEmpty() ? QueueEntry.NEVER : scheduled.first().dueMillis;
        pausedKeys += Boolean.compare(state.isPaused(), wasPaused);
        if (state.isParked() && !wasParked) {
            ready.park(state.id);
        } else if (wasParked && !state.isParked()) {
            ready.unpark(state.id);
        }
    }

    /** Stores a key's pauses in the log, and forgets the key if it is no longer stuck. */
    private void save(KeyState state) {
        pauses.update(state);
        if (!state.isParked() && state.position == KeyState.NO_MESSAGE) {
            stuck.remove(state.id);
            footprint -= KEY_BYTES + state.key.length;
            oldestSinceMillis = stuck.isEmpty()
                    ? QueueEntry.NEVER
                    : stuck.values().iterator().next().sinceMillis;
        }
    }

    /** Called when the queue is deleted, or stops on this node. */
    public void close() {
        suspects.close();
        stuck.clear();
        scheduled.clear();
        footprint = 0;
        pausedKeys = 0;
        oldestSinceMillis = QueueEntry.NEVER;
        nextDueMillis = QueueEntry.NEVER;
    }

    /** The stuck keys by id, the oldest first. */
    public Map<Long, KeyState> stuck() {
        return Collections.unmodifiableMap(stuck);
    }

    public long footprint() {
        return footprint + suspects.footprint();
    }

    /** Returns the statistics of stuck keys. Any thread may call it, and the values may be slightly stale. */
    public StuckFigures figures() {
        Backlog.Parked parked = ready.parked();
        return new StuckFigures(
                stuck.size(), parked.keys(), pausedKeys, parked.messages(), parked.heldBuckets(), oldestSinceMillis);
    }
}
