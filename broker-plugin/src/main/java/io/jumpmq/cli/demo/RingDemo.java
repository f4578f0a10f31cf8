package io.jumpmq.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.CancelCallback;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.ring.RingReport;
import io.jumpmq.cli.uniformity.Uniformity;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingCommand;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Consumer;

/**
 * {@code jumpmq demo ring}: spreads messages over queues whose weights change, and compares the result with the
 * prediction.
 */
final class RingDemo {
    private static final int BATCH = 500;
    private static final long TIMEOUT_MILLIS = 60_000;
    private static final long REDRAW_NANOS = 100_000_000;
    private static final double ALPHA = 1e-4;

    private final Connection connection;
    private final Channel publishing;
    private final String exchange = "jumpmq-demo-" + UUID.randomUUID();
    private final boolean inPlace;
    private final int messages;
    private final Consumer<String> say;
    private final Console console;
    private final boolean animates;
    private final Ring<String> ring = new Ring<>(HashAlgorithm.JUMP);
    private final Map<String, Integer> weights = new LinkedHashMap<>();
    private final List<String> names = new ArrayList<>();

    /** By message, the number of the queue that received it; -1 until it arrives. */
    private volatile AtomicIntegerArray owners = new AtomicIntegerArray(0);

    /** Counts the messages that were published after the latest ring change and have not arrived yet. */
    private volatile CountDownLatch arrivals = new CountDownLatch(0);

    private final List<Map<String, Object>> steps = new ArrayList<>();

    /**
     * Prepares the demo.
     *
     * @param inPlace whether the broker replaces a weight when a queue is bound again
     * @param animates whether the last lines of {@code console} are redrawn as messages arrive
     */
    RingDemo(
            Connection connection,
            boolean inPlace,
            int messages,
            Consumer<String> say,
            Console console,
            boolean animates)
            throws IOException {
        this.connection = connection;
        this.publishing = connection.createChannel();
        this.inPlace = inPlace;
        this.messages = messages;
        this.say = say;
        this.console = console;
        this.animates = animates;
    }

    Finding run() throws Exception {
        publishing.exchangeDeclare(exchange, "x-consistent-hash", false, true, Map.of());
        publishing.confirmSelect();
        boolean good = true;
        good &= step("four queues, weights 1 : 1 : 2 : 2", "queue-1", 1, "queue-2", 1, "queue-3", 2, "queue-4", 2);
        good &= step("queue-5 joins with weight 2", "queue-5", 2);
        good &= step("queue-2 leaves", "queue-2", 0);
        good &= step("queue-1's weight goes from 1 to 4", "queue-1", 4);
        publishing.exchangeDelete(exchange);
        return new Finding(
                good,
                "The keys follow the weights and moved as predicted.",
                Map.of("messages", messages, "steps", steps));
    }

    private boolean step(String title, Object... queuesAndWeights) throws Exception {
        int[] before = snapshot();
        double predicted = 0;
        for (int i = 0; i < queuesAndWeights.length; i += 2) {
            predicted = change((String) queuesAndWeights[i], (Integer) queuesAndWeights[i + 1]);
        }
        say.accept("\n" + title + "\n");
        send();
        int[] after = snapshot();
        boolean moves = before.length > 0;
        double observed = moves ? moved(before, after) : 0;
        boolean asPredicted = !moves || DemoCommand.isAsPredicted(observed, predicted, messages);
        Uniformity verdict = uniformity(after);
        say.accept(String.format(
                Locale.ROOT,
                "  chi-squared %.2f on %d degrees of freedom, p = %.4f: %s%n",
                verdict.statistic(),
                verdict.degreesOfFreedom(),
                verdict.pValue(),
                verdict.isUniform() ? "uniform" : "not uniform"));
        if (moves) {
            say.accept(String.format(
                    Locale.ROOT,
                    "  keys that move: predicted %.2f %%, observed %.2f %%%s%n",
                    100 * predicted,
                    100 * observed,
                    asPredicted ? "" : "  <- not as predicted"));
        }
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("step", title);
        json.put("weights", new LinkedHashMap<>(weights));
        json.put("counts", counts(after));
        json.put("chi_squared", verdict.statistic());
        json.put("p_value", verdict.pValue());
        json.put("uniform", verdict.isUniform());
        if (moves) {
            json.put("predicted_moved", predicted);
            json.put("observed_moved", observed);
        }
        steps.add(json);
        return verdict.isUniform() && asPredicted;
    }

