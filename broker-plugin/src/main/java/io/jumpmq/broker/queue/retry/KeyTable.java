package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a queue that fail, are postponed or are paused, and what each waits for. A key is parked in the {@link Backlog} exactly
 * while it is delayed or paused. A pause at the delivery limit is implemented as an endless delay.
 */
final class KeyTable implements Suspects.Turns {
    private static final Comparator<KeyState> BY_DUE_TIME =
            Comparator.<KeyState>comparingLong(state -> state.dueMillis).thenComparingLong(state -> state.id);

    private static final Comparator<KeyState> BY_END_OF_PAUSE =
            Comparator.<KeyState>comparingLong(state -> state.pausedUntilMillis).thenComparingLong(state -> state.id);

    private final Backlog ready;
    private final PauseRecords pauses;
    private final int keyBytes;
    private final Map<Long, KeyState> stuck = new LinkedHashMap<>();
    private final Map<Long, KeyState> view = Collections.unmodifiableMap(stuck);
    /** The keys that are not in {@link #stuck}, because they only have a postponed message. */
    private final Map<Long, KeyState> postponed = new LinkedHashMap<>(0);

    /** Those of them whose time has not come. The others only keep the counts of earlier failures. */
    private final Set<KeyState> notDue = new HashSet<>(0);

    private final TreeSet<KeyState> scheduled = new TreeSet<>(BY_DUE_TIME);

    /** The keys that an operator has paused for a duration. */
    private final TreeSet<KeyState> timedPauses = new TreeSet<>(BY_END_OF_PAUSE);

    /** The keys whose suspects wait for a trial, each with the consumer that would have got it. */
    private final Map<KeyState, QueueConsumer> awaitingTurn = new LinkedHashMap<>(0);

    /** The keys whose last attempt was a trial in which the consumer went away. Only the statistics use it. */
    private final Set<KeyState> crashing = new HashSet<>(0);

    private long footprint;
    private int pausedKeys;
    private long oldestSinceMillis = QueueEntry.NEVER;
    private long nextDueMillis = QueueEntry.NEVER;

    /** @param keyBytes the memory that each key takes, without its text */
    KeyTable(Backlog ready, PauseRecords pauses, int keyBytes) {
        this.keyBytes = keyBytes;
        this.ready = ready;
        this.pauses = pauses;
    }

    /** The stuck keys by id, the oldest first. */
    Map<Long, KeyState> stuck() {
        return view;
    }

    Stream<KeyState> all() {
        return Stream.concat(stuck.values().stream(), postponed.values().stream());
    }

    @Nullable KeyState find(long id) {
        KeyState state = stuck.get(id);
        return state == null ? postponed.get(id) : state;
    }

    /** Whether a key is parked already, or fewer than this many keys are. */
    boolean hasRoomFor(long id, int maxParkedKeys) {
        KeyState state = find(id);
        return (state != null && state.isParked()) || ready.parked().keys() < maxParkedKeys;
    }

    /** Finds or adds a key. It stays until a change leaves it neither parked nor with a failing message. */
    KeyState stateOf(long id, byte[] key, long nowMillis) {
        KeyState state = find(id);
        if (state == null) {
            state = new KeyState(id, key, nowMillis);
            footprint += keyBytes + state.key.length;
        }
        if (stuck.putIfAbsent(id, state) == null) {
            postponed.remove(id);
            state.sinceMillis = nowMillis;
            oldestSinceMillis = Math.min(oldestSinceMillis, nowMillis);
        }
        return state;
    }

    KeyState stateOf(QueueEntry entry, long nowMillis) {
        return stateOf(idOf(entry), ready.keyOf(entry.message()), nowMillis);
    }

    /** Finds or adds a message's key, and makes the message its failing one unless an earlier message is. */
    KeyState failing(QueueEntry entry, long nowMillis) {
        KeyState state = stateOf(entry, nowMillis);
        if (state.position == KeyState.NO_MESSAGE || entry.position() < state.position) {
            state.follow(entry.position());
        }
        return state;
    }

