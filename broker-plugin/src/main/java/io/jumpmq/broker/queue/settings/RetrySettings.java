package io.jumpmq.broker.queue.settings;

/**
 * What a queue does with a message that a consumer requeues.
 *
 * @param multiplier the factor by which each delay exceeds the previous one; {@link #LINEAR} if each failure adds
 *     {@code minMillis} instead
 * @param pausesAtLimit whether the delivery limit pauses a key instead of dead-lettering its message
 * @param failsNacks whether a nack with requeue counts as a failed delivery under delayed retry; in RabbitMQ it does
 *     not
 * @param floorMillis the shortest delay that a consumer may choose; an operator policy sets it
 */
public record RetrySettings(
        Type type,
        long minMillis,
        long maxMillis,
        double multiplier,
        boolean pausesAtLimit,
        boolean failsNacks,
        long floorMillis,
        Incidents incidents) {
    public static final double LINEAR = 0;
    public static final RetrySettings NONE = new RetrySettings(Type.DISABLED, 0, 0, LINEAR, false);

    /** The annotation with which an AMQP 1.0 consumer chooses the time of a retry, in milliseconds since the epoch. */
    public static final String DELIVERY_TIME = "x-opt-delivery-time";

    /** Jitter changes a delay by up to this share. */
    private static final double JITTER = 0.25;

    /** Settings with RabbitMQ's rule for nacks: under delayed retry, a nack with requeue is not a failure. */
    public RetrySettings(Type type, long minMillis, long maxMillis, double multiplier, boolean pausesAtLimit) {
        this(type, minMillis, maxMillis, multiplier, pausesAtLimit, false, 0, Incidents.NONE);
    }

    /**
     * How a queue deals with hangs and outages.
     *
     * @param timesOutMessages whether a consumer timeout takes back only the late delivery, if its consumer has settled
     *     later ones
     * @param limitsTimeouts whether a message reaches the delivery limit at its second timeout
     * @param probesOutages whether the queue only sends probes during an outage, and counts no failures
     * @param hasJitter whether delays vary, so that keys which have failed together are not retried together
     * @param looksAhead whether the queue tests an outage with a key's later message, once the retries of the key's first
     *     message would have ended
     */
    public record Incidents(
            boolean timesOutMessages,
            boolean limitsTimeouts,
            boolean probesOutages,
            boolean hasJitter,
            boolean looksAhead) {
        /** The number of different keys that must fail in a row to show an outage. */
        public static final int OUTAGE_KEYS = 5;

        public static final Incidents NONE = new Incidents(false, false, false, false);

        /** Settings under which an outage lets no message pass an earlier one of its key. */
        public Incidents(boolean timesOutMessages, boolean limitsTimeouts, boolean probesOutages, boolean hasJitter) {
            this(timesOutMessages, limitsTimeouts, probesOutages, hasJitter, false);
        }
    }

    /** Which messages are delayed. */
    public enum Type {
        DISABLED,
        ALL,
        FAILED,
        RETURNED
    }

    public boolean isEnabled() {
        return type != Type.DISABLED && minMillis > 0;
    }

    /** Whether a nack with requeue is a failure, which lengthens the delay and counts towards the delivery limit. */
    public boolean countsNacks() {
        return failsNacks || !isEnabled();
    }

    /**
     * Whether a requeued message is delayed.
     *
     * @param failed whether it has failed, and was not merely returned
     */
    public boolean delays(boolean failed) {
        return isEnabled() && type != (failed ? Type.RETURNED : Type.FAILED);
    }

    /** The delay of a message with this many failures, including the current one, and this many earlier delays. */
    public long delayMillis(int failures, int earlierDelays) {
        double factor = multiplier == LINEAR ? Math.max(1, failures) : Math.pow(multiplier, earlierDelays);
        return Math.min(maxMillis, (long) (minMillis * factor));
    }

    /** Whether the queue may test an outage with a key's later message. A limit that pauses keys never lets one pass. */
    public boolean looksAhead() {
        return incidents.looksAhead && !pausesAtLimit;
    }

    /** Whether the delays of this many retries, without jitter, fit into a duration. */
    public boolean retriesFitInto(long millis, long retries) {
        long left = millis;
        long previous = -1;
        for (int done = 0; done < retries && left >= 0 && isEnabled(); done++) {
            long delay = delayMillis(done + 1, done);
            if (delay == previous) {
                return left / (retries - done) >= delay;
            }
            left -= delay;
            previous = delay;
        }
        return left >= 0;
    }

    /**
     * Adds the jitter to a delay. It lengthens the delay, or shortens it if it is near the maximum, but keeps it between
     * the minimum and the maximum.
     *
     * @param chance a number from 0 to 1
     */
    public long withJitter(long delayMillis, double chance) {
        long spread = incidents.hasJitter ? (long) (delayMillis * JITTER * chance) : 0;
        return delayMillis + spread <= maxMillis
                ? delayMillis + spread
                : Math.max(Math.min(minMillis, delayMillis), delayMillis - spread);
    }
}
