package io.jumpmq.broker.queue.elastic;

/**
 * The share of recent messages that failed at their first attempt. Retries do not count, so that a few bad messages
 * keep it low however often they fail.
 */
final class FailureShare {
    /** A higher share is not explained by the usual bad messages. */
    private static final double HIGH = 0.25;

    // Sums that decay.
    private double attempts;
    private double failures;

    void count(boolean hasFailed) {
        attempts++;
        failures += hasFailed ? 1 : 0;
    }

    /** @param weight the weight that the attempts so far keep */
    void decay(double weight) {
        attempts *= weight;
        failures *= weight;
    }

    double failures() {
        return failures;
    }

    double value() {
        return attempts == 0 ? 0 : failures / attempts;
    }

    boolean isHigh() {
        return value() >= HIGH;
    }
}
