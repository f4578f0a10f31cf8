package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.StuckKey.Exemption;
import java.util.Objects;

/** Decides whether a message that may end or hang its consumer goes out now, or lets other keys go first. */
final class Admissions {
    /** A suspect that waits for its trial is offered again after this time, if its turn has not come. */
    private static final long SET_ASIDE_MILLIS = 1_000;

    private static final long YIELD_MILLIS = 100;

    /** In this time after a back-off, about a hundred other messages can leave. */
    private static final long REFUSED_YIELD_MILLIS = 1_000;

    private final KeyTable keys;
    private final Suspects suspects;
    private final SuspectTenants tenants;
    private final FatalMessages fatal;
    private final Backlog ready;
    private final Chance chance;

    /** When the queue last got a consumer after having none. */
    private long consumedSinceMillis;

    Admissions(
            KeyTable keys,
            Suspects suspects,
            SuspectTenants tenants,
            FatalMessages fatal,
            Backlog ready,
            Chance chance) {
        this.keys = keys;
        this.suspects = suspects;
        this.tenants = tenants;
        this.fatal = fatal;
        this.ready = ready;
        this.chance = chance;
    }

    void firstConsumerAdded(long nowMillis) {
        consumedSinceMillis = nowMillis;
    }

    /** See {@code Deliveries.admit}. */
    boolean admit(QueueConsumer consumer, QueueEntry entry, RetrySettings retry, long nowMillis) {
        KeyState failing = entry.redelivered() ? keys.failureOf(entry) : null;
        if (failing != null
                && (yieldsAfterRestart(failing, entry, retry, nowMillis)
                        || yieldsToUntried(failing, entry, nowMillis)
                        || yieldsAfterBackOffs(failing, entry, nowMillis))) {
            return false;
        }
        long trialMillis = suspects.earliestTrialMillis(entry, nowMillis);
        if (trialMillis > nowMillis) {
            setAside(entry, trialMillis, nowMillis);
            return false;
        }
        boolean isTenantSuspected = suspects.suspectsTenantOf(entry) && !consumer.noAck();
        if (isTenantSuspected) {
            long restEndMillis = tenants.earliestTrialMillis(entry, consumedSinceMillis, retry.maxMillis());
            if (restEndMillis > nowMillis) {
                setTenantAside(entry, restEndMillis);
                return false;
            } else if (yieldsTenantTrial(entry, restEndMillis, nowMillis)) {
                return false;
            }
        }
        Suspects.Admission admission = suspects.admit(consumer, entry, nowMillis);
        if (admission != Suspects.Admission.DELIVER && isTenantSuspected) {
            setTenantAside(entry, nowMillis + SET_ASIDE_MILLIS);
        } else if (admission == Suspects.Admission.SET_ASIDE && !entry.relayed()) {
            keys.awaitTurn(setAside(entry, nowMillis + SET_ASIDE_MILLIS, nowMillis), consumer);
        } else if (admission == Suspects.Admission.DELIVER
                && failing != null
                && failing.exemption == Exemption.SUSPECT) {
            keys.forgetMessage(failing); // The key was stuck only because its message waited for a trial.
        }
        return admission == Suspects.Admission.DELIVER;
    }

    private void setTenantAside(QueueEntry entry, long dueMillis) {
        Objects.requireNonNull(tenants.tenantOf(entry)).awaitTrial(dueMillis);
    }

    private KeyState setAside(QueueEntry entry, long dueMillis, long nowMillis) {
        KeyState state = keys.stateOf(entry, nowMillis);
        if (state.position != entry.position() || state.isPostponed) {
            state.follow(entry.position());
            state.isPostponed = false;
            state.lastOutcome = Settlement.DEPARTURE;
            state.exemption = Exemption.SUSPECT;
        }
        keys.delay(state, entry, dueMillis);
        return state;
    }

    /**
     * Delays a message that has already ended a consumer, so that its tenant's other keys get the next trial; see
     * {@link FatalMessages}.
     *
     * @param restEndMillis since when the tenant may have its next trial
     */
    private boolean yieldsTenantTrial(QueueEntry entry, long restEndMillis, long nowMillis) {
        long dueMillis = restEndMillis + FailureBudget.MAX_PROBE_INTERVAL_MILLIS;
        if (dueMillis <= nowMillis || !fatal.awaitsTurn(entry)) {
            return false;
        } else if (!ready.hasOtherReadyKeys(entry)) {
            // The queue then offers the message whose turn it is, which may be this one.
            return fatal.giveSpareTurn(Objects.requireNonNull(tenants.tenantOf(entry)));
        }
        fatal.yielded(setAside(entry, dueMillis, nowMillis));
        return true;
    }

    /**
     * Delays a message that has ended a consumer for as long as it then took the queue to get its first consumer back.
     * Otherwise the retry delay would pass during each restart, and the message would end each new worker before it has
     * done anything else. A message yields once after each failure. The jitter separates it from a message that the
     * same worker had from another connection.
     */
    private boolean yieldsAfterRestart(KeyState state, QueueEntry entry, RetrySettings retry, long nowMillis) {
        if (state.endedConsumerAtMillis >= consumedSinceMillis) {
            return false;
        }
        long restartMillis = Math.min(consumedSinceMillis - state.endedConsumerAtMillis, retry.maxMillis());
        long dueMillis = consumedSinceMillis + retry.withJitter(restartMillis, chance.of(state.position, state.delays));
        state.endedConsumerAtMillis = QueueEntry.NEVER;
        if (dueMillis <= nowMillis || !retry.isEnabled()) {
            return false;
        }
        keys.delay(state, entry, dueMillis);
        return true;
    }

    /**
     * Briefly delays a retry while nothing succeeds, so that untried keys show first whether there is an outage. Otherwise a
     * few messages would occupy a small fleet. After each failure, a message yields to as many keys as that takes.
     */
    private boolean yieldsToUntried(KeyState state, QueueEntry entry, long nowMillis) {
        if (state.yields == OutageEvidence.MIN_KEYS
                || state.outage == null
                || !state.outage.needsOtherKeys(state)
                || !ready.hasOtherReadyKeys(entry)) {
            return false;
        }
        state.yields++;
        keys.delay(state, entry, nowMillis + YIELD_MILLIS);
        return true;
    }

    /**
     * Delays a message that has been refused twice, so that other keys show whether the service refuses them too. Otherwise
     * it would go first after each back-off, and begin the next before another message has left.
     */
    private boolean yieldsAfterBackOffs(KeyState state, QueueEntry entry, long nowMillis) {
        if (state.backOffs < 2 || !state.isPostponed || state.yields > 0 || !ready.hasOtherReadyKeys(entry)) {
            return false;
        }
        state.yields++;
        keys.delay(state, entry, nowMillis + REFUSED_YIELD_MILLIS);
        return true;
    }
}
