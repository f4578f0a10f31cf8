package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.TtlExtension;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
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
    private final TtlExtension ttlExtension;
    private final PauseRecords pauses;
    private final KeyStates states;
    private final int maxUnpacked;

    /** The postponed keys whose time has not come, apart from the packed ones. */
    private final Set<KeyState> notDue = new HashSet<>(0);

    /** The keys whose delays have an end, apart from the packed ones. */
    private final TreeSet<KeyState> scheduled = new TreeSet<>(BY_DUE_TIME);

    /** The keys that an operator has paused for a duration. */
    private final TreeSet<KeyState> timedPauses = new TreeSet<>(BY_END_OF_PAUSE);

    /** The keys whose suspects wait for a trial, each with the consumer that would have got it. */
    private final Map<KeyState, QueueConsumer> awaitingTurn = new LinkedHashMap<>(0);

    /** The keys whose last attempt was a trial in which the consumer went away. Only the statistics use it. */
    private final Set<KeyState> crashing = new HashSet<>(0);

    private int pausedKeys;
    private long nextDueMillis = QueueEntry.NEVER;

    /** How many of the scheduled keys could not be packed at the last attempt, at most. */
    private int unpackable;

    /** @param maxUnpacked beyond this many scheduled keys, it packs some */
    KeyTable(Backlog ready, TtlExtension ttlExtension, PauseRecords pauses, KeyStates states, int maxUnpacked) {
        this.ready = ready;
        this.ttlExtension = ttlExtension;
        this.pauses = pauses;
        this.states = states;
        this.maxUnpacked = maxUnpacked;
    }

    /** Finds a key, and unpacks it if necessary. Its state is valid until the next {@link #endDelays}. */
    @Nullable KeyState find(long id) {
        KeyState state = states.unpacked(id);
        return state == null ? unpack(id) : state;
    }

    /** Finds or adds a key, and makes it stuck. It stays until a change leaves it neither parked nor with a failing message. */
    KeyState stateOf(long id, byte[] key, long nowMillis) {
        KeyState state = find(id);
        if (state == null) {
            state = new KeyState(id, key, nowMillis);
            states.add(state);
        }
        states.setStuck(state, nowMillis);
        return state;
    }

    KeyState stateOf(QueueEntry entry, long nowMillis) {
        KeyState state = stateOf(idOf(entry), ready.keyOf(entry.message()), nowMillis);
        state.tenant = state.isDue ? state.tenant : ready.tenantOf(entry);
        return state;
    }

    /** Finds or adds a message's key, and makes the message its failing one unless an earlier message is. */
    KeyState failing(QueueEntry entry, long nowMillis) {
        KeyState state = stateOf(entry, nowMillis);
        if (state.position == KeyState.NO_MESSAGE || entry.position() < state.position) {
            state.follow(entry.position());
        }
        return state;
    }

    /**
     * As {@link #failing}, before a call of {@link #postpone}. A new key is not stuck even meanwhile, because other threads
     * would report that.
     */
    KeyState postponing(QueueEntry entry, long nowMillis) {
        long id = idOf(entry);
        if (find(id) != null) {
            return failing(entry, nowMillis);
        }
        KeyState state = new KeyState(id, ready.keyOf(entry.message()), nowMillis);
        state.tenant = ready.tenantOf(entry);
        state.follow(entry.position());
        state.isPostponed = true;
        states.add(state);
        return state;
    }

    /** The key whose failing message this is; null if there is none. */
    @Nullable KeyState failureOf(QueueEntry entry) {
        KeyState state = states.isEmpty() ? null : find(idOf(entry));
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

    /** The same for all keys that pass a test. */
    void forgetMessages(Predicate<KeyState> applies) {
        long[] ids = Stream.concat(states.unpacked(), states.packed().copies())
                .filter(applies)
                .mapToLong(KeyState::id)
                .toArray();
        Arrays.stream(ids).forEach(id -> forgetMessage(Objects.requireNonNull(find(id))));
    }

    // Delays.

    /** A past time if keys should be packed. */
    long nextDueMillis() {
        long millis = hasTooManyUnpacked()
                ? 0
                : Math.min(nextDueMillis, states.packed().nextDueMillis());
        return timedPauses.isEmpty() ? millis : Math.min(millis, timedPauses.first().pausedUntilMillis);
    }

    /** Delays a key for its message. No delay lasts beyond the message's expiry. */
    void delay(KeyState state, QueueEntry entry, long dueMillis) {
        setDue(state, Math.min(dueMillis, ttlExtension.applyTo(entry.expiresAtMillis())));
    }

    /** Lets a key wait for a time that a worker has chosen. Its message keeps its counts, but is no longer failing. */
    void postpone(KeyState state, QueueEntry entry, long dueMillis, StoredTimes times) {
        state.requeued(entry, Settlement.RETURN, StuckKey.Exemption.OUTCOME);
        state.isPostponed = !state.isRefusedAlone;
        crashing.remove(state);
        state.setOutage(null);
        delayByChoice(state, entry, dueMillis, times);
    }

    /** Delays a key until the time in its message's header. */
    void delayByChoice(KeyState state, QueueEntry entry, long dueMillis, StoredTimes times) {
        delay(state, entry, dueMillis);
        state.isDueByChoice = true;
        state.isDueBySystemClock = ChosenTimes.followsSystemClock(entry, times);
    }

    /** Ends the delays that are due, as far as the limit on due keys allows, and packs keys if there are too many. */
    void endDelays(long nowMillis) {
        PackedKeys packed = states.packed();
        while (Math.min(nextDueMillis, packed.nextDueMillis()) <= nowMillis) {
            if (packed.nextDueMillis() <= nextDueMillis) {
                endDelay(Objects.requireNonNull(unpack(packed.nextId())));
            } else if (packed.mayBecomeDue(scheduled.first()) || !mayPack(scheduled.first())) {
                endDelay(scheduled.first());
            } else {
                pack(scheduled.first());
            }
        }
        if (hasTooManyUnpacked()) {
            scheduled.descendingSet().stream()
                    .filter(this::mayPack)
                    .limit(scheduled.size() - maxUnpacked / 2)
                    .toList()
                    .forEach(this::pack);
            unpackable = scheduled.size() - maxUnpacked / 2;
        }
    }

    /** The key's outage may withhold it instead. */
    private void endDelay(KeyState state) {
        long dueMillis = state.dueMillis;
        if (state.outage == null) {
            release(state);
        } else {
            state.outage.retryWhenServed(state);
        }
        states.packed().setDue(state, !state.isPausedByOperator && state.position != KeyState.NO_MESSAGE);
        // A back-off is not the key's own delay, and does not list it as stuck, so its message keeps its age.
        boolean keepsAge = state.isPostponed && state.backOffs > 0;
        ready.delayEnded(state.id, keepsAge ? Long.MIN_VALUE : dueMillis, state.isPostponed);
    }

    /** Notes that a key's failing or postponed message is delivered. */
    void delivered(KeyState state) {
        states.packed().setDue(state, false);
        if (state.isOnlyPostponed() && !state.isDelayed()) {
            forgetMessage(state);
        }
    }

    /** Delays a key until an outage releases it. It is in that outage's set for as long as this delay lasts. */
    void withhold(KeyState state, Set<KeyState> withheld) {
        setDue(state, KeyState.AFTER_OUTAGE);
        state.withheldIn = withheld;
        withheld.add(state);
    }

    /**
     * Brings the later retries of some keys forward to this time, unless a consumer has chosen theirs.
     *
     * @param tenant the tenant of all keys that pass the test; null if that is not known
     */
    void shortenDelays(@Nullable Tenant tenant, long latestMillis, Predicate<KeyState> applies) {
        Predicate<KeyState> isShortened = state -> !state.isDueByChoice && applies.test(state);
        scheduled.descendingSet().stream()
                .takeWhile(state -> state.dueMillis > latestMillis)
                .filter(isShortened)
                .toList()
                .forEach(state -> setDue(state, latestMillis));
        if (states.packed().size() > states.packed().postponed()) {
            states.packed().shortenDelays(tenant, latestMillis, isShortened);
        }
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
            state.isDueBySystemClock = false;
        }
        state.dueMillis = dueMillis;
        state.isPausedByOperator = isPausedByOperator;
        if (!isPausedByOperator) {
            setEndOfPause(state, QueueEntry.NEVER);
        }
        if (state.isScheduled()) {
            scheduled.add(state);
        }
        if (state.isScheduled() || state.isPaused() || state.position == KeyState.NO_MESSAGE) {
            states.packed().setDue(state, false);
        }
        noteScheduled();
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
            states.remove(state);
        } else if (state.isPostponed && !state.isPaused()) {
            states.setPostponed(state);
            if (state.isDelayed()) {
                notDue.add(state);
            }
        }
    }

    // Packing. A packed key stays parked in the backlog.

    private boolean hasTooManyUnpacked() {
        return scheduled.size() - unpackable > maxUnpacked;
    }

    /**
     * The keys that are also in another collection, or wait for a worker's restart, are few. So are those that block others. If
     * one of those were packed, it would wait for the due keys to leave, which may in turn wait for it.
     */
    private boolean mayPack(KeyState state) {
        return !state.isPausedByOperator
                && state.endedConsumerAtMillis == QueueEntry.NEVER
                && !crashing.contains(state)
                && !awaitingTurn.containsKey(state)
                && !ready.isBlocking(state.id);
    }

    private void pack(KeyState state) {
        scheduled.remove(state);
        notDue.remove(state);
        states.pack(state);
        noteScheduled();
    }

    private @Nullable KeyState unpack(long id) {
        KeyState state = states.packed().unpack(id);
        if (state != null) {
            states.add(state);
            scheduled.add(state);
            if (state.isPostponed) {
                notDue.add(state);
            }
            noteScheduled();
        }
        return state;
    }

    private void noteScheduled() {
        nextDueMillis = scheduled.isEmpty() ? QueueEntry.NEVER : scheduled.first().dueMillis;
        unpackable = Math.min(unpackable, scheduled.size());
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
        states.unpacked().toList().forEach(this::save);
    }

    /**
     * Moves the waits that follow the system clock after a step. It only unparks a postponed key: its message's header has
     * the time, and parks the key again before a delivery.
     */
    void followClock(long stepMillis, long nowMillis) {
        pauses.followClock(stepMillis)
                .forEach(pause -> setEndOfPause(Objects.requireNonNull(find(pause.id())), pause.untilMillis()));
        forgetMessages(state -> state.isDueBySystemClock && state.dueMillis > nowMillis);
    }

    void clear() {
        states.clear();
        notDue.clear();
        scheduled.clear();
        timedPauses.clear();
        awaitingTurn.clear();
        crashing.clear();

        pausedKeys = 0;
        noteScheduled();
    }

    StuckFigures figures() {
        Backlog.Parked parked = ready.parked();
        return new StuckFigures(
                states.stuckCount(),
                0,
                false,
                null,
                crashing.size(),
                crashing.stream().anyMatch(state -> state.deliveryCount > 1),
                parked.keys(),
                pausedKeys,
                notDue.size() + states.packed().postponed(),
                parked.messages(),
                parked.heldBuckets(),
                states.oldestSinceMillis());
    }
}
