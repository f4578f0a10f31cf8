package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.retry.OutageEvidence.Marks;
import io.jumpmq.broker.queue.retry.OutageEvidence.Streak;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Handles the outages of the service behind a group of keys: a whole elastic queue, or one of its tenants. Its {@link
 * OutageEvidence} decides whether a failure counts, and its {@link FailureBudget} how fast messages leave. During an outage it
 * withholds the retries, and lets them take turns as probes.
 *
 * <p>If only gets fail, that may be a tool which inspects the queue. Their failures are then excused, but nothing is
 * withheld, limited or reported.
 */
final class Outage {
    /** What an outage means for a failed attempt. The later constants excuse more. */
    enum Excuse {
        NONE,
        /** The message is overdue, and the {@link Lookahead} has shown that no outage explains its failures. */
        DISPROVED,
        /** An outage could explain the failure, so it does not count. The retry has its usual delay. */
        RETRY,
        /** The failure does not count, and the retry waits for the end of the outage. */
        WAIT
    }

    /**
     * A failed attempt.
     *
     * @param isLast whether the message is given up unless the attempt is excused
     * @param isOverdue whether its retries would have ended by now without an outage; see {@link Lookahead}
     */
    record Failure(
            long keyId, boolean isGet, boolean isLast, boolean isOverdue, long deliveredMillis, long nowMillis) {}

    private final KeyTable keys;
    private final OutageEvidence evidence = new OutageEvidence();
    private final FailureBudget budget;

    /** The outage of the whole queue, if this one is a tenant's. */
    private final @Nullable Outage queue;

    private final @Nullable Tenant tenant;
    private final Runnable noKeyFails;

    /** The keys whose retries wait for the end of the outage, in the order in which they serve as probes. */
    private final Set<KeyState> withheld = new LinkedHashSet<>(0);

    /** Whether the queue acts on outages. If not, it only reports them. */
    private boolean isEnabled;

    /** Whether it has begun to act on an outage, and no success has ended that. */
    private volatile boolean isOn;

    /** The number of the group's keys that have a failing message. */
    private int failingKeys;

    /** The highest number of failing keys during the current outage. */
    private int mostFailingKeys;

    /** When the retry that serves as a probe for gets is due; see {@link #dueMillis}. */
    private long getProbeMillis = Long.MIN_VALUE;

    /** Null until the {@link Lookahead} needs it. */
    private Lookahead.@Nullable Progress lookahead;

    /** Creates the outage of a whole queue. */
    Outage(OutageGate gate, KeyTable keys) {
        this(gate, keys, null, null, () -> {});
    }

    /** @param noKeyFails runs when the last failing message has left */
    Outage(OutageGate gate, KeyTable keys, @Nullable Outage queue, @Nullable Tenant tenant, Runnable noKeyFails) {
        this.tenant = tenant;
        this.keys = keys;
        this.queue = queue;
        this.noKeyFails = noKeyFails;
        this.budget = new FailureBudget(gate);
        this.isEnabled = queue != null && queue.isEnabled;
    }

    void setEnabled(boolean enabled) {
        isEnabled = enabled;
        if (!enabled) {
            stop();
        }
    }

    private void stop() {
        isOn = false;
        budget.refill();
        budget.open();
        releaseWithheld();
    }

    FailureBudget budget() {
        return budget;
    }

    Lookahead.Progress lookahead() {
        lookahead = lookahead == null ? new Lookahead.Progress() : lookahead;
        return lookahead;
    }

    // Deliveries and their outcomes.

    /** Counts a delivery to a consumer. Without an acknowledgement it is a success. */
    void delivered(boolean noAck, long nowMillis) {
        if (noAck) {
            evidence.succeeded(null, nowMillis);
            budget.refill();
            if (isOn || budget.isRising()) {
                stop();
            }
        }
        budget.delivered(nowMillis);
    }

    /** Lets the budget pay for a consumer's failed first attempt. */
    void spend() {
        if (isEnabled) {
            budget.spend();
        }
    }

