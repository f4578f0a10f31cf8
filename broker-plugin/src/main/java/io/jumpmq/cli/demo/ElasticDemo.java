package io.jumpmq.cli.demo;

import com.rabbitmq.client.Connection;
import io.jumpmq.ring.Assignment;
import io.jumpmq.text.Amounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * {@code jumpmq demo elastic}: consumers join and leave while messages are in flight. An elastic queue and a plain
 * queue get the same messages and the same changes, and the consumers record what they process.
 */
final class ElasticDemo {
    private static final int CONSUMERS = 12;
    private static final int BUCKETS = 4_096;
    private static final int BURST = 4;
    private static final String ROW = "%-22s %9s %11s %10s %14s %12s%n";

    private enum Event {
        JOINS,
        CANCELS,
        RETURNS,
        CRASHES
    }

    private record Step(int consumer, Event event) {
        String title() {
            return KeyedWorkload.name(consumer) + " " + event.name().toLowerCase(Locale.ROOT);
        }

        void applyTo(KeyedWorkload workload) throws IOException {
            switch (event) {
                case JOINS, RETURNS -> workload.join(consumer);
                case CANCELS -> workload.cancel(consumer);
                case CRASHES -> workload.crash(consumer);
            }
        }

        Assignment applyTo(Assignment assignment) {
            return switch (event) {
                case JOINS, RETURNS -> assignment.join(KeyedWorkload.name(consumer), 1, true);
                case CANCELS, CRASHES -> assignment.leave(KeyedWorkload.name(consumer), 0);
            };
        }
    }

    private static final List<Step> STEPS = List.of(
            new Step(13, Event.JOINS),
            new Step(5, Event.CANCELS),
            new Step(7, Event.CRASHES),
            new Step(7, Event.RETURNS));

    private final int keys;
    private final Consumer<String> say;
    private final KeyedWorkload elastic;
    private final KeyedWorkload plain;
    private final List<Map<String, Object>> results = new ArrayList<>();

    /** Predicts how many keys move. */
    private Assignment assignment = Assignment.empty(BUCKETS);

    /**
     * Prepares the demo.
     *
     * @param say prints each part of the report as it is ready
     */
    ElasticDemo(Connection connection, int keys, Consumer<String> say) throws IOException {
        this.keys = keys;
        this.say = say;
        this.elastic = KeyedWorkload.onQueue(
                connection,
                Map.of("x-elastic", true, "x-elastic-buckets", BUCKETS, "x-hash-header", KeyedWorkload.KEY_HEADER),
                keys);
        this.plain = KeyedWorkload.onQueue(connection, Map.of(), keys);
    }

    /** Runs the demo, and returns whether the elastic queue kept every key in order and moved the predicted shares. */
    boolean run() throws IOException, InterruptedException, TimeoutException {
        say.accept(String.format(
                Locale.ROOT,
                "%d consumers share %,d keys and requeue 1 in %d deliveries. Each change happens under load.%n%n",
                CONSUMERS,
                keys,
                KeyedWorkload.REQUEUE_ONE_IN));
        say.accept(String.format(ROW, "", "", "", "", "out of order:", "").stripTrailing() + "\n");
        say.accept(
                String.format(ROW, "change", "consumers", "keys moved", "predicted", "elastic queue", "plain queue"));
        for (int consumer = 1; consumer <= CONSUMERS; consumer++) {
            Step start = new Step(consumer, Event.JOINS);
            start.applyTo(elastic);
            start.applyTo(plain);
            assignment = start.applyTo(assignment);
        }
        elastic.publish(0, keys, 1);
        elastic.awaitProcessed();
        boolean good = true;
        for (Step step : STEPS) {
            good &= measure(step);
        }
        return good;
    }

    /** What each step measured. */
    List<Map<String, Object>> results() {
        return results;
    }

    private boolean measure(Step step) throws IOException, InterruptedException, TimeoutException {
        int[] before = elastic.consumerByKey();
        Assignment next = step.applyTo(assignment);
        double predicted = next.movementFrom(assignment).total();
        assignment = next;
        for (KeyedWorkload workload : List.of(elastic, plain)) {
            workload.publish(0, keys / 2, BURST);
            step.applyTo(workload);
            workload.publish(keys / 2, keys, BURST);
            workload.publish(0, keys, 1); // Shows where each key goes after the change.
            workload.awaitProcessed();
        }
        int[] after = elastic.consumerByKey();
        double moved = IntStream.range(0, keys)
                        .filter(key -> before[key] != after[key])
                        .count()
                / (double) keys;
        int outOfOrder = elastic.takeKeysOutOfOrder();
        report(step, IntStream.of(after).distinct().count(), moved, predicted, outOfOrder, plain.takeKeysOutOfOrder());
        return outOfOrder == 0 && DemoCommand.isAsPredicted(moved, predicted, keys);
    }

    private void report(
            Step step, long consumers, double moved, double predicted, int outOfOrder, int plainOutOfOrder) {
        say.accept(String.format(
                ROW,
                step.title(),
                consumers,
                Amounts.spacedPercent(moved),
                Amounts.spacedPercent(predicted),
                keys(outOfOrder),
                keys(plainOutOfOrder)));
        Map<String, Object> result = new LinkedHashMap<>();
        result.put("step", step.title());
        result.put("consumers", consumers);
        result.put("predicted_moved", predicted);
        result.put("observed_moved", moved);
        result.put("keys_out_of_order", outOfOrder);
        result.put("plain_queue_keys_out_of_order", plainOutOfOrder);
        results.add(result);
    }

    private static String keys(int count) {
        return String.format(Locale.ROOT, "%,d keys", count);
    }
}
