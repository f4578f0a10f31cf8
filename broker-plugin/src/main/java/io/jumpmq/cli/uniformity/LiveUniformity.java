package io.jumpmq.cli.uniformity;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.jumpmq.cli.common.AmqpEndpoint;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.http.Connect;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.ring.LiveRing;
import io.jumpmq.cli.ring.RingArguments;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingState;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Tests uniformity on any running AMQP 0-9-1 broker. As the options ask, it publishes distinct keys to an
 * x-consistent-hash exchange, tests the queues' message counts against the weights, and deletes the exchange and the
 * queues.
 */
final class LiveUniformity {
    @Option(
            names = "--uri",
            paramLabel = "URI",
            description = "The AMQP URI of a JumpMQ or RabbitMQ broker. " + AmqpEndpoint.DEFAULTS
                    + ". With --keys, give the URL of the HTTP API instead.")
    private @Nullable String uri;

    @Option(
            names = "--exchange",
            paramLabel = "NAME",
            description =
                    "An x-consistent-hash exchange of a running broker. With --keys, the command only reads the exchange's ring, and publishes nothing.")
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
            description = "Publish N messages with distinct random keys."
                    + " The command first creates the exchange and the queues, with the weights from --queues."
                    + " It refuses an exchange or a queue that exists, unless an earlier --load has created it.")
    private @Nullable Long load;

    @Option(
            names = "--analyze",
            description = "Test whether the queues' message counts match their weights. Implied by --load.")
    private boolean analyze;

    @Option(
            names = "--reset",
            description =
                    "At the end, delete the exchange and the queues."
                            + " Without --load or --yes, the command refuses queues that have messages or consumers, and keeps an exchange that has other destinations.")
    private boolean reset;

    @Option(names = "--yes", description = "Let --reset delete the exchange and the queues even if they are in use.")
    private boolean yes;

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
     * Does what {@code --load}, {@code --analyze} and {@code --reset} ask for, and returns the exit code.
     *
     * @param report prints the test's result, and gives its exit code
     */
    int run(Console console, double alpha, ToIntFunction<Uniformity> report) {
        if (load == null && !analyze && !reset) {
            throw new UsageException(
                    "--exchange requires --keys FILE; a test exchange also accepts --load N, --analyze or --reset");
        }
        Map<String, Integer> weights = weights();
        AmqpEndpoint broker = new AmqpEndpoint(uri());
        try (Connection connection = broker.connect("jumpmq uniformity")) {
            TestRing ring = new TestRing(console, connection, RingArguments.given(exchange), weights);
            int code = ExitCodes.OK;
            if (load != null) {
                code = report.applyAsInt(test(Uniformity.Unit.KEYS, ring.load(load, seed), weights, alpha));
            } else if (analyze) {
                code = report.applyAsInt(test(Uniformity.Unit.MESSAGES, ring.counts(), weights, alpha));
            }
            if (reset) {
                ring.delete(yes || load != null);
            }
            return code;
        } catch (IOException | TimeoutException | ShutdownSignalException e) {
            throw broker.explain(e);
        }
    }

    private static Uniformity test(Uniformity.Unit unit, long[] counts, Map<String, Integer> weights, double alpha) {
        return Uniformity.of(
                unit,
                List.copyOf(weights.keySet()),
                counts,
                weights.values().stream().mapToInt(Integer::intValue).toArray(),
                0,
                alpha);
    }

    private String uri() {
        return AmqpEndpoint.givenUri(uri).orElse(AmqpEndpoint.DEFAULT_URI);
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
}