    /**
     * Counts a failed attempt as evidence, and returns whether an outage excuses it.
     *
     * @param othersWait whether other keys of the group are ready or in flight, and so will soon give more evidence
     */
    Excuse failed(Failure failure, Marks marks, boolean othersWait) {
        boolean isUndecided = failure.isLast && othersWait && evidence.lacksSuccessSince(marks);
        boolean isEarly = evidence.isEarly(marks);
        Streak streak = failure.isGet ? evidence.ofGets() : evidence.ofConsumers();
        evidence.failed(streak, failure.keyId, marks, failure.deliveredMillis, failure.nowMillis);
        if (!isEnabled) {
            return Excuse.NONE;
        } else if (!failure.isGet) {
            if (!isOn && streak.isOutage()) {
                isOn = true;
                budget.beginOutage(failure.nowMillis);
            }
            answered(failure.deliveredMillis, failure.nowMillis);
        }
        if (failure.isOverdue && evidence.isDisproved(marks)) {
            return Excuse.DISPROVED;
        } else if (isOn && !failure.isGet) {
            return Excuse.WAIT;
        }
        return isOn || streak.hasEnoughKeys() || isUndecided || isEarly ? Excuse.RETRY : Excuse.NONE;
    }

    /** Notes a delivery that is rejected without requeue, or lost with its consumer. It is no evidence, but costs in an outage. */
    void unsuccessful(long deliveredMillis, long nowMillis) {
        if (isOn) {
            budget.spend();
        }
        answered(deliveredMillis, nowMillis);
    }

    /** Notes a delivery that a worker has postponed. It has not tested the service, so another one serves as the probe. */
    void postponed(KeyState key, long deliveredMillis, long nowMillis) {
        unsuccessful(deliveredMillis, nowMillis);
        if (budget.isProbing()) {
            budget.allowOne();
            if (key.outage != null) { // The key was failing, and so had waited for its turn among the withheld ones.
                releaseProbe();
            }
        }
    }

    private void answered(long deliveredMillis, long nowMillis) {
        budget.answered(deliveredMillis, nowMillis);
        if (isOn && !budget.isProbing()) {
            budget.probe(nowMillis);
        }
    }

    /**
     * Notes a consumer's acknowledgement. It refills the budget. It also ends an outage and makes all retries due, unless the
     * call began before the outage: failures are often quick, so such calls still succeed for a while.
     *
     * @param marks null unless the message has failed before
     * @param hasRecovered false if the message's tenant has had no failures, and so needs no slow start
     */
    void succeeded(@Nullable Marks marks, boolean hasRecovered, long deliveredMillis, long nowMillis) {
        if (isOn && evidence.ofConsumers().beganAfter(deliveredMillis)) {
            budget.refill();
            return;
        }
        boolean endsOutage = isOn || (isEnabled && evidence.ofGets().isOutage());
        evidence.succeeded(marks, deliveredMillis);
        if (marks != null) {
            lookahead = null; // The later messages that have failed may be as healthy as this one.
        }
        if (budget.isProbing() && (hasRecovered || budget.isEmpty())) {
            budget.rise(nowMillis);
        } else if (budget.isProbing()) {
            budget.open();
        }
        budget.refill();
        if (endsOutage) {
            isOn = false;
            releaseWithheld();
            shortenDelays(nowMillis);
        }
    }

    /** Notes that the latest success was the {@link Lookahead}'s. */
    void disprove() {
        evidence.disprove();
    }

    /** Notes a get's or a shovel's acknowledgement. In the consumers' outage it frees one key, so that they can empty the queue. */
    void fetched(@Nullable Marks marks, long deliveredMillis, long nowMillis) {
        if (isOn) {
            releaseProbe();
        } else if (isEnabled && evidence.ofGets().isOutage()) {
            shortenDelays(nowMillis);
        }
        evidence.fetched(marks, deliveredMillis);
    }

