package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Handles the outages of the service behind one group of an elastic queue's keys. It learns of their deliveries and
 * outcomes, tells which failures an outage explains, withholds their retries, and limits their deliveries through an
 * {@link OutageGate}. The group is the whole queue, or one tenant; see {@link TenantOutages}.
 *
 * <p>If only gets fail, that may be a tool which inspects the queue. Their failures are then excused, but nothing is
 * withheld, limited or reported.
 */
sealed class Outage permits TenantOutage, TenantOutages {
    /** What an outage means for a failed attempt. The later constants excuse more. */
    enum Excuse {
        NONE,
        /** An outage could explain the failure, so it does not count. The retry has its usual delay. */
        RETRY,
        /** The failure does not count, and the retry waits for the end of the outage. */
        WAIT
    }

    /** The bounds of the time for which probes may stay unanswered; see {@link #tick}. */
    private static final long MIN_SILENCE_MILLIS = 2_000;

    private static final long MAX_SILENCE_MILLIS = 60_000;

    final KeyTable keys;
    final OutageEvidence evidence = new OutageEvidence();
    final OutageThrottle throttle;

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

    /** When the most recently delivered of the failed messages was delivered. */
    private long failedDeliveryMillis = Long.MIN_VALUE;

    /** How long a probe may stay unanswered: twice as long as the latest failure took. */
    private long silenceMillis = MIN_SILENCE_MILLIS;

    /** When that time ends for the first probe since the latest failure; {@link QueueEntry#NEVER} if there is none. */
    private long silenceEndMillis = QueueEntry.NEVER;

    /** When the retry that serves as a probe for gets is due; see {@link #dueMillis}. */
    private long getProbeMillis = Long.MIN_VALUE;

    Outage(OutageGate gate, KeyTable keys) {
        this.keys = keys;
        this.throttle = new OutageThrottle(gate);
    }

    void setEnabled(boolean enabled) {
        isEnabled = enabled;
        if (!enabled) {
            stop();
        }
    }

    /** What this outage's evidence knows of a key's failing message. */
    OutageEvidence.Marks marksOf(KeyState key) {
        return key.queueMarks();
    }

    /** How many more untried keys are delivered when the outage begins, in case it is only a burst of bad messages. */
    int untriedKeys() {
        return evidence.ofConsumers.missingFailures();
    }

    private void stop() {
        isOn = false;
        throttle.stop();
        releaseWithheld();
    }

    // Deliveries and their outcomes.

    /** Counts a delivery to a consumer against the limit. Without an acknowledgement it is a success. */
    void delivered(QueueEntry entry, boolean noAck, long nowMillis) {
        if (noAck) {
            evidence.succeeded(null);
            if (isOn || throttle.isRecovering()) {
                stop();
            }
        } else if (throttle.isProbing()) {
            silenceEndMillis = Math.min(silenceEndMillis, nowMillis + silenceMillis);
        }
        throttle.delivered();
    }

    /**
     * Counts a failed attempt as evidence, and returns whether an outage excuses it.
     *
     * @param isLast whether the message is given up unless the attempt is excused
     */
    Excuse failed(KeyState key, QueueEntry entry, boolean isGet, boolean isLast, long nowMillis) {
        key.setOutage(this);
        return judge(key.id, key, entry, isGet, isLast, nowMillis);
    }

    /** As {@link #failed}, for a key that is already counted. The id tells the failures of different origins apart. */
    final Excuse judge(long id, KeyState key, QueueEntry entry, boolean isGet, boolean isLast, long nowMillis) {
        boolean hasFailedBefore = entry.deliveryCount() > 0;
        // Without a retry delay, waiting for evidence would redeliver the message in a tight loop.
        boolean mayWait = evidence.awaitsEvidence(marksOf(key), hasFailedBefore, nowMillis) && key.delays > 0;
        boolean isEarly = evidence.isEarly(marksOf(key), isLast && hasFailedBefore) || (isLast && mayWait);
        boolean isUrgent = isEnabled && (isLast || throttle.isRecovering());
        evidence.failed(isGet ? evidence.ofGets : evidence.ofConsumers, id, marksOf(key), isUrgent, nowMillis);
        if (!isEnabled) {
            return Excuse.NONE;
        } else if (isGet) {
            return isEarly || isOn || evidence.ofGets.isOutage() ? Excuse.RETRY : Excuse.NONE;
        }
        long tookMillis = entry.unsettledMillis(nowMillis);
        failedDeliveryMillis = Math.max(failedDeliveryMillis, nowMillis - tookMillis);
        silenceMillis = Math.max(MIN_SILENCE_MILLIS, Math.min(MAX_SILENCE_MILLIS, 2 * tookMillis));
        if (!isOn && evidence.ofConsumers.isOutage()) {
            isOn = true;
            throttle.beginProbes(untriedKeys(), nowMillis);
        }
        unsuccessful(nowMillis);
        return isOn ? Excuse.WAIT : isEarly ? Excuse.RETRY : Excuse.NONE;
    }

    /** Notes that a consumer has rejected a delivery without requeue. */
    void rejected(QueueEntry entry, long nowMillis) {
        unsuccessful(nowMillis);
    }

    private void unsuccessful(long nowMillis) {
        silenceEndMillis = QueueEntry.NEVER;
        if (isOn && !throttle.isProbing()) {
            throttle.resumeProbes(nowMillis);
        }
    }

