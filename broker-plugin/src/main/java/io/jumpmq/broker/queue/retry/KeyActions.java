package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import java.util.function.BooleanSupplier;

/** What operators do to a key's delay and pause; see {@link KeyOperations.Action}. */
public final class KeyActions {
    private final KeyTable keys;
    private final Suspects suspects;
    private final KeyStates states;
    private final BooleanSupplier hasKeyMemory;

    KeyActions(KeyTable keys, KeyStates states, Suspects suspects, BooleanSupplier hasKeyMemory) {
        this.states = states;
        this.hasKeyMemory = hasKeyMemory;
        this.keys = keys;
        this.suspects = suspects;
    }

    public Outcome retry(long id) {
        KeyState state = keys.find(id);
        if (state == null) {
            return Outcome.NOT_PARKED;
        } else if (state.isPausedByOperator) {
            return Outcome.PAUSED;
        }
        boolean wasParked = state.isParked();
        if (wasParked) {
            endWaits(state);
        }
        state.yields = OutageEvidence.MIN_KEYS;
        // A key that is no longer parked may still wait for a probe, behind the untried keys.
        Outage outage = state.outage;
        boolean goesFirst = outage != null && outage.isProbing() && keys.putFirst(state);
        if (!wasParked && !goesFirst) {
            return Outcome.NOT_PARKED;
        } else if (outage != null) {
            outage.allowOne();
        }
        return Outcome.DONE;
    }

    /** As {@link #retry}, for one of many keys. A packed key stays so, and follows as the consumers take the others. */
    public void retryInTurn(long id, long nowMillis) {
        if (!states.packed().shortenDelay(id, nowMillis)) {
            retry(id);
        }
    }

    public Outcome pause(long id, byte[] key, long untilMillis, long nowMillis) {
        KeyState known = keys.find(id);
        if ((known == null || !known.isParked()) && !hasKeyMemory.getAsBoolean()) {
            return Outcome.TOO_MANY_KEYS;
        }
        keys.pause(keys.stateOf(id, key, nowMillis), untilMillis);
        return Outcome.DONE;
    }

    public Outcome resume(long id) {
        KeyState state = keys.find(id);
        if (state == null || !state.isPaused()) {
            return Outcome.NOT_PARKED;
        } else if (state.isDueByChoice) {
            keys.set(state, state.dueMillis, false); // The time is also in the log, from which only a retry removes it.
        } else {
            endWaits(state);
        }
        return Outcome.DONE;
    }

    private void endWaits(KeyState state) {
        state.endedConsumerAtMillis = QueueEntry.NEVER;
        suspects.endWait(state.position);
        keys.set(state, KeyState.NOT_DELAYED, false);
    }
}
