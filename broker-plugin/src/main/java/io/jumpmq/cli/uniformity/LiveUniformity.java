package io.jumpmq.cli.uniformity;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.joining;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import io.jumpmq.cli.common.AmqpEndpoint;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.ring.LiveRing;
import io.jumpmq.cli.ring.RingArguments;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingState;
import io.jumpmq.text.Shell;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Tests uniformity on any running AMQP 0-9-1 broker. As the options ask, it publishes distinct keys to an
 * x-consistent-hash exchange, tests the queues' message counts against the weights, and deletes the exchange and the
 * queues.
 */
final class LiveUniformity {
    private static final int CONFIRM_EVERY = 10_000;
    private static final long CONFIRM_MILLIS = 60_000;

    @Option(
            names = "--uri",
            paramLabel = "URI",
            description = "The AMQP URI of a JumpMQ or RabbitMQ broker. Default: JUMPMQ_AMQP_URI, else "
                    + AmqpEndpoint.DEFAULT_URI + ". With --keys, the URL of the HTTP API, as for 'jumpmq ring'.")
    private @Nullable String uri;

    @Option(
            names = "--exchange",
            paramLabel = "NAME",
            description =
                    "An x-consistent-hash exchange of a running broker. With --keys, only reads its ring, and publishes nothing.")
    private @Nullable String exchange;

    @Option(
            names = "--queues",
            paramLabel = "NAME=WEIGHT",
            split = ",",
            description = "The exchange's queues and their weights.")
    private List<String> queues = List.of();

    @Option(
            names = "--load",
            paramLabel = "N",
            description =
                    "Publish N messages with distinct random keys. First declares the exchange and the queues, and binds"
                            + " the queues with the given weights, which replace their existing weights: use a test exchange.")
    private @Nullable Long load;

    @Option(names = "--analyze", description = "Test the message counts of the queues. Implied by --load.")
    private boolean analyze;

    @Option(names = "--reset", description = "At the end, delete the exchange, and the queues with all their messages.")
    private boolean reset;

    @Option(names = "--seed", paramLabel = "N", description = "The seed of the random keys. Default: 1.")
    private long seed = 1;

    @Option(
            names = {"-p", "--vhost"},
            paramLabel = "VHOST",
            description = "The virtual host. Default: /.")
    private String vhost = "/";

    @Mixin
    private final Connect.Credentials credentials = new Connect.Credentials();