    /** Binds or unbinds a queue, and returns the predicted share of keys that move. */
    private double change(String queue, int weight) throws IOException {
        String real = exchange + "-" + queue;
        Integer old = weights.get(queue);
        if (weight == 0) {
            publishing.queueUnbind(real, exchange, String.valueOf(old));
            weights.remove(queue);
            return predicted(new RingCommand.Remove<>(queue));
        }
        if (old == null) {
            listen(queue, real);
        } else if (!inPlace) {
            publishing.queueUnbind(real, exchange, String.valueOf(old)); // Other brokers ignore a second binding.
        }
        publishing.queueBind(real, exchange, String.valueOf(weight));
        weights.put(queue, weight);
        return predicted(new RingCommand.Bind<>(queue, weight));
    }

    private double predicted(RingCommand<String> command) {
        RingChange<String> change = ring.apply(command);
        return change.before().bucketCount() == 0 ? 0 : change.movement().total();
    }

    private void listen(String queue, String real) throws IOException {
        int number = names.size();
        names.add(queue);
        Channel channel = connection.createChannel();
        channel.queueDeclare(real, false, true, true, Map.of());
        CancelCallback gone = tag -> {};
        channel.basicConsume(
                real,
                true,
                (tag, delivery) -> {
                    int message = Integer.parseInt(new String(delivery.getBody(), UTF_8));
                    owners.set(message, number);
                    arrivals.countDown();
                },
                gone);
    }

    private void send() throws Exception {
        AtomicIntegerArray fresh = new AtomicIntegerArray(messages);
        for (int i = 0; i < messages; i++) {
            fresh.set(i, -1);
        }
        owners = fresh;
        arrivals = new CountDownLatch(messages);
        long drawn = System.nanoTime();
        draw(false);
        for (int i = 0; i < messages; i++) {
            publishing.basicPublish(
                    exchange, "order-" + i, null, String.valueOf(i).getBytes(UTF_8));
            if (i % BATCH == BATCH - 1) {
                publishing.waitForConfirmsOrDie(TIMEOUT_MILLIS);
                if (System.nanoTime() - drawn > REDRAW_NANOS) {
                    drawn = System.nanoTime();
                    redraw();
                }
            }
        }
        publishing.waitForConfirmsOrDie(TIMEOUT_MILLIS);
        if (!arrivals.await(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
            throw new IOException(arrivals.getCount() + " published messages were not delivered within "
                    + TIMEOUT_MILLIS / 1000 + " s");
        }
        redraw();
        if (!animates) {
            draw(true);
        }
    }

    private int[] snapshot() {
        AtomicIntegerArray now = owners;
        int[] copy = new int[now.length()];
        for (int i = 0; i < copy.length; i++) {
            copy[i] = now.get(i);
        }
        return copy;
    }

    private double moved(int[] before, int[] after) {
        int moved = 0;
        for (int i = 0; i < messages; i++) {
            moved += before[i] == after[i] ? 0 : 1;
        }
        return (double) moved / messages;
    }

    private Map<String, Long> counts(int[] owner) {
        Map<String, Long> counts = new LinkedHashMap<>();
        weights.keySet().stream().sorted().forEach(name -> counts.put(name, 0L));
        for (int number : owner) {
            if (number >= 0) {
                counts.merge(names.get(number), 1L, Long::sum);
            }
        }
        return counts;
    }

    private Uniformity uniformity(int[] owner) {
        Map<String, Long> counts = counts(owner);
        List<String> sorted = List.copyOf(counts.keySet());
        return Uniformity.of(
                sorted,
                sorted.stream().mapToLong(counts::get).toArray(),
                sorted.stream().mapToInt(name -> weights.getOrDefault(name, 1)).toArray(),
                0,
                ALPHA);
    }

    private void redraw() {
        if (animates) {
            console.eraseLines(weights.size());
            draw(true);
        }
    }

    private void draw(boolean now) {
        if (!now && !animates) {
            return;
        }
        Map<String, Long> counts = counts(snapshot());
        int buckets = weights.values().stream().mapToInt(Integer::intValue).sum();
        double max = weights.values().stream().mapToInt(Integer::intValue).max().orElse(1) * 1.1 / buckets;
        StringBuilder text = new StringBuilder();
        counts.forEach((name, count) -> text.append(String.format(
                Locale.ROOT,
                "  %s  weight %d  %7d  %6.2f %% of %6.2f %%  %s%n",
                name,
                weights.getOrDefault(name, 0),
                count,
                100.0 * count / messages,
                100.0 * weights.getOrDefault(name, 0) / buckets,
                RingReport.bar((double) count / messages / max))));
        say.accept(text.toString());
    }
}
