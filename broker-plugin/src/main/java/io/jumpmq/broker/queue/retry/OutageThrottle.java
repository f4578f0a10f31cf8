package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;

/**
 * Limits a queue's deliveries to a few probes during an {@link Outage}, and raises the limit step by step afterwards, so
 * that the backlog does not hit the recovering service in one burst.
 */
final class OutageThrottle {
    private static final long STEP_MILLIS = 250;
    private static final long MAX_PROBE_INTERVAL_MILLIS = 5_000;

    /** By this time the limit has doubled to more than 100,000 deliveries a second. */
    private static final long MAX_RECOVERY_MILLIS = 3_500;

    private enum Phase {
        OFF,
        AWAITING_PROBE,
        /** A probe is allowed. If no untried key takes it within one step, the queue retries a key that has failed. */
        OFFERING_PROBE,
        RECOVERING
    }

    private final ConsumerControl consumers;
    private volatile Phase phase = Phase.OFF;

    /** The number of further deliveries that are allowed. */
    private int permits;

    private int permitsPerStep;
    private long probeIntervalMillis;
    private long beganMillis;
    private long recoveredAtMillis;
    private long nextStepMillis = QueueEntry.NEVER;

    OutageThrottle(ConsumerControl consumers) {
        this.consumers = consumers;
    }

    boolean isProbing() {
        return phase == Phase.AWAITING_PROBE || phase == Phase.OFFERING_PROBE;
    }

    /** Any thread may call it. */
    boolean isRecovering() {
        return phase == Phase.RECOVERING;
    }

    /** @param untried how many more deliveries of untried keys are allowed before probes are spaced out */
    void beginProbes(int untried, long nowMillis) {
        beganMillis = isRecovering() ? beganMillis : nowMillis;
        probeIntervalMillis = STEP_MILLIS;
        enter(Phase.AWAITING_PROBE, untried, nowMillis + STEP_MILLIS);
    }

    /** Begins to raise the limit. That takes no longer than the outage did. */
    void beginRecovery(long nowMillis) {
        recoveredAtMillis = nowMillis + Math.min(MAX_RECOVERY_MILLIS, nowMillis - beganMillis);
        permitsPerStep = 4;
        enter(Phase.RECOVERING, permitsPerStep, Math.min(recoveredAtMillis, nowMillis + STEP_MILLIS));
    }

    void stop() {
        enter(Phase.OFF, 0, QueueEntry.NEVER);
    }

    /** Allows one more delivery, because an operator has asked for a retry. */
    void allowOne() {
        if (phase != Phase.OFF) {
            enter(phase, permits + 1, nextStepMillis);
        }
    }

    void delivered() {
        if (phase == Phase.OFFERING_PROBE) {
            enter(Phase.AWAITING_PROBE, permits - 1, nextStepMillis - STEP_MILLIS + probeIntervalMillis);
        } else if (phase != Phase.OFF) {
            enter(phase, permits - 1, nextStepMillis);
        }
    }

    long nextStepMillis() {
        return nextStepMillis;
    }

    /** Takes the step that is due, if any. Returns whether the caller should offer a failed key as a probe. */
    boolean step(long nowMillis) {
        if (nowMillis < nextStepMillis) {
            return false;
        } else if (phase == Phase.OFFERING_PROBE) {
            enter(Phase.AWAITING_PROBE, permits, nowMillis - STEP_MILLIS + probeIntervalMillis);
            return true;
        } else if (phase == Phase.AWAITING_PROBE) {
            probeIntervalMillis = Math.min(MAX_PROBE_INTERVAL_MILLIS, 2 * probeIntervalMillis);
            enter(Phase.OFFERING_PROBE, Math.max(1, permits), nowMillis + STEP_MILLIS);
        } else if (nowMillis < recoveredAtMillis) {
            permitsPerStep *= 2;
            enter(phase, permitsPerStep, Math.min(recoveredAtMillis, nowMillis + STEP_MILLIS));
        } else {
            stop();
        }
        return false;
    }

    private void enter(Phase next, int allowed, long stepMillis) {
        phase = next;
        permits = Math.max(0, allowed);
        nextStepMillis = stepMillis;
        consumers.setPausedForOutage(next != Phase.OFF && permits == 0);
    }
}