    /** The key whose failing message this is; null if there is none. */
    @Nullable KeyState failureOf(QueueEntry entry) {
        KeyState state = stuck.isEmpty() && postponed.isEmpty() ? null : find(idOf(entry));
        return state != null && state.position == entry.position() ? state : null;
    }

    private long idOf(QueueEntry entry) {
        return ready.keyId(entry.message(), entry.position());
    }

    /** Notes whether the last attempt of a key's failing message has crashed its consumer. */
    void setCrashing(KeyState state, boolean isCrashing) {
        if (isCrashing) {
            crashing.add(state);
        } else {
            crashing.remove(state);
        }
    }

    /** Ends a key's wait for its failing message. */
    void forgetMessage(KeyState state) {
        crashing.remove(state);
        state.follow(KeyState.NO_MESSAGE);
        state.setOutage(null);
        release(state);
    }

    // Delays.

    long nextDueMillis() {
        return timedPauses.isEmpty() ? nextDueMillis : Math.min(nextDueMillis, timedPauses.first().pausedUntilMillis);
    }

    /** Delays a key for its message. No delay lasts beyond the message's expiry. */
    void delay(KeyState state, QueueEntry entry, long dueMillis) {
        setDue(state, Math.min(dueMillis, entry.expiresAtMillis()));
    }

    /** Lets a key wait for a time that a worker has chosen. Its message keeps its counts, but is no longer failing. */
    void postpone(KeyState state, QueueEntry entry, long dueMillis) {
        state.requeued(entry, Settlement.RETURN, StuckKey.Exemption.OUTCOME);
        state.isPostponed = true;
        crashing.remove(state);
        state.setOutage(null);
        delay(state, entry, dueMillis);
        state.isDueByChoice = true;
    }

    /** Ends the delays that are due. A key's outage may withhold it instead. */
    void endDelays(long nowMillis) {
        while (!scheduled.isEmpty() && nextDueMillis <= nowMillis) {
            KeyState state = scheduled.first();
            if (state.isOnlyPostponed()) {
                forgetMessage(state);
            } else if (state.outage == null) {
                release(state);
            } else {
                state.outage.retryWhenServed(state);
            }
        }
    }

    /** Delays a key until an outage releases it. It is in that outage's set for as long as this delay lasts. */
    void withhold(KeyState state, Set<KeyState> withheld) {
        setDue(state, KeyState.AFTER_OUTAGE);
        state.withheldIn = withheld;
        withheld.add(state);
    }

    /** Brings the later retries of some keys forward to this time, unless a consumer has chosen theirs. */
    void shortenDelays(long latestMillis, Predicate<KeyState> applies) {
        scheduled.descendingSet().stream()
                .takeWhile(state -> state.dueMillis > latestMillis)
                .filter(state -> !state.isDueByChoice && applies.test(state))
                .toList()
                .forEach(state -> setDue(state, latestMillis));
    }

    /** See {@link Backlog#putFirst}. */
    boolean putFirst(KeyState state) {
        return ready.putFirst(state.id, state.position);
    }

    // Operators' pauses.

    /** Pauses a key, or changes the end of its pause. */
    void pause(KeyState state, long untilMillis) {
        setEndOfPause(state, untilMillis);
        set(state, state.dueMillis, true);
    }

    /** Ends the pauses whose duration has passed. A key's delay, or its pause at the delivery limit, stays. */
    void endPauses(long nowMillis) {
        while (!timedPauses.isEmpty() && timedPauses.first().pausedUntilMillis <= nowMillis) {
            set(timedPauses.first(), timedPauses.first().dueMillis, false);
        }
    }

    private void setEndOfPause(KeyState state, long untilMillis) {
        timedPauses.remove(state);
        state.pausedUntilMillis = untilMillis;
        if (untilMillis != QueueEntry.NEVER) {
            timedPauses.add(state);
        }
    }

    // Trials.

    /** Lets a delayed key's wait end early, when it is its suspect's turn. */
    void awaitTurn(KeyState state, QueueConsumer consumer) {
        awaitingTurn.put(state, consumer);
    }

    @Override
    public void ready(long position) {
        releaseFirst(awaitingTurn.keySet().stream().filter(state -> state.position == position));
    }

