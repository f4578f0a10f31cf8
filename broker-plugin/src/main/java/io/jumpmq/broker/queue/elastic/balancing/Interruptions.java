package io.jumpmq.broker.queue.elastic.balancing;

import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.Failures;
import io.jumpmq.broker.queue.stats.OutageFigures;
import io.jumpmq.broker.queue.stats.PausePeriod;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the periods in which an elastic queue's backlog says nothing about its consumers: an operator's pause, an
 * outage, the recovery from it, and the time at a limit on deliveries or in a back-off. The time that a message waits in such a period is not lag.
 */
public final class Interruptions {
    /** A backlog that remains this long after an outage is lag again, because more consumers would shorten it. */
    private static final long MAX_RECOVERY_MILLIS = 60_000;

    /**
     * The period over which an outage's failures are averaged. Only a success ends an outage. If the failing messages are gone
     * instead, the outage is no longer reported after such a period without a failure.
     */
    private static final double WINDOW_MILLIS = 10_000;

    /** What interrupts the queue. */
    public enum Phase {
        NONE,
        PAUSE,
        OUTAGE,
        LIMIT,
        RECOVERY
    }

    private final Supplier<@Nullable PausePeriod> pauseSource;
    private final Supplier<Failures> failureSource;
    private final DeliveryControl control;

    // The state at the last update.
    private @Nullable PausePeriod pause;
    private @Nullable OutageFigures outage;
    private Failures failures = Failures.NONE;
    private Phase phase = Phase.NONE;
    private boolean isBackingOff;
    private long updatedMillis;
    private long failedMillis;

    /** The number of failed attempts, as a sum that decays. */
    private double recentFailures;

    private long recoveryEndMillis = Long.MIN_VALUE;

    /** The last time at which the queue was found interrupted. */
    private long lastMillis = Long.MIN_VALUE;

    /** @param failures any thread must be able to call it */
    public Interruptions(Supplier<@Nullable PausePeriod> pause, Supplier<Failures> failures, DeliveryControl control) {
        this.pauseSource = pause;
        this.failureSource = failures;
        this.control = control;
    }

    /** Reads the queue's current state. */
    public void update(boolean hasMessages, boolean hasReady, long nowMillis) {
        Failures next = failureSource.get();
        long failed = next.attempts() - failures.attempts();
        recentFailures = recentFailures * decay(nowMillis - updatedMillis) + failed;
        failedMillis = failed > 0 ? nowMillis : failedMillis;
        updatedMillis = nowMillis;
        failures = next;
        pause = pauseSource.get();
        boolean isOutage = next.outageSinceMillis() != QueueEntry.NEVER
                && (hasMessages || nowMillis - failedMillis < WINDOW_MILLIS);
        if (next.outageSinceMillis() == QueueEntry.NEVER && (outage != null || next.isThrottled())) {
            recoveryEndMillis = nowMillis + MAX_RECOVERY_MILLIS;
        }
        outage = isOutage ? describeOutage(nowMillis) : null;
        isBackingOff = control.backOffMillis(nowMillis).isPresent();
        Phase ended = phase;
        if (pause != null) {
            phase = Phase.PAUSE;
        } else if (isOutage) {
            phase = Phase.OUTAGE;
        } else if (isBackingOff || (hasReady && control.isAtLimit(nowMillis))) {
            phase = Phase.LIMIT;
        } else {
            phase = nowMillis < recoveryEndMillis ? Phase.RECOVERY : Phase.NONE;
        }
        lastMillis = phase != Phase.NONE || ended != Phase.NONE ? nowMillis : lastMillis;
    }

    private OutageFigures describeOutage(long nowMillis) {
        long millis = nowMillis - failures.outageSinceMillis();
        double measuredMillis = WINDOW_MILLIS * (1 - decay(Math.max(1_000, millis)));
        return new OutageFigures(failures.outageSinceMillis(), millis, 1_000 * recentFailures / measuredMillis);
    }

    private static double decay(long millis) {
        return Math.exp(-Math.max(0, millis) / WINDOW_MILLIS);
    }

    /** Ends a recovery early, because the consumers have cleared the backlog. */
    public void caughtUp() {
        if (phase == Phase.RECOVERY && !failures.isThrottled()) {
            recoveryEndMillis = Long.MIN_VALUE;
            phase = Phase.NONE;
        }
    }

    /** Whether a back-off of the whole queue is the cause of {@link Phase#LIMIT}. */
    public boolean isBackingOff() {
        return isBackingOff;
    }

    public Phase phase() {
        return phase;
    }

    /** How long the queue has run without an interruption; {@link Long#MAX_VALUE} if it has never had one. */
    long uninterruptedMillis(long nowMillis) {
        return lastMillis == Long.MIN_VALUE ? Long.MAX_VALUE : nowMillis - lastMillis;
    }

    public @Nullable PausePeriod pause() {
        return pause;
    }

    public @Nullable OutageFigures outage() {
        return outage;
    }

    /** The current counts. Any thread may call it. */
    public Failures failures() {
        return failureSource.get();
    }
}
