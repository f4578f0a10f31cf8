package io.jumpmq.cli.ring;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Keys;
import io.jumpmq.cli.common.OutputException;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring locate}: shows where keys are routed. */
@Command(
        name = "locate",
        description = {
            "Prints the bucket and the destination of each key.",
            "Each output line is key<TAB>bucket<TAB>destination. With --buckets, the lines have no destination.",
            "Give the keys as arguments, in UTF-8."
                    + " If you give none, each line of standard input is a key. The line is read as bytes, and a trailing carriage return is dropped."
        },
        mixinStandardHelpOptions = true)
final class RingLocateCommand implements Callable<Integer> {
    private final Console console;

    @Option(
            names = "--algorithm",
            paramLabel = "NAME",
            description = "The hash algorithm: jump (default), jump-back or rabbitmq.")
    private @Nullable String algorithm;

    @Option(names = "--hash-seed", paramLabel = "N", description = "The hash seed to use with --buckets. Default: 0.")
    private @Nullable String seed;

    @Option(names = "--buckets", paramLabel = "N", description = "Hash the keys into N buckets, without using a ring.")
    private @Nullable Long buckets;

    @Option(names = "--file", paramLabel = "RING", description = "A ring file, instead of EXCHANGE.")
    private @Nullable Path file;

    @Option(names = "--exchange", paramLabel = "EXCHANGE", description = "The exchange. All arguments are then keys.")
    private @Nullable String exchange;

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    @Option(names = "--hex", description = "Read keys as hexadecimal bytes.")
    private boolean hex;

    @Parameters(
            paramLabel = "EXCHANGE KEY",
            arity = "0..*",
            description =
                    "An exchange of a running broker (omit it with --file, --buckets or --exchange), then the keys.")
    private List<String> arguments = List.of();

    RingLocateCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        List<String> keys = new ArrayList<>(arguments);
        Keys.Taker printer = printer(keys);
        if (keys.isEmpty()) {
            Keys.read(console.in(), printer).forEach(console::complain);
        } else {
            Keys.of(keys, printer);
        }
        return ExitCodes.OK;
    }

    /**
     * Creates the printer for each key's location. It removes the exchange name from the arguments, if they include
     * one.
     */
    private Keys.Taker printer(List<String> keys) {
        if (file == null && exchange == null && buckets != null) {
            return printer(
                    RingArguments.algorithm(algorithm),
                    RingArguments.seed(seed),
                    RingArguments.buckets(buckets),
                    null,
                    RingHealth.UNKNOWN);
        }
        if (seed != null) {
            throw new UsageException("--hash-seed needs --buckets; an exchange or a ring file has its own seed");
        }
        if (algorithm != null || buckets != null || (file != null && exchange != null)) {
            throw new UsageException(
                    file != null && exchange != null
                            ? "--file cannot be combined with --exchange"
                            : "--algorithm and --buckets cannot be combined with an exchange or a ring file");
        }
        if (file != null) {
            return printer(file.toString(), RingFile.read(file), RingHealth.UNKNOWN);
        }
        String name = exchange != null ? exchange : RingArguments.required(keys.isEmpty() ? null : keys.remove(0));
        LiveRing ring = broker.ring(name);
        return printer(name, ring.state(), ring.health());
    }

    private Keys.Taker printer(String title, RingState<String> ring, RingHealth health) {
        if (ring.bucketCount() == 0) {
            throw new UsageException(title + " is an empty ring: it routes no key");
        }
        return printer(ring.algorithm(), ring.seed(), ring.bucketCount(), ring, health);
    }

    private static byte[] cell(String destination) {
        return RingReport.printable(RingFile.shown(destination)).getBytes(UTF_8);
    }

    private Keys.Taker printer(
            HashAlgorithm by, long ringSeed, int count, @Nullable RingState<String> ring, RingHealth health) {
        OutputStream out = console.rawOut();
        Keys.Taker[] decoder = new Keys.Taker[1];
        Map<String, byte[]> names = new HashMap<>();
        Set<String> reported = new HashSet<>();
        long[] hash = new long[1];
        decoder[0] = Keys.decodingHex((bytes, offset, length) -> hash[0] = by.hash(bytes, offset, length));
        return (bytes, offset, length) -> {
            if (hex) {
                decoder[0].take(bytes, offset, length);
            } else {
                hash[0] = by.hash(bytes, offset, length);
            }
            int bucket = by.bucket(hash[0], ringSeed, count);
            try {
                out.write(bytes, offset, length);
                out.write('\t');
                out.write(Integer.toString(bucket).getBytes(US_ASCII));
                if (ring != null) {
                    out.write('\t');
                    out.write(names.computeIfAbsent(ring.destinationAt(bucket), RingLocateCommand::cell));
                }
                out.write('\n');
            } catch (IOException e) {
                throw new OutputException(e);
            }
            String destination = ring == null ? null : ring.destinationAt(bucket);
            if (destination != null && health.isDown(destination) && reported.add(destination)) {
                console.complain("warning: " + health.listed(List.of(destination)) + " is down");
            }
        };
    }
}