    /**
     * Notes a consumer's acknowledgement. It ends an outage, and makes all retries due, unless the delivery is older
     * than the outage and a later one has failed. Failures are often quick, so calls that began before the service went
     * down still succeed for a while.
     *
     * @param key null unless the message has failed before
     */
    void succeeded(@Nullable KeyState key, QueueEntry entry, long nowMillis) {
        if (isOn && nowMillis - entry.unsettledMillis(nowMillis) < Math.min(sinceMillis(), failedDeliveryMillis)) {
            return;
        }
        boolean endsOutage = isOn || (isEnabled && evidence.ofGets.isOutage());
        evidence.succeeded(key == null ? null : marksOf(key));
        if (endsOutage) {
            isOn = false;
            recover(nowMillis);
            shortenDelays(nowMillis);
        }
    }

    /** Notes a get's or a shovel's acknowledgement. In the consumers' outage it frees one key, so that they can empty the queue. */
    void fetched(@Nullable KeyState key, QueueEntry entry, long nowMillis) {
        if (isOn) {
            releaseProbe();
        } else if (isEnabled && evidence.ofGets.isOutage()) {
            shortenDelays(nowMillis);
        }
        evidence.fetched(key == null ? null : marksOf(key));
    }

    /** Whether other keys should go before this one, to show whether its failures are part of an outage. */
    boolean needsOtherKeys(KeyState key) {
        return isEnabled && evidence.isUndecided(marksOf(key));
    }

    // Retries.

    /** Lets a key be retried whose delay has ended, or withholds it. */
    void retryWhenServed(KeyState key) {
        if (withholdsRetries()) {
            keys.withhold(key, withheld);
        } else {
            keys.release(key);
        }
    }

    boolean withholdsRetries() {
        return throttle.isProbing();
    }

    /** Whether the whole queue delivers only probes. */
    boolean probesWholeQueue() {
        return throttle.isProbing();
    }

    /** The time of an excused retry. While all gets fail, one retry at a time comes early, to serve as a probe. */
    long dueMillis(long usualMillis, long nowMillis) {
        if (!evidence.ofGets.isOutage() || nowMillis < getProbeMillis) {
            return usualMillis;
        }
        getProbeMillis = Math.min(usualMillis, nowMillis + OutageThrottle.MAX_PROBE_INTERVAL_MILLIS);
        return getProbeMillis;
    }

    /** Allows one more delivery, because an operator has asked for a retry. */
    void allowOne() {
        throttle.allowOne();
    }

    /** Releases the key that has been withheld longest. Returns false if there is none. */
    boolean releaseProbe() {
        Optional<KeyState> probe =
                withheld.stream().filter(key -> !key.isPausedByOperator).findFirst();
        probe.ifPresent(keys::release);
        return probe.isPresent();
    }

    void releaseWithheld() {
        List.copyOf(withheld).forEach(keys::release);
    }

    private void shortenDelays(long nowMillis) {
        keys.shortenDelays(nowMillis, this::concerns);
    }

    boolean concerns(KeyState key) {
        return key.outage != null;
    }

    private void recover(long nowMillis) {
        if (throttle.isProbing()) {
            throttle.beginRecovery(nowMillis);
            releaseWithheld();
        }
    }

    /** Counts a key whose message has begun to fail, or has left the queue. */
    void countKey(int sign) {
        failingKeys += sign;
        if (failingKeys == 0 && evidence.ofGets.isOutage()) {
            evidence.ofGets.end();
        }
    }

    final boolean hasFailingKeys() {
        return failingKeys > 0;
    }

    // Timers.

    long nextDueMillis() {
        return throttle.isProbing() ? Math.min(throttle.nextStepMillis(), silenceEndMillis) : throttle.nextStepMillis();
    }

    /**
     * Lets a probe through from time to time. If probes stay unanswered, the consumer may be waiting for a full batch.
     * The limit then rises as in a recovery, but the outage stays on, and the next failure brings the probes back.
     */
    void tick(long nowMillis) {
        if (nowMillis >= silenceEndMillis) {
            silenceEndMillis = QueueEntry.NEVER;
            recover(nowMillis);
        }
        if (throttle.step(nowMillis)) {
            releaseProbe();
        }
        // Once failing messages have left, too few may remain to tell an outage from bad messages.
        if (isOn && failingKeys < Math.max(1, Math.min(OutageEvidence.MIN_KEYS, mostFailingKeys))) {
            evidence.ofConsumers.end();
            stop();
        }
        mostFailingKeys = isOn ? Math.max(mostFailingKeys, failingKeys) : 0;
    }

    /** Called when the queue stops. Its keys are not released. */
    void close() {
        withheld.clear();
        evidence.ofConsumers.end();
        stop();
    }

    // Statistics. Any thread may call these.

    final boolean isEnabled() {
        return isEnabled;
    }

    final boolean isOn() {
        return isOn;
    }

    /** The memory that it takes beside the keys, if that can be large. */
    long footprint() {
        return 0;
    }

    /** The time of the outage's first failure; {@link QueueEntry#NEVER} if there is none. */
    long sinceMillis() {
        return evidence.ofConsumers.sinceMillis();
    }

    /** Whether an outage has ended, and deliveries are still limited. */
    boolean isRecovering() {
        return throttle.isRecovering() && !isOn;
    }
}
