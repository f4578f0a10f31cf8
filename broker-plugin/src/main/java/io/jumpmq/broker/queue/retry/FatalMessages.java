package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The tenants' messages that have ended a consumer in a trial, and their share of a {@linkplain SuspectTenants suspected
 * tenant}'s trials. They yield to the tenant's other keys, one of which may be healthy and end the suspicion. But those
 * keys may never run out, so each of their trials can give one message its <i>turn</i>, which ends its yielding. The turns
 * go in the order of the messages' last trials.
 */
final class FatalMessages {
    /** A turn delays the healthy keys, so a message gets one only after this many trials of other keys. */
    private static final int PASSES_BEFORE_TURN = 6;

    private static final class Fatal {
        final Tenant tenant;
        final long keyId;
        final long position;

        /** How many trials of other keys it has waited for, up to {@link #PASSES_BEFORE_TURN}. */
        int passes;

        boolean hasTurn;

        /** The end of its key's delay when it last yielded. */
        long yieldsUntilMillis = KeyState.NOT_DELAYED;

        Fatal(Tenant tenant, long keyId, long position) {
            this.tenant = tenant;
            this.keyId = keyId;
            this.position = position;
        }
    }

    private final KeyTable keys;
    private final Backlog ready;

    /** In the order of their last trials. */
    private final Map<Long, Fatal> byPosition = new LinkedHashMap<>(0);

    FatalMessages(KeyTable keys, Backlog ready) {
        this.keys = keys;
        this.ready = ready;
    }

    // The outcomes of trials.

    /**
     * Notes that a message has ended the consumer of its trial.
     *
     * @param wasLimited whether its tenant had to wait for that trial, so that its messages competed for it
     */
    void endedConsumer(QueueEntry entry, Tenant tenant, boolean wasLimited) {
        long position = entry.position();
        if (byPosition.remove(position) == null && wasLimited) {
            List<Fatal> waiting = waitingOf(tenant);
            pass(waiting);
            putTurnsFirst(waiting);
        }
        byPosition.put(position, new Fatal(tenant, ready.keyId(entry.message(), position), position));
    }

    /**
     * Notes that a trial for which a tenant had to wait has ended its suspicion. Other messages may renew that before a
     * yielding one is due, so this trial counts too. No delay ends early, so that the healthy keys can catch up.
     */
    void acquitted(Tenant tenant) {
        pass(waitingOf(tenant));
    }

    private static void pass(List<Fatal> waiting) {
        waiting.forEach(fatal -> fatal.passes = Math.min(PASSES_BEFORE_TURN, fatal.passes + 1));
        giveTurn(waiting, PASSES_BEFORE_TURN);
    }

    // Yielding.

    /** Whether a message is one of them, and its turn has not come. */
    boolean awaitsTurn(QueueEntry entry) {
        Fatal fatal = byPosition.get(entry.position());
        return fatal != null && !fatal.hasTurn;
    }

    /** Notes that a key is delayed because its message yields. That delay can end early, unlike a retry delay. */
    void yielded(KeyState state) {
        Fatal fatal = byPosition.get(state.position);
        if (fatal != null) {
            fatal.yieldsUntilMillis = state.dueMillis;
        }
    }

    // Turns.

    /** Gives a turn at once, because no other key wants a tenant's trial. Returns false if no message can take one. */
    boolean giveSpareTurn(Tenant tenant) {
        List<Fatal> waiting = waitingOf(tenant);
        boolean isGiven = giveTurn(waiting, 0);
        if (isGiven) {
            putTurnsFirst(waiting);
        }
        return isGiven;
    }

    /** It skips a message that has its turn already, because something else may keep that one from its trial. */
    private static boolean giveTurn(List<Fatal> waiting, int minPasses) {
        Optional<Fatal> next = waiting.stream()
                .filter(fatal -> !fatal.hasTurn && fatal.passes >= minPasses)
                .findFirst();
        next.ifPresent(fatal -> fatal.hasTurn = true);
        return next.isPresent();
    }

    /** Otherwise the keys of another consumer could always be offered before a message whose turn has come. */
    private void putTurnsFirst(List<Fatal> waiting) {
        for (Fatal fatal : waiting) {
            KeyState state = fatal.hasTurn ? keys.find(fatal.keyId) : null;
            if (state != null) {
                keys.release(state);
                keys.putFirst(state);
            }
        }
    }

    /** A tenant's messages that wait only for a trial. */
    private List<Fatal> waitingOf(Tenant tenant) {
        return byPosition.values().stream()
                .filter(fatal -> fatal.tenant.equals(tenant) && waitsOnlyForTrial(fatal, keys.find(fatal.keyId)))
                .toList();
    }

    /** @param state null if the key is not stuck, as before a trial that is repeated */
    private static boolean waitsOnlyForTrial(Fatal fatal, @Nullable KeyState state) {
        return state == null
                || (state.position == fatal.position
                        && !state.isPaused()
                        && (!state.isDelayed() || state.dueMillis == fatal.yieldsUntilMillis));
    }

    // Messages that leave.

    void forget(long position) {
        byPosition.remove(position);
    }

    void forget(LongPredicate hasLeft) {
        byPosition.keySet().removeIf(hasLeft::test);
    }

    int size() {
        return byPosition.size();
    }
}
