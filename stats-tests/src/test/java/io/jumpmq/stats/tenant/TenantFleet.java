package io.jumpmq.stats.tenant;

import io.jumpmq.broker.queue.settings.Balance;
import java.util.Locale;
import java.util.SplittableRandom;

/**
 * The shape of a queue's consumers.
 *
 * @param handlers how many messages each consumer can process at once
 * @param prefetch 0 for no limit
 * @param workMillis the mean processing time
 * @param batch a consumer acknowledges once it has processed this many messages, or has been idle for a while
 */
record TenantFleet(
        int consumers,
        int handlers,
        int prefetch,
        Work work,
        double workMillis,
        double roundTripMillis,
        int batch,
        Balance balance) {
    /** Twelve consumers with one thread and a prefetch of 20, which need 20 ms for a message. */
    static final TenantFleet USUAL = new TenantFleet(12, 1, 20, Work.EXPONENTIAL, 20, 0, 1, Balance.AUTO);

    /** The distribution of the processing times. */
    enum Work {
        CONSTANT,
        /** Within 5 % of the mean. */
        JITTERED,
        EXPONENTIAL;

        /** Draws a multiple of the mean. */
        double draw(SplittableRandom random) {
            return switch (this) {
                case CONSTANT -> 1;
                case JITTERED -> random.nextDouble(0.95, 1.05);
                case EXPONENTIAL -> random.nextExponential();
            };
        }
    }

    /** Consumers without a prefetch limit. */
    static TenantFleet concurrent(int consumers, int handlers, Work work, double workMillis) {
        return new TenantFleet(consumers, handlers, 0, work, workMillis, 0, 1, Balance.AUTO);
    }

    TenantFleet withPrefetch(int limit) {
        return new TenantFleet(consumers, handlers, limit, work, workMillis, roundTripMillis, batch, balance);
    }

    TenantFleet withRoundTrip(double millis) {
        return new TenantFleet(consumers, handlers, prefetch, work, workMillis, millis, batch, balance);
    }

    TenantFleet withBatch(int messages) {
        return new TenantFleet(consumers, handlers, prefetch, work, workMillis, roundTripMillis, messages, balance);
    }

    TenantFleet withBalance(Balance mode) {
        return new TenantFleet(consumers, handlers, prefetch, work, workMillis, roundTripMillis, batch, mode);
    }

    /** The most messages that the fleet can process in a second. */
    double capacity() {
        double ofPrefetch = prefetch == 0 ? Double.POSITIVE_INFINITY : prefetch / (workMillis + roundTripMillis);
        return 1_000 * consumers * Math.min(handlers / workMillis, ofPrefetch);
    }

    @Override
    public String toString() {
        return String.format(
                        Locale.ROOT,
                        "%2d x %4d handlers, prefetch %4s, %s work of %.0f ms",
                        consumers,
                        handlers,
                        prefetch == 0 ? "none" : prefetch,
                        work.name().toLowerCase(Locale.ROOT),
                        workMillis)
                + (roundTripMillis == 0 ? "" : ", round trip " + (int) roundTripMillis + " ms")
                + (batch == 1 ? "" : ", batches of " + batch)
                + (balance == Balance.AUTO ? "" : ", x-balance=" + balance.text());
    }
}
