package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stats.Failures;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.StuckKey.Exemption;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.metrics.QueueEvent;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a requeued message is delivered again, and what the attempt costs it. {@link Suspects} decides that
 * for a departure, and {@link Outage} recognises when no message is to blame. Reasons: {@code docs/decisions/0018-retries.md}.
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

    /**
     * The circumstances of a requeue.
     *
     * @param older how many older deliveries of the same client are requeued with this one
     * @param count how many are requeued together
     */
    public record Requeue(Settlement how, Recipient recipient, int older, int count, long deliveryLimit) {}

    /** What an unsuccessful attempt costs its message. */
    private enum Cost {
        /** The attempt does not count towards the delivery limit. */
        RETURN,
        FAILURE,
        /** The attempt does not count, and the retry waits for the end of an outage. */
        WAIT_FOR_SERVICE,
        /**
         * The attempt does not count, because the end of an outage has brought it forward. A flapping service would
         * otherwise use up a message's attempts in seconds. A new leader also retries at once, and must not
         * give up a message before it has had the chance to recognise an outage.
         */
        EARLY_RETRY,
        /** The message has reached the delivery limit, and its key waits for an operator. */
        PAUSE,
        DEAD_LETTER
    }

    /** A suspect that waits for its trial is offered again after this time, if its turn has not come. */
    private static final long SET_ASIDE_MILLIS = 1_000;

    /** Each hang may cost a consumer or one of its threads, so a message gets fewer timeouts than other failures. */
    private static final int MAX_TIMEOUTS = 2;

    private static final long YIELD_MILLIS = 100;

    private final Backlog ready;
    private final QueueStorage storage;
    private final KeyTable keys;
    private final QueueOutput output;
    private final Suspects suspects;
    private final Outage outage = new Outage();
    private final OutageThrottle throttle;
    private final ChosenTimes chosenTimes = new ChosenTimes();

    private QueueSettings settings;
    private long failedAttempts;
    private long timeouts;

    /** When the queue last got a consumer after having none. */
    private long consumedSinceMillis;

    public Retries(
            QueueSettings settings,
            Backlog ready,
            QueueStorage storage,
            ConsumerControl consumers,
            QueueOutput output) {
        this.throttle = new OutageThrottle(consumers);
        this.output = output;
        this.settings = settings;
        this.ready = ready;
        this.storage = storage;
        this.keys = new KeyTable(ready, new PauseRecords(storage.states(), settings.durable()));
        this.suspects = new Suspects(consumers::resume, keys);
    }

    /** Applies new settings. They shorten the delays that exceed the new maximum. */
    public void adopt(QueueSettings next, long nowMillis) {
        settings = next;
        long latestMillis = nowMillis + (next.retry().isEnabled() ? next.retry().maxMillis() : 0);
        keys.shortenDelays(latestMillis);
        if (!next.retry().incidents().probesOutages()) {
            stopProbes();
        }
    }

    // Deliveries.

    /** Notes that the queue has a consumer after having none. */
    public void firstConsumerAdded(long nowMillis) {
        consumedSinceMillis = nowMillis;
    }

    /** See {@code Deliveries.admit}. */
    public boolean admit(QueueConsumer consumer, QueueEntry entry, long nowMillis) {
        if (entry.redelivered() && (yieldsAfterRestart(entry, nowMillis) || yieldsToOtherKeys(entry, nowMillis))) {
            return false;
        }
        Suspects.Admission admission = suspects.admit(consumer, entry, nowMillis);
        if (admission == Suspects.Admission.SET_ASIDE && !entry.relayed()) {
            KeyState state = stateOf(entry, nowMillis);
            if (state.position != entry.position()) {
                state.follow(entry.position());
                state.lastOutcome = Settlement.DEPARTURE;
                state.exemption = Exemption.SUSPECT;
            }
            delay(state, entry, nowMillis + SET_ASIDE_MILLIS);
            keys.awaitTurn(state, consumer);
        } else if (admission == Suspects.Admission.DELIVER && entry.redelivered()) {
            KeyState state = failureOf(entry);
            if (state != null && state.exemption == Exemption.SUSPECT) {
                keys.forgetMessage(state); // The key was stuck only because its message waited for a trial.
            }
        }
        return admission == Suspects.Admission.DELIVER;
    }

    /**
     * Delays a message that has ended a consumer for as long as it then took the queue to get its first consumer back.
     * Otherwise the retry delay would pass during each restart, and the message would end each new worker before it has
     * done anything else. A message yields once after each failure.
     */
    private boolean yieldsAfterRestart(QueueEntry entry, long nowMillis) {
        KeyState state = failureOf(entry);
        if (state == null || state.endedConsumerAtMillis >= consumedSinceMillis) {
            return false;
        }
        long restartMillis = consumedSinceMillis - state.endedConsumerAtMillis;
        long dueMillis =
                consumedSinceMillis + Math.min(restartMillis, settings.retry().maxMillis());
        state.endedConsumerAtMillis = QueueEntry.NEVER;
        if (dueMillis <= nowMillis || !settings.retry().isEnabled()) {
            return false;
        }
        delay(state, entry, dueMillis);
        return true;
    }

    /**
     * Briefly delays a message whose next timeout would be its last, so that other keys show first whether there is an
     * outage. Otherwise the oldest messages would occupy a small fleet until they reach the limit. A message yields once
     * after each timeout in the queue.
     */
    private boolean yieldsToOtherKeys(QueueEntry entry, long nowMillis) {
        KeyState state = failureOf(entry);
        if (state == null
                || state.timeouts == 0
                || state.timeoutsAtYield == timeouts
                || !settings.retry().incidents().probesOutages()
                || !outage.mayExplain(state)) {
            return false;
        }
        state.timeoutsAtYield = timeouts;
        delay(state, entry, nowMillis + YIELD_MILLIS);
        return true;
    }

    /** Counts a delivery to a consumer against the limit that applies during and after an outage. */
    public void delivered(QueueConsumer consumer) {
        if (consumer.noAck()) {
            outage.succeeded(null);
            if (throttle.isProbing() || throttle.isRecovering()) {
                stopProbes();
            }
        }
        throttle.delivered();
    }

    /**
     * Notes a success. After an outage, all retries become due. A get says nothing about the service, because operators
     * remove and move messages that way. During an outage it only frees one more key, so that gets can empty the queue.
     */
    public void acknowledged(QueueEntry entry, Recipient recipient, long nowMillis) {
        if (recipient == Recipient.GET) {
            if (throttle.isProbing()) {
                keys.releaseProbe();
            }
            return;
        } else if (throttle.isProbing() && outage.isOutdated(nowMillis - entry.unsettledMillis(nowMillis))) {
            return;
        }
        outage.succeeded(entry.redelivered() ? failureOf(entry) : null);
        if (throttle.isProbing()) {
            throttle.beginRecovery(nowMillis);
            keys.releaseWithheld();
            keys.shortenDelays(nowMillis);
        }
    }

    private void stopProbes() {
        throttle.stop();
        keys.releaseWithheld();
    }

    /** Notes the time for the retry, if a consumer chooses one by the annotations of a delivery that it requeues. */
    public void annotating(QueueEntry entry, MessageHeader annotated) {
        chosenTimes.note(entry, annotated);
    }

    // Requeued messages.

    /**
     * Counts a requeued delivery, and puts its message back into the backlog. Returns false instead if the message has
     * exceeded the delivery limit and must be dead-lettered.
     */
    public boolean restore(QueueEntry entry, Requeue requeue, long nowMillis) {
        long chosenMillis = chosenTimes.take(entry, nowMillis);
        if (isBlameless(entry, requeue)) {
            entry.markPossiblyAcquired();
            storage.requeued(entry, false);
            ready.restore(entry);
            return true;
        }
        KeyState state = stateOf(entry, nowMillis);
        // Only a message that times out or is requeued repeatedly is listed as stuck if it does not wait.
        boolean isListed = state.position == entry.position()
                || ((requeue.how == Settlement.TIMEOUT || (entry.redelivered() && requeue.recipient != Recipient.GET))
                        && keys.all().size() <= KeyOperations.MAX_PARKED_KEYS);
        if (state.position == KeyState.NO_MESSAGE || entry.position() < state.position) {
            state.follow(entry.position());
        }
        Cost cost = count(entry, state, requeue, nowMillis);
        if (cost == Cost.DEAD_LETTER) {
            return false;
        }
        boolean failed = cost == Cost.FAILURE || cost == Cost.PAUSE;
        storage.requeued(entry, failed && settings.countsDeliveries());
        boolean waits = cost == Cost.PAUSE
                || cost == Cost.WAIT_FOR_SERVICE
                || chosenMillis != ChosenTimes.NONE
                || settings.retry().delays(failed || cost == Cost.EARLY_RETRY);
        // A key that is already delayed for an earlier message keeps that delay.
        if (state.position == entry.position() || (waits && !state.isDelayed())) {
            Exemption uncounted =
                    cost == Cost.WAIT_FOR_SERVICE || cost == Cost.EARLY_RETRY ? Exemption.OUTAGE : Exemption.OUTCOME;
            state.requeued(entry, requeue.how, failed ? null : uncounted);
            if (waits) {
                park(state, entry, cost, chosenMillis, nowMillis);
            } else if (!isListed) {
                keys.forgetMessage(state);
            }
        }
        if (waits) {
            ready.restoreParked(entry);
        } else {
            ready.restoreBehind(entry);
        }
        return true;
    }

    /** Counts an unsuccessful attempt for its message, and as evidence of an outage. */
    private Cost count(QueueEntry entry, KeyState state, Requeue requeue, long nowMillis) {
        RetrySettings retry = settings.retry();
        boolean isTimeout = requeue.how == Settlement.TIMEOUT && settings.elastic() != null;
        failedAttempts += requeue.recipient == Recipient.CONSUMER ? 1 : 0;
        if (isTimeout) {
            timeouts++;
            output.report(new QueueEvent.DeliveryTimedOut(state.key));
        }
        boolean countsTimeout = isTimeout && retry.incidents().limitsTimeouts() && state.position == entry.position();
        boolean isLastTimeout = countsTimeout && state.timeouts + 1 >= MAX_TIMEOUTS;
        boolean isFailure = requeue.how.isFailure(retry);
        boolean isLastFailure = isFailure && entry.deliveryCount() >= requeue.deliveryLimit;
        boolean hasInheritedFailures = entry.deliveryCount() > 0 && state.successesAtFirstFailure < 0;
        boolean isEarly = retry.incidents().probesOutages()
                && ((isLastFailure && hasInheritedFailures)
                        || (isFailure && !isTimeout && outage.hasEndedSince(state)));
        entry.countReturn();
        if (requeue.recipient != Recipient.GET) {
            if (isInOutage(entry, state, isLastTimeout || isLastFailure, nowMillis)) {
                return Cost.WAIT_FOR_SERVICE;
            } else if (isEarly) {
                return Cost.EARLY_RETRY;
            }
        }
        state.timeouts += countsTimeout ? 1 : 0;
        if (isFailure) {
            entry.countFailure();
        }
        if (!isLastFailure && !isLastTimeout) {
            return isFailure ? Cost.FAILURE : Cost.RETURN;
        }
        // The user has not set the limit on timeouts, so reaching it must not drop a message.
        boolean wouldDropUnasked = !isLastFailure && settings.deadLetterExchange() == null;
        return retry.pausesAtLimit() || wouldDropUnasked ? Cost.PAUSE : Cost.DEAD_LETTER;
    }

    private void park(KeyState state, QueueEntry entry, Cost cost, long chosenMillis, long nowMillis) {
        RetrySettings retry = settings.retry();
        if (cost == Cost.PAUSE) {
            keys.setDue(state, KeyState.AT_LIMIT);
        } else if (chosenMillis != ChosenTimes.NONE) {
            delay(state, entry, Math.max(chosenMillis, nowMillis + retry.floorMillis()));
            state.isDueByChoice = true;
        } else if (cost == Cost.WAIT_FOR_SERVICE) {
            keys.setDue(state, KeyState.AFTER_OUTAGE);
        } else {
            double chance = new SplittableRandom(state.id + state.position + state.delays).nextDouble();
            long delayMillis = retry.delayMillis(state.deliveryCount, state.delays++);
            delay(state, entry, nowMillis + retry.withJitter(delayMillis, chance));
            // A queue without jitter promises exact delays.
            if (state.lastOutcome == Settlement.DEPARTURE && retry.incidents().hasJitter()) {
                state.endedConsumerAtMillis = nowMillis;
            }
        }
    }

    /** Whether a delivery returns at no cost, because the broker takes it back, or it has not caused a departure. */
    private boolean isBlameless(QueueEntry entry, Requeue requeue) {
        boolean isDeparture = requeue.how == Settlement.DEPARTURE && settings.isolatesFailures();
        if (isDeparture && requeue.older < Suspects.MAX_PER_DEPARTURE) {
            boolean isLastAttempt = entry.deliveryCount() >= requeue.deliveryLimit;
            return !suspects.departed(
                    entry, requeue.count == 1, requeue.recipient != Recipient.CONSUMER, isLastAttempt);
        } else if (isDeparture || requeue.how == Settlement.RELEASE) {
            suspects.released(entry);
            return true;
        }
        suspects.forget(entry);
        return false;
    }

    /** Counts a failed attempt as evidence of an outage, and returns whether the queue is only sending probes. */
    private boolean isInOutage(QueueEntry entry, KeyState state, boolean isLastAttempt, long nowMillis) {
        if (settings.elastic() != null) {
            boolean probes = settings.retry().incidents().probesOutages();
            boolean isUrgent = probes && (isLastAttempt || throttle.isRecovering());
            outage.failed(state, nowMillis - entry.unsettledMillis(nowMillis), isUrgent, nowMillis);
            if (probes && outage.isOn() && !throttle.isProbing()) {
                throttle.beginProbes(Outage.CERTAIN_FAILURES - outage.failures(), nowMillis);
            }
        }
        return throttle.isProbing();
    }

    /** No delay lasts beyond the message's expiry. */
    private void delay(KeyState state, QueueEntry entry, long dueMillis) {
        keys.setDue(state, Math.min(dueMillis, entry.expiresAtMillis()));
    }

    /**
     * Forgets a relayed message that returns to its own queue, and returns the settlement for that queue. There, the
     * departure of a suspect's consumer is a failure, so it is reported only if it happened during the trial.
     */
    public Settlement passBack(QueueEntry entry, Settlement how) {
        boolean isUntried = how == Settlement.DEPARTURE
                && suspects.isSuspect(entry.position())
                && !suspects.departed(entry, false, false, false);
        forget(entry);
        return isUntried ? Settlement.RELEASE : how;
    }

    public Suspects suspects() {
        return suspects;
    }

    /** Any thread may call it, and the values may be slightly stale. */
    public Failures failures() {
        return new Failures(failedAttempts, timeouts, outage.sinceMillis(), throttle.isRecovering());
    }

    /** Restores a message's delivery counts just before it is delivered. They are lost if the message was paged out. */
    public void recall(QueueEntry entry) {
        KeyState state = failureOf(entry);
        if (state != null) {
            entry.raiseCounts(state.acquiredCount, state.deliveryCount);
        }
    }

    /** Forgets a message that has left the queue, so that its key no longer waits for it. */
    public void forget(QueueEntry entry) {
        suspects.forget(entry);
        chosenTimes.forget(entry);
        KeyState state = failureOf(entry);
        if (state != null) {
            keys.forgetMessage(state);
        }
    }

    /** Forgets all messages whose positions match the predicate. */
    public void forget(LongPredicate hasLeft) {
        suspects.forget(hasLeft);
        keys.all().values().stream()
                .filter(state -> hasLeft.test(state.position))
                .toList()
                .forEach(keys::forgetMessage);
    }

    private @Nullable KeyState failureOf(QueueEntry entry) {
        KeyState state = keys.all().isEmpty() ? null : keys.all().get(idOf(entry));
        return state != null && state.position == entry.position() ? state : null;
    }

    private KeyState stateOf(QueueEntry entry, long nowMillis) {
        return keys.stateOf(idOf(entry), ready.keyOf(entry.message()), nowMillis);
    }

    private long idOf(QueueEntry entry) {
        return ready.keyId(entry.message(), entry.position());
    }

    // Timers.

    public long nextDueMillis() {
        return Math.min(keys.nextDueMillis(), Math.min(suspects.nextTimeoutMillis(), throttle.nextStepMillis()));
    }

    /** Ends the retry delays and pauses that are due. During an outage, it only lets a probe through from time to time. */
    public void release(long nowMillis) {
        suspects.timeOut(nowMillis);
        keys.endPauses(nowMillis);
        keys.endDelays(nowMillis, throttle.isProbing());
        if (throttle.step(nowMillis)) {
            keys.releaseProbe();
        }
        if (throttle.isProbing() && keys.all().isEmpty()) { // The failing messages have been removed.
            outage.end();
            stopProbes();
        }
    }

    // Operators: see KeyOperations.Action.

    public Outcome retry(long id) {
        KeyState state = keys.all().get(id);
        if (state == null || !state.isParked()) {
            return Outcome.NOT_PARKED;
        } else if (state.isPausedByOperator) {
            return Outcome.PAUSED;
        }
        state.endedConsumerAtMillis = QueueEntry.NEVER;
        keys.setDue(state, KeyState.NOT_DELAYED);
        throttle.allowOne();
        return Outcome.DONE;
    }

    public Outcome pause(long id, byte[] key, long untilMillis, long nowMillis) {
        KeyState known = keys.all().get(id);
        if ((known == null || !known.isParked()) && ready.parked().keys() >= KeyOperations.MAX_PARKED_KEYS) {
            return Outcome.TOO_MANY_KEYS;
        }
        keys.pause(keys.stateOf(id, key, nowMillis), untilMillis);
        return Outcome.DONE;
    }

    public Outcome resume(long id) {
        KeyState state = keys.all().get(id);
        if (state == null || !state.isPaused()) {
            return Outcome.NOT_PARKED;
        }
        state.endedConsumerAtMillis = QueueEntry.NEVER;
        keys.set(state, KeyState.NOT_DELAYED, false);
        return Outcome.DONE;
    }

    // The log.

    /** Restores a key's pause from a record in the log. */
    public void recovered(LogListener.Stored record) {
        keys.recovered(record);
    }

    /** Applies the recovered pause records, once the backlog has recovered. */
    public void restorePauses() {
        keys.restorePauses();
    }

    /** Called when the queue is deleted, or stops on this node. */
    public void close() {
        suspects.close();
        keys.clear();
        outage.end();
        throttle.stop();
    }

    /** The stuck keys by id, the oldest first. */
    public Map<Long, KeyState> stuck() {
        return keys.all();
    }

    public long footprint() {
        return keys.footprint() + suspects.footprint();
    }

    /** Returns the statistics of stuck keys. Any thread may call it, and the values may be slightly stale. */
    public StuckFigures figures() {
        return keys.figures();
    }
}