    /** The exchange's ring, to test a key file against. */
    RingState<String> ring() {
        if (load != null || analyze || reset || !queues.isEmpty()) {
            throw new UsageException("--keys cannot be combined with --load, --analyze, --reset or --queues");
        }
        ManagementClient client;
        try {
            client = new Connect(uri, credentials).client();
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
        return new LiveRing(client, vhost, RingArguments.given(exchange)).state();
    }

    boolean isWanted() {
        return exchange != null;
    }

    /**
     * Does what {@code --load}, {@code --analyze} and {@code --reset} ask for. Returns the test's result, or null for
     * {@code --reset} alone.
     */
    @Nullable Uniformity run(Console console, double alpha) {
        if (load == null && !analyze && !reset) {
            throw new UsageException("--exchange requires --keys FILE, --load N, --analyze or --reset");
        }
        Map<String, Integer> weights = weights();
        AmqpEndpoint broker = new AmqpEndpoint(uri());
        try (Connection connection = broker.connect("jumpmq uniformity");
                Channel channel = connection.createChannel()) {
            if (load != null) {
                declare(console, channel, weights);
                publish(console, channel, load);
            }
            Uniformity result = load != null || analyze ? analyze(channel, weights, alpha) : null;
            if (reset) {
                console.complain("deleting exchange '" + exchange + "' and these queues with their messages: "
                        + String.join(", ", weights.keySet()));
                for (String queue : weights.keySet()) {
                    channel.queueDelete(queue);
                }
                channel.exchangeDelete(exchange);
            }
            return result;
        } catch (IOException | TimeoutException | ShutdownSignalException e) {
            throw broker.explain(e);
        }
    }

    private String uri() {
        String given = System.getenv("JUMPMQ_AMQP_URI");
        return uri != null ? uri : given != null ? given : AmqpEndpoint.DEFAULT_URI;
    }

    private Map<String, Integer> weights() {
        if (queues.isEmpty()) {
            throw new UsageException("--exchange requires the queues and their weights, such as --queues q1=1,q2=2");
        }
        Map<String, Integer> weights = new LinkedHashMap<>(RingArguments.weights(queues));
        if (weights.containsValue(0)) {
            throw new UsageException("each weight in --queues must be from 1 to " + Ring.MAX_WEIGHT);
        }
        return weights;
    }

    private void declare(Console console, Channel channel, Map<String, Integer> weights) throws IOException {
        channel.exchangeDeclare(exchange, "x-consistent-hash", true);
        // Check every queue before binding any, so that a refused run changes no weight.
        for (String queue : weights.keySet()) {
            channel.queueDeclare(queue, true, false, false, null);
            if (channel.messageCount(queue) > 0) {
                throw new UsageException(queue + " is not empty, which would distort the counts; use dedicated queues,"
                        + " or delete the exchange, the queues and their messages with: " + resetCommand());
            }
        }
        console.complain("binding queues to exchange '" + exchange + "', replacing their existing weights: "
                + weights.entrySet().stream()
                        .map(queue -> queue.getKey() + "=" + queue.getValue())
                        .collect(joining(", ")));
        Object product = channel.getConnection().getServerProperties().get("product");
        for (Map.Entry<String, Integer> queue : weights.entrySet()) {
            String weight = queue.getValue().toString();
            channel.queueBind(queue.getKey(), exchange, weight);
            if (!"JumpMQ".equals(String.valueOf(product))) {
                // If the queue was bound already, RabbitMQ has ignored the new weight. There, an unbind with any weight
                // takes the queue off the ring, so unbind it and bind it again.
                channel.queueUnbind(queue.getKey(), exchange, weight);
                channel.queueBind(queue.getKey(), exchange, weight);
            }
        }
    }

    private String resetCommand() {
        String broker = uri == null ? "" : " --uri " + Shell.quote(uri.replaceFirst("(//[^:/]*):.*@", "$1:PASSWORD@"));
        return "jumpmq uniformity" + broker + " --exchange " + Shell.quote(RingArguments.given(exchange)) + " --queues "
                + Shell.quote(String.join(",", queues)) + " --reset";
    }

    /** Publishes distinct keys, so that no key counts twice. */
    private void publish(Console console, Channel channel, long count) throws IOException, TimeoutException {
        Random random = new Random(seed);
        Set<Long> seen = new HashSet<>();
        try {
            channel.confirmSelect();
            while (seen.size() < count) {
                long key = random.nextLong();
                if (seen.add(key)) {
                    channel.basicPublish(
                            exchange,
                            Long.toHexString(key),
                            true,
                            MessageProperties.MINIMAL_BASIC,
                            Long.toString(key).getBytes(US_ASCII));
                    if (seen.size() % CONFIRM_EVERY == 0) {
                        channel.waitForConfirmsOrDie(CONFIRM_MILLIS);
                        console.showProgress(String.format(Locale.ROOT, "%,d of %,d messages", seen.size(), count));
                    }
                }
            }
            channel.waitForConfirmsOrDie(CONFIRM_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } finally {
            console.showProgress("");
        }
    }

    private Uniformity analyze(Channel channel, Map<String, Integer> weights, double alpha) throws IOException {
        List<String> names = new ArrayList<>(weights.keySet());
        long[] counts = new long[names.size()];
        for (int i = 0; i < counts.length; i++) {
            counts[i] = channel.messageCount(names.get(i));
        }
        return Uniformity.of(
                load == null ? Uniformity.Unit.MESSAGES : Uniformity.Unit.KEYS,
                names,
                counts,
                weights.values().stream().mapToInt(Integer::intValue).toArray(),
                0,
                alpha);
    }
}