    /** Prefers a suspect for the same consumer, which has nothing else to finish. */
    @Override
    public void next(QueueConsumer consumer) {
        releaseFirst(Stream.concat(
                awaitingTurn.keySet().stream().filter(state -> consumer.equals(awaitingTurn.get(state))),
                awaitingTurn.keySet().stream()));
    }

    // Changing a key.

    private void releaseFirst(Stream<KeyState> states) {
        states.findFirst().ifPresent(state -> {
            release(state);
            putFirst(state); // Otherwise the consumer that has become idle for it would get other messages.
        });
    }

    void release(KeyState state) {
        setDue(state, KeyState.NOT_DELAYED);
    }

    void setDue(KeyState state, long dueMillis) {
        set(state, dueMillis, state.isPausedByOperator);
    }

    void set(KeyState state, long dueMillis, boolean isPausedByOperator) {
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
        if (dueMillis != state.dueMillis) {
            if (state.withheldIn != null) {
                state.withheldIn.remove(state);
                state.withheldIn = null;
            }
            awaitingTurn.remove(state);
            state.isDueByChoice = false;
        }
        state.dueMillis = dueMillis;
        state.isPausedByOperator = isPausedByOperator;
        if (!isPausedByOperator) {
            setEndOfPause(state, QueueEntry.NEVER);
        }
        if (state.isScheduled()) {
            scheduled.add(state);
        }
        nextDueMillis = scheduled.isEmpty() ? QueueEntry.NEVER : scheduled.first().dueMillis;
        pausedKeys += Boolean.compare(state.isPaused(), wasPaused);
        if (state.isParked() && !wasParked) {
            ready.park(state.id, isPausedByOperator);
        } else if (wasParked && !state.isParked()) {
            ready.unpark(state.id);
        }
    }

    /** Stores a key's pauses in the log, and takes the key off the stuck ones if it is no longer stuck. */
    private void save(KeyState state) {
        pauses.update(state);
        notDue.remove(state);
        if (!state.isParked() && state.position == KeyState.NO_MESSAGE) {
            postponed.remove(state.id);
            footprint -= keyBytes + state.key.length;
        } else if (state.isPostponed && !state.isPaused()) {
            postponed.put(state.id, state);
            if (state.isDelayed()) {
                notDue.add(state);
            }
        } else {
            return;
        }
        stuck.remove(state.id);
        oldestSinceMillis =
                stuck.isEmpty() ? QueueEntry.NEVER : stuck.values().iterator().next().sinceMillis;
    }

    // The log.

    void recovered(LogListener.Stored record) {
        pauses.recovered(record);
    }

    /** Applies the recovered pause records. A pause at the delivery limit ends if its message is gone. */
    void restorePauses() {
        for (PauseRecords.Pause pause : pauses.all()) {
            KeyState state = stateOf(pause.id(), pause.key(), pause.sinceMillis());
            if (pause.position() == KeyState.NO_MESSAGE) {
                setEndOfPause(state, pause.untilMillis());
                apply(state, state.dueMillis, true);
            } else if (ready.hasRecovered(pause.id(), pause.key(), pause.position())) {
                state.position = pause.position();
                state.acquiredCount = pause.attempts();
                apply(state, KeyState.AT_LIMIT, state.isPausedByOperator);
            }
        }
        List.copyOf(stuck.values()).forEach(this::save);
    }

    void clear() {
        stuck.clear();
        postponed.clear();
        notDue.clear();
        scheduled.clear();
        timedPauses.clear();
        awaitingTurn.clear();
        crashing.clear();
        footprint = 0;
        pausedKeys = 0;
        oldestSinceMillis = QueueEntry.NEVER;
        nextDueMillis = QueueEntry.NEVER;
    }

    long footprint() {
        return footprint;
    }

    StuckFigures figures() {
        Backlog.Parked parked = ready.parked();
        return new StuckFigures(
                stuck.size(),
                0,
                false,
                crashing.size(),
                parked.keys(),
                pausedKeys,
                notDue.size(),
                parked.messages(),
                parked.heldBuckets(),
                oldestSinceMillis);
    }
}
