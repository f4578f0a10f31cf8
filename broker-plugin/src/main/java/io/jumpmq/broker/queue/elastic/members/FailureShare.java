package io.jumpmq.broker.queue.elastic.members;

/**
 * The share of recent messages that failed at their first attempt. Retries do not count, so that a few bad messages
 * keep it low however often they fail.
 */
public final class FailureShare {
    /** A higher share is not explained by the usual bad messages. */
    public static final double HIGH = 0.25;

    // Sums that decay.
    private double attempts;
    private double failures;

    public void count(boolean hasFailed) {
        attempts++;
        failures += hasFailed ? 1 : 0;
    }

    /** Lets the attempts so far keep only this weight. */
    public void decay(double weight) {
        attempts *= weight;
        failures *= weight;
    }

    public double failures() {
        return failures;
    }

    public double value() {
        return attempts == 0 ? 0 : failures / attempts;
    }

    public boolean isHigh() {
        return value() >= HIGH;
    }
}
