package io.jumpmq.cli.demo;

import com.rabbitmq.client.Connection;
import io.jumpmq.cli.common.Polling;
import io.jumpmq.cli.ring.RingReport;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * {@code jumpmq demo balance}: shows how an elastic queue with {@code x-balance=load} evens out its consumers' load.
 * The queue gets the same set of messages with hot keys, the <i>sample</i>, again and again. The broker measures for
 * ten seconds before it moves a bucket, so the first sample shows the load without balancing, and other demonstrations
 * can run in the meantime.
 */
final class BalanceDemo {
    private static final int CONSUMERS = 12;
    private static final double EVEN = 1.15;
    private static final long PAUSE_MILLIS = 500;
    private static final long TIMEOUT_SECONDS = 60;

    private final KeyedWorkload workload;

    /** The key of each message. */
    private final List<Integer> sample = ZipfKeys.sample();

    private final double[] before;

    /** Declares the queue and sends the first sample. */
    BalanceDemo(Connection connection) throws IOException, InterruptedException, TimeoutException {
        workload = KeyedWorkload.onQueue(
                connection,
                Map.of("x-elastic", true, "x-balance", "load", "x-hash-header", KeyedWorkload.KEY_HEADER),
                ZipfKeys.KEYS);
        for (int consumer = 1; consumer <= CONSUMERS; consumer++) {
            workload.join(consumer);
        }
        before = measure();
    }

    /** Sends samples until the load is even. The demo succeeds if that happens in time, with every key in order. */
    Finding finish(Consumer<String> say) throws IOException, InterruptedException, TimeoutException {
        say.accept(String.format(
                Locale.ROOT,
                "%nx-balance=load: %d consumers of an elastic queue, %,d keys, the hottest with %.1f %% of the messages%n",
                CONSUMERS,
                ZipfKeys.KEYS,
                ZipfKeys.hottestPercent(sample)));
        say.accept("  the broker measures the load for about 10 s, then moves buckets\n");
        Polling polling = new Polling(PAUSE_MILLIS, TIMEOUT_SECONDS);
        while (max(measure()) > EVEN && !polling.hasTimedOut()) {
            polling.pause();
        }
        double[] after = measure(); // Measure again: the last sample may have begun before buckets moved.
        int outOfOrder = workload.takeKeysOutOfOrder();
        say.accept(chart(after));
        say.accept(String.format(
                Locale.ROOT,
                "  busiest consumer: %.2f times the mean before, %.2f after; %d keys out of order%n",
                max(before),
                max(after),
                outOfOrder));
        return new Finding(
                max(after) <= EVEN && outOfOrder == 0,
                "The elastic queue evened out the load.",
                Map.of(
                        "balance",
                        Map.of(
                                "busiest_before",
                                max(before),
                                "busiest_after",
                                max(after),
                                "keys_out_of_order",
                                outOfOrder)));
    }

    /** Sends the sample, and returns each consumer's messages as a multiple of the mean. */
    private double[] measure() throws IOException, InterruptedException, TimeoutException {
        for (int key : sample) {
            workload.publish(key, key + 1, 1);
        }
        workload.awaitProcessed();
        return IntStream.rangeClosed(1, CONSUMERS)
                .mapToDouble(consumer -> (double) workload.takeProcessedBy(consumer) * CONSUMERS / sample.size())
                .toArray();
    }

    private String chart(double[] after) {
        StringBuilder text = new StringBuilder(String.format("  %-9s  %-35s  %s%n", "", "before", "after"));
        for (int i = 0; i < CONSUMERS; i++) {
            text.append(String.format(
                    Locale.ROOT,
                    "  %-9s  %.2f %-30s  %.2f %s%n",
                    KeyedWorkload.name(i + 1),
                    before[i],
                    RingReport.bar(before[i] / max(before)),
                    after[i],
                    RingReport.bar(after[i] / max(before))));
        }
        return text.toString();
    }

    private static double max(double[] loads) {
        return Arrays.stream(loads).max().orElseThrow();
    }
}
