package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.limit.Pacer;
import io.jumpmq.broker.queue.log.QueueEntry;

/**
 * Decides how fast the messages of one {@link Outage}'s keys leave. Each success pays for {@link #SIZE} failed first
 * attempts, so untried keys flow for as long as a few of them succeed. Retries and deliveries in flight cost nothing. Only an
 * outage with an empty budget is limited to probes.
 *
 * <p>After an outage, a {@link Pacer} raises the rate. The
 * time between probes and the duration of the rise are proportional to the outage, so that a service which fails briefly and
 * often is used while it works.
 */
final class FailureBudget {
    static final int SIZE = 150;

    private static final long MIN_PROBE_INTERVAL_MILLIS = 250;
    static final long MAX_PROBE_INTERVAL_MILLIS = 5_000;

    /** The outage's duration so far, divided by this, is the time until the next probe. */
    private static final int PROBE_INTERVAL_DIVISOR = 20;

    /** The outage's duration, divided by this, is that of the rise, unless that would be slower than usual. */
    private static final int RISE_DIVISOR = 4;

    /** A rise begins with this many deliveries at once, so that one bad message does not look like a new outage. */
    private static final int FIRST_BURST = 4;

    /** The last of this many probes goes to whichever key has its turn, because the newest messages may all be bad, too. */
    private static final int PROBES_IN_CYCLE = 3;

    /** The least time for which a probe may stay unanswered; see {@link #isUnanswered}. */
    private static final long MIN_SILENCE_MILLIS = 2_000;

    private enum Phase {
        OPEN,
        PROBING,
        RISING
    }

    private final OutageGate gate;
    private volatile Phase phase = Phase.OPEN;

    /** The number of failed first attempts since the last success. */
    private int spent;

    /** The number of deliveries that may leave although the budget is empty, or the pacer allows none. */
    private int permits;

    private int probes;
    private long beganMillis;
    /** The rise after the latest outage. */
    private Pacer pacer = Pacer.steady(Long.MIN_VALUE, 1);

    /** Whether the next delivery of the rise must wait until {@link #nextStepMillis}. */
    private boolean isPaced;

    private long doublingMillis;
    private long nextStepMillis = QueueEntry.NEVER;

    /** When the probe was delivered whose answer it awaits; {@link QueueEntry#NEVER} if there is none. */
    private long awaitedMillis = QueueEntry.NEVER;

    private long silenceMillis = MIN_SILENCE_MILLIS;

    FailureBudget(OutageGate gate) {
        this.gate = gate;
    }

    int spent() {
        return spent;
    }

    boolean isEmpty() {
        return spent == SIZE;
    }

    boolean isProbing() {
        return phase == Phase.PROBING;
    }

    /** Any thread may call it. */
    boolean isRising() {
        return phase == Phase.RISING;
    }

    // Deliveries and their outcomes.

    void delivered(long nowMillis) {
        if (phase != Phase.OPEN) {
            permits = Math.max(0, permits - 1);
            if (isRising() && pacer.delivered(nowMillis) && pacer.nextMillis() > nowMillis) {
                isPaced = true;
                nextStepMillis = pacer.nextMillis();
            }
            awaitedMillis = isProbing() ? Math.min(awaitedMillis, nowMillis) : awaitedMillis;
            updateGate();
        }
    }

    /** Pays for a failed first attempt. */
    void spend() {
        spent = Math.min(SIZE, spent + 1);
        updateGate();
    }

    void refill() {
        if (spent > 0) {
            spent = 0;
            updateGate();
        }
    }

    /** Notes that a delivery has ended without a success. */
    void answered(long deliveredMillis, long nowMillis) {
        silenceMillis = Math.max(MIN_SILENCE_MILLIS, 2 * (nowMillis - deliveredMillis));
        if (deliveredMillis >= awaitedMillis) {
            awaitedMillis = QueueEntry.NEVER;
            updateGate();
        }
    }

    /** Allows one more delivery, because an operator has asked for a retry, or a worker has postponed a probe. */
    void allowOne() {
        if (phase != Phase.OPEN) {
            permits++;
            awaitedMillis = QueueEntry.NEVER;
            updateGate();
        }
    }

    // Phases.

    void beginOutage(long nowMillis) {
        beganMillis = nowMillis;
        doublingMillis = isRising() ? doublingMillis : 1;
        probe(nowMillis);
    }

    /** Begins to probe, or returns to that after a rise that no success has confirmed. */
    void probe(long nowMillis) {
        probes = 0;
        enter(Phase.PROBING, nowMillis + probeIntervalMillis(nowMillis));
    }

    private long probeIntervalMillis(long nowMillis) {
        long intervalMillis = (nowMillis - beganMillis) / PROBE_INTERVAL_DIVISOR;
        return Math.max(MIN_PROBE_INTERVAL_MILLIS, Math.min(MAX_PROBE_INTERVAL_MILLIS, intervalMillis));
    }

    /** Begins to raise the limit. If the outage has interrupted a rise, this one is no faster. */
    void rise(long nowMillis) {
        long millis = (nowMillis - beganMillis) / RISE_DIVISOR / Pacer.DOUBLINGS;
        doublingMillis = Math.max(1, Math.max(doublingMillis, Math.min(Pacer.DOUBLING_MILLIS, millis)));
        pacer = Pacer.steady(nowMillis, doublingMillis);
        enter(Phase.RISING, pacer.endMillis());
        permits = FIRST_BURST;
    }

    void open() {
        enter(Phase.OPEN, QueueEntry.NEVER);
    }

    private void enter(Phase next, long stepMillis) {
        phase = next;
        permits = 0;
        isPaced = false;
        nextStepMillis = stepMillis;
        awaitedMillis = QueueEntry.NEVER;
        updateGate();
    }

    /**
     * What looks like an outage may be a long run of bad messages, which deliveries from the front would take hours to pass. So
     * the newest messages get the second half of the budget, and most probes. That also puts them before the retries.
     */
    private void updateGate() {
        boolean isSpaced = isProbing() && isEmpty();
        gate.setPrefersNewest(isSpaced ? probes > 0 : 2 * spent >= SIZE);
        gate.setAwaitsProbe(awaitedMillis != QueueEntry.NEVER);
        gate.setPausedForOutage((isSpaced || isPaced) && permits == 0);
    }

    // Timers.

    long nextDueMillis() {
        return Math.min(nextStepMillis, silenceEndMillis());
    }

    private long silenceEndMillis() {
        return awaitedMillis == QueueEntry.NEVER ? QueueEntry.NEVER : awaitedMillis + silenceMillis;
    }

    /** Whether a probe has had no answer for twice as long as the latest one took. Its consumer may be waiting for a full batch. */
    boolean isUnanswered(long nowMillis) {
        return nowMillis >= silenceEndMillis();
    }

    /** Takes the step that is due, if any. Returns whether that allows a probe. */
    boolean step(long nowMillis) {
        if (nowMillis < nextStepMillis) {
            return false;
        } else if (isProbing()) {
            probes = (probes + 1) % PROBES_IN_CYCLE;
            permits = Math.max(1, permits);
            nextStepMillis = nowMillis + probeIntervalMillis(nowMillis);
            updateGate();
            return true;
        } else if (nowMillis < pacer.endMillis()) {
            isPaced = false;
            nextStepMillis = pacer.endMillis();
            updateGate();
        } else {
            open();
        }
        return false;
    }
}