    /** Whether other keys should go before this one, to show whether its failures are part of an outage. */
    boolean needsOtherKeys(KeyState key) {
        return isEnabled && evidence.isUndecided(queue == null ? key.queueMarks() : key.tenantMarks());
    }

    // Retries.

    /** Lets a key be retried whose delay has ended, or withholds it for the outage of its tenant or its queue. */
    void retryWhenServed(KeyState key) {
        if (budget.isProbing()) {
            keys.withhold(key, withheld);
        } else if (queue != null) {
            queue.retryWhenServed(key);
        } else {
            keys.release(key);
        }
    }

    /** Whether the tenant or the queue withholds retries. */
    boolean isProbing() {
        return budget.isProbing() || (queue != null && queue.isProbing());
    }

    /** The time of an excused retry. While all gets fail, one retry at a time comes early, to serve as a probe. */
    long dueMillis(long usualMillis, long nowMillis) {
        if (!evidence.ofGets().isOutage()) {
            return queue == null ? usualMillis : queue.dueMillis(usualMillis, nowMillis);
        } else if (nowMillis < getProbeMillis) {
            return usualMillis;
        }
        getProbeMillis = Math.min(usualMillis, nowMillis + FailureBudget.MAX_PROBE_INTERVAL_MILLIS);
        return getProbeMillis;
    }

    /** Allows one more delivery, because an operator has asked for a retry. */
    void allowOne() {
        budget.allowOne();
        if (queue != null) {
            queue.allowOne();
        }
    }

    /** Releases the key that has been withheld longest. */
    private void releaseProbe() {
        Optional<KeyState> probe =
                withheld.stream().filter(key -> !key.isPausedByOperator).findFirst();
        probe.ifPresent(keys::release);
    }

    private void releaseWithheld() {
        List.copyOf(withheld).forEach(keys::release);
    }

    private void shortenDelays(long nowMillis) {
        keys.shortenDelays(tenant, nowMillis, key -> key.outage != null && (queue == null || key.outage == this));
    }

    /** Counts a key whose message has begun to fail, or has left the queue. */
    void countKey(int sign) {
        failingKeys += sign;
        if (queue != null) {
            queue.countKey(sign);
        }
        if (failingKeys == 0) {
            if (evidence.ofGets().hasEnoughKeys()) {
                evidence.ofGets().end();
            }
            noKeyFails.run();
        }
    }

    /** Whether it has nothing left to limit or to remember. */
    boolean isOver() {
        return failingKeys == 0 && nextDueMillis() == QueueEntry.NEVER;
    }

    // Timers.

    long nextDueMillis() {
        return budget.nextDueMillis();
    }

    /**
     * Lets a probe through from time to time. If a probe stays unanswered, the limit rises as after an outage. But the outage
     * stays on, and the next failure brings the probes back.
     */
    void tick(long nowMillis) {
        if (budget.isUnanswered(nowMillis)) {
            budget.rise(nowMillis);
            releaseWithheld();
        }
        if (budget.step(nowMillis)) {
            releaseProbe();
        }
        // Once failing messages have left, too few may remain to tell an outage from bad messages.
        if (isOn && failingKeys < Math.max(1, Math.min(OutageEvidence.MIN_KEYS, mostFailingKeys))) {
            evidence.ofConsumers().end();
            stop();
        }
        mostFailingKeys = isOn ? Math.max(mostFailingKeys, failingKeys) : 0;
    }

    /** Forgets the outage and opens the gate, but releases no keys. */
    void close() {
        withheld.clear();
        evidence.ofConsumers().end();
        stop();
    }

    // Statistics. Any thread may call these.

    boolean isOn() {
        return isOn;
    }

    /** How many outages have begun. Any thread may call it. */
    long count() {
        return evidence.ofConsumers().outages();
    }

    /** The time of the outage's first failure; {@link QueueEntry#NEVER} if there is none. */
    long sinceMillis() {
        return evidence.ofConsumers().sinceMillis();
    }

    /** Whether an outage has ended, and deliveries are still limited. */
    boolean isRecovering() {
        return budget.isRising() && !isOn;
    }
}
