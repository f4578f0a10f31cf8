package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;

/**
 * Limits a queue's deliveries to a few probes during an {@link Outage}, and raises the limit step by step afterwards, so
 * that the backlog does not hit the recovering service in one burst. The time between probes and the duration of the
 * recovery are proportional to the outage, so that a service which fails briefly and often is used while it works.
 */
final class OutageThrottle {
    private static final long STEP_MILLIS = 250;
    static final long MAX_PROBE_INTERVAL_MILLIS = 5_000;

    /** The outage's duration so far, divided by this, is the time until the next probe. */
    private static final int PROBE_INTERVAL_DIVISOR = 6;

    /** The outage's duration, divided by this, is that of the recovery, unless its steps would be too long. */
    private static final int RECOVERY_DIVISOR = 4;

    /** In this many steps the limit doubles to more than 100,000 deliveries a second. */
    private static final int RECOVERY_STEPS = 14;

    private static final int FIRST_PERMITS = 4;

    private enum Phase {
        OFF,
        AWAITING_PROBE,
        /** A probe is allowed. If no untried key takes it within one step, the queue retries a key that has failed. */
        OFFERING_PROBE,
        RECOVERING
    }

    private final OutageGate gate;
    private volatile Phase phase = Phase.OFF;

    /** The number of further deliveries that are allowed. */
    private int permits;

    private long probeIntervalMillis;
    private long beganMillis;
    private int recoverySteps;
    private long recoveryStepMillis;
    private long nextStepMillis = QueueEntry.NEVER;

    OutageThrottle(OutageGate gate) {
        this.gate = gate;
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
        beganMillis = nowMillis;
        recoveryStepMillis = isRecovering() ? recoveryStepMillis : 1;
        probeIntervalMillis = STEP_MILLIS;
        enter(Phase.AWAITING_PROBE, untried, nowMillis + STEP_MILLIS);
    }

    /** Returns to probes after a recovery that no success has confirmed. */
    void resumeProbes(long nowMillis) {
        enter(Phase.AWAITING_PROBE, 0, nowMillis + probeIntervalMillis);
    }

    /** Begins to raise the limit. If the outage has interrupted a recovery, this one is no faster. */
    void beginRecovery(long nowMillis) {
        long stepMillis = (nowMillis - beganMillis) / RECOVERY_DIVISOR / RECOVERY_STEPS;
        recoveryStepMillis = Math.max(recoveryStepMillis, Math.min(STEP_MILLIS, stepMillis));
        recoverySteps = 0;
        raiseLimit(nowMillis);
    }

    private void raiseLimit(long nowMillis) {
        enter(Phase.RECOVERING, FIRST_PERMITS << recoverySteps++, nowMillis + recoveryStepMillis);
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
            long intervalMillis = (nowMillis - beganMillis) / PROBE_INTERVAL_DIVISOR;
            probeIntervalMillis = Math.max(STEP_MILLIS, Math.min(MAX_PROBE_INTERVAL_MILLIS, intervalMillis));
            enter(Phase.OFFERING_PROBE, Math.max(1, permits), nowMillis + STEP_MILLIS);
        } else if (recoverySteps < RECOVERY_STEPS) {
            raiseLimit(nowMillis);
        } else {
            stop();
        }
        return false;
    }

    private void enter(Phase next, int allowed, long stepMillis) {
        phase = next;
        permits = Math.max(0, allowed);
        nextStepMillis = stepMillis;
        // If the oldest messages are all bad, they alone would end the recovery at once.
        gate.setPrefersNewest(next == Phase.OFFERING_PROBE || (next == Phase.RECOVERING && permits % 2 == 1));
        gate.setPausedForOutage(next != Phase.OFF && permits == 0);
    }
}
