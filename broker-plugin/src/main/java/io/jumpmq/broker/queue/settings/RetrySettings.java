package io.jumpmq.broker.queue.settings;

/**
 * What a queue does with a message that a consumer requeues.
 *
 * @param multiplier the factor by which each delay exceeds the previous one; {@link #LINEAR} if each failure adds
 *     {@code minMillis} instead
 * @param pausesAtLimit whether the delivery limit pauses a key instead of dead-lettering its message
 * @param failsNacks whether a nack with requeue counts as a failed delivery under delayed retry; in RabbitMQ it does
 *     not
 */
public record RetrySettings(
        Type type, long minMillis, long maxMillis, double multiplier, boolean pausesAtLimit, boolean failsNacks) {
    public static final double LINEAR = 0;
    public static final RetrySettings NONE = new RetrySettings(Type.DISABLED, 0, 0, LINEAR, false);

    /** Settings with RabbitMQ's rule for nacks: under delayed retry, a nack with requeue is not a failure. */
    public RetrySettings(Type type, long minMillis, long maxMillis, double multiplier, boolean pausesAtLimit) {
        this(type, minMillis, maxMillis, multiplier, pausesAtLimit, false);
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
}
