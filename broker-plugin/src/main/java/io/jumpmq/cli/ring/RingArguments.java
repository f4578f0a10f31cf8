package io.jumpmq.cli.ring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingPlan;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Parses and validates the arguments of the ring commands. */
public final class RingArguments {
    private static final int LONGEST_NAME = 255;

    private RingArguments() {}

    public static <T> T given(@Nullable T value) {
        if (value == null) {
            throw new IllegalStateException("a required argument is missing after parsing");
        }
        return value;
    }

    static String required(@Nullable String exchange) {
        if (exchange == null) {
            throw new UsageException("no ring given; name an exchange of a running broker, or a ring file with --file");
        }
        return exchange;
    }

    public static HashAlgorithm algorithm(@Nullable String name) {
        try {
            return name == null ? HashAlgorithm.JUMP : HashAlgorithm.named(name);
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    /** The value of {@code --hash-seed}; 0 if it is not given. */
    public static long seed(@Nullable String text) {
        return text == null
                ? 0
                : ConsistentHashExchange.seed(text)
                        .orElseThrow(() -> new UsageException(
                                "--hash-seed: " + ConsistentHashExchange.VALID_SEEDS + ", not '" + text + "'"));
    }

    static int buckets(long count) {
        if (count < 1 || count > Integer.MAX_VALUE) {
            throw new UsageException("--buckets must be from 1 to " + Integer.MAX_VALUE + ", not " + count);
        }
        return (int) count;
    }

    static RingPlan<String> plan(RingState<String> current, Map<String, Integer> wanted, Console console) {
        Map<String, Integer> present = current.weights();
        wanted.forEach((name, weight) -> {
            if (weight == 0 && !present.containsKey(name)) {
                console.complain("warning: '" + RingReport.printable(name) + "' is not on the ring; check the name");
            }
        });
        try {
            return RingPlan.of(current, wanted);
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    public static Map<String, Integer> weights(List<String> weights) {
        return weights(weights, RingArguments::weight);
    }

    /**
     * Parses arguments of the form NAME=WEIGHT.
     *
     * @param parser takes a name and the text of its weight
     */
    static <W> Map<String, W> weights(List<String> weights, BiFunction<String, String, W> parser) {
        Map<String, W> wanted = new LinkedHashMap<>();
        for (String text : weights) {
            int equals = text.lastIndexOf('=');
            if (equals < 1) {
                throw new UsageException("'" + text + "' is not NAME=WEIGHT");
            }
            String name = text.substring(0, equals);
            if (name.getBytes(UTF_8).length > LONGEST_NAME) {
                throw new UsageException(
                        "a name must not exceed " + LONGEST_NAME + " bytes: " + name.substring(0, 40) + "…");
            }
            if (wanted.put(name, parser.apply(name, text.substring(equals + 1))) != null) {
                throw new UsageException("more than one weight given for " + name);
            }
        }
        return wanted;
    }

    private static int weight(String name, String text) {
        try {
            int weight = Integer.parseInt(text);
            if (weight >= 0 && weight <= Ring.MAX_WEIGHT) {
                return weight;
            }
        } catch (NumberFormatException e) {
            // The error is thrown below.
        }
        throw new UsageException("the weight of " + name + " must be a whole number from 0 to " + Ring.MAX_WEIGHT
                + ", not '" + text + "'");
    }

    /** Refuses options before a subcommand's name. They belong to the parent command, and would be ignored. */
    static void refuseEarlyOptions(CommandSpec command) {
        List<OptionSpec> early = command.parent().commandLine().getParseResult().matchedOptions();
        if (!early.isEmpty()) {
            throw new UsageException("put " + early.get(0).longestName() + " after '" + command.name() + "'");
        }
    }
}
