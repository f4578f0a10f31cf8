package io.jumpmq.cli.uniformity;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.exchange.HotKeys;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Keys;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.ring.RingArguments;
import io.jumpmq.cli.ring.RingFile;
import io.jumpmq.management.api.rings.RingLoad;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code jumpmq uniformity}: tests whether a set of keys spreads evenly. */
@Command(
        name = "uniformity",
        description = {
            "Tests whether keys spread over destinations in proportion to their weights.",
            "Runs a chi-squared test over the distinct keys, and reports the p-value, the effect size and a verdict.",
            "It reads the keys from the --keys file."
                    + " With --load or --analyze, it counts the messages in the queues of a running broker instead.",
            "Exits with 1 if the distribution is not uniform, or a destination exceeds --max-load."
                    + " Exits with 2 if the input is invalid, there are too few keys, or --load or --reset finds the ring in use."
                    + " Exits with 3 if the broker or a queue's node is unreachable, or the broker refuses a request."
        },
        mixinStandardHelpOptions = true)
public final class UniformityCommand implements Callable<Integer> {
    private static final List<String> NEED_KEYS = List.of(
            "--weights",
            "--buckets",
            "--file",
            "--algorithm",
            "--hash-seed",
            "--by-message",
            "--column",
            "--count-column",
            "--delimiter",
            "--header",
            "--plain",
            "--vhost",
            "--username",
            "--password-file",
            "--cacert");

    private static final String STANDARD_INPUT = "-";
    private static final double DEFAULT_ALPHA = 0.001;
    private static final int MAX_DESTINATIONS = 1_000_000;
    private static final double HOT_SHARE = 0.01;
    private static final int MAX_HOT_KEYS = 10;
    private static final int PROGRESS_EVERY = 1 << 18;
    private static final long PROGRESS_NANOS = 1_000_000_000;

    private final Console console;

    @Option(
            names = "--keys",
            paramLabel = "FILE",
            description = "A file with one key per line, a table of keys and counts, or - for standard input.")
    private @Nullable String keys;

    @Option(
            names = "--algorithm",
            paramLabel = "NAME",
            description = "The hash algorithm: jump (default), jump-back or rabbitmq.")
    private @Nullable String algorithm;

    @Option(
            names = "--hash-seed",
            paramLabel = "N",
            description = "The hash seed to use with --weights or --buckets. Default: 0.")
    private @Nullable String seed;

    @Option(
            names = "--weights",
            paramLabel = "W,W…",
            split = ",",
            description =
                    "Test a new ring with these weights. An existing ring with the same weights may place keys differently.")
    private @Nullable List<String> weights;

    @Option(names = "--buckets", paramLabel = "N", description = "Use N destinations of weight 1.")
    private @Nullable Long buckets;

    @Option(names = "--file", paramLabel = "RING", description = "A ring file, instead of --algorithm and --weights.")
    private @Nullable Path file;

    @Option(names = "--hex", description = "Read keys as hexadecimal bytes.")
    private boolean hex;

    @Option(
            names = "--by-message",
            description =
                    "Count messages instead of distinct keys, list the busiest keys, and skip the chi-squared test."
                            + " Each line of the --keys file is one message, unless the file has a column of counts.")
    private boolean byMessage;

    @Option(
            names = "--max-load",
            paramLabel = "RATIO",
            description =
                    "Fail if a destination gets more than this multiple of its expected share. For example, 1.25 allows a quarter more.")
    private @Nullable Double maxLoad;

    @Option(
            names = "--alpha",
            paramLabel = "LEVEL",
            description =
                    "The significance level: the probability that a uniform distribution fails the test. Default: 0.001.")
    private double alpha = DEFAULT_ALPHA;

    @Option(names = "--format", paramLabel = "FORMAT", description = "Output format: text (default) or json.")
    private Format format = Format.text;

    @Option(names = "--junit", paramLabel = "FILE", description = "Also write the result as JUnit XML.")
    private @Nullable Path junit;

    @Option(names = "--svg", paramLabel = "FILE", description = "Also write the result as an SVG chart.")
    private @Nullable Path svg;

    @Mixin
    private final TableOptions table = new TableOptions();

    @Spec
    private @Nullable CommandSpec spec;

    @Mixin
    private final LiveUniformity live = new LiveUniformity();

    public UniformityCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        if (!(alpha > 0 && alpha < 1)) {
            throw new UsageException("--alpha must be between 0 and 1, not " + alpha);
        }
        if (maxLoad != null && !(maxLoad >= 1 && Double.isFinite(maxLoad))) {
            throw new UsageException("--max-load must be a ratio of at least 1, such as 1.25, not " + maxLoad);
        }
        requireFolder(junit);
        requireFolder(svg);
        if (live.isWanted() && keys == null) {
            for (String option : NEED_KEYS) {
                if (RingArguments.given(spec).commandLine().getParseResult().hasMatchedOption(option)) {
                    throw new UsageException(
                            "--exchange without --keys tests a running broker over AMQP, and cannot be combined with "
                                    + option);
                }
            }
            return live.run(console, alpha, result -> report(Outcome.of(result, maxLoad)));
        }
        if (keys == null) {
            throw new UsageException("no keys given; use --keys FILE, or --exchange NAME for a running broker");
        }
        Target target = target();
        if (target.owners.length == 0) {
            throw new UsageException("an empty ring routes no key");
        }
        return report(byMessage ? countMessages(target) : countKeys(target));
    }

    private int report(Outcome result) {
        console.print(format == Format.json ? UniformityReport.json(result) : UniformityReport.text(result));
        if (junit != null) {
            write(junit, UniformityReport.junit(result));
        }
        if (svg != null) {
            write(svg, UniformityReport.svg(result));
        }
        return result.passed() ? ExitCodes.OK : ExitCodes.NO;
    }

    /**
     * The ring that the keys are tested against. {@code owners[bucket]} is the index of the bucket's destination in the
     * names and weights.
     */
    @SuppressWarnings("ArrayRecordComponent") // Private, and never compared.
    private record Target(HashAlgorithm algorithm, long seed, List<String> names, int[] weights, int[] owners) {
        int ownerOf(long hash) {
            return owners[algorithm.bucket(hash, seed, owners.length)];
        }
    }

    private Target target() {
        int given = (weights == null ? 0 : 1) + (buckets == null ? 0 : 1) + (file == null ? 0 : 1);
        if (given + (live.isWanted() ? 1 : 0) != 1) {
            throw new UsageException(
                    "exactly one of --weights, --buckets and --file is required, or --exchange for a live ring");
        }
        if (file != null || live.isWanted()) {
            if (algorithm != null) {
                throw new UsageException(
                        "--algorithm cannot be combined with --file or --exchange, which name their own algorithm");
            } else if (seed != null) {
                throw new UsageException(
                        "--hash-seed cannot be combined with --file or --exchange, which have their own seed");
            }
            return ofRing(file == null ? live.ring() : RingFile.read(file));
        }
        HashAlgorithm by = RingArguments.algorithm(algorithm);
        int[] wanted = weights == null ? ones(RingArguments.given(buckets)) : parsed(weights);
        Ring<String> ring = new Ring<>(by);
        try {
            for (int i = 0; i < wanted.length; i++) {
                ring.bind(Integer.toString(i), wanted[i]);
            }
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
        return ofRing(ring.state().withSeed(RingArguments.seed(seed)));
    }

    private static Target ofRing(RingState<String> state) {
        Map<String, Integer> weights = state.weights();
        List<String> names = new ArrayList<>(weights.keySet());
        Map<String, Integer> places = new HashMap<>();
        names.forEach(name -> places.put(name, places.size()));
        int[] owners = new int[state.bucketCount()];
        int[] next = new int[1];
        state.forEachRun((name, length) -> {
            Arrays.fill(owners, next[0], next[0] + length, places.getOrDefault(name, 0));
            next[0] += length;
        });
        return new Target(
                state.algorithm(),
                state.seed(),
                names,
                weights.values().stream().mapToInt(Integer::intValue).toArray(),
                owners);
    }

    private static int[] ones(long count) {
        if (count < 1 || count > MAX_DESTINATIONS) {
            throw new UsageException("--buckets must be from 1 to " + MAX_DESTINATIONS + ", not " + count);
        }
        int[] ones = new int[(int) count];
        Arrays.fill(ones, 1);
        return ones;
    }

    private static int[] parsed(List<String> weights) {
        int[] parsed = new int[weights.size()];
        for (int i = 0; i < parsed.length; i++) {
            try {
                parsed[i] = Integer.parseInt(weights.get(i).trim());
            } catch (NumberFormatException e) {
                parsed[i] = 0;
            }
            if (parsed[i] < 1 || parsed[i] > Ring.MAX_WEIGHT) {
                throw new UsageException("a weight must be a whole number from 1 to " + Ring.MAX_WEIGHT + ", not '"
                        + weights.get(i) + "'");
            }
        }
        return parsed;
    }

    private Outcome countKeys(Target target) {
        long[] counts = new long[target.names.size()];
        long[] messages = new long[target.names.size()];
        DistinctKeys distinct = new DistinctKeys();
        forEachKey((bytes, offset, length, count) -> {
            int owner = target.ownerOf(target.algorithm.hash(bytes, offset, length));
            messages[owner] += count;
            counts[owner] += distinct.add(bytes, offset, length) ? 1 : 0;
        });
        long repeated = Arrays.stream(messages).sum() - distinct.size();
        if (maxLoad != null && repeated > 0) {
            console.complain("note: --max-load counts each key once; add --by-message to count its repeats");
        }
        Uniformity test = Uniformity.of(target.names, counts, target.weights, repeated, alpha);
        return new Outcome(
                test.unit(),
                test.destinations(),
                test,
                List.of(),
                maxLoad,
                repeated == 0 ? null : RingLoad.of(messages, target.weights));
    }

    private Outcome countMessages(Target target) {
        long[] counts = new long[target.names.size()];
        HotKeys frequent = new HotKeys(Long.MAX_VALUE);
        forEachKey((bytes, offset, length, count) -> {
            long hash = target.algorithm.hash(bytes, offset, length);
            counts[target.ownerOf(hash)] += count;
            frequent.see(Arrays.copyOfRange(bytes, offset, offset + length), hash, count);
        });
        if (weights != null || buckets != null) {
            console.complain(
                    "note: this tests a new ring; an existing one may place the busy keys differently, so test it with --exchange or --file");
        }
        List<Outcome.HotKey> hotKeys = frequent.atLeast(HOT_SHARE).stream()
                .limit(MAX_HOT_KEYS)
                .map(hot -> new Outcome.HotKey(
                        hex ? HexFormat.of().formatHex(hot.key()) : new String(hot.key(), UTF_8),
                        hot.share(),
                        target.names.get(target.ownerOf(hot.hash()))))
                .toList();
        return new Outcome(
                Uniformity.Unit.MESSAGES,
                Uniformity.Destination.of(target.names, counts, target.weights),
                null,
                hotKeys,
                maxLoad,
                RingLoad.of(counts, target.weights));
    }

    private void forEachKey(KeyFile.Taker taker) {
        long[] all = new long[1];
        Progress progress = new Progress();
        KeyFile.Taker counter = (bytes, offset, length, count) -> {
            taker.take(bytes, offset, length, count);
            if (++all[0] % PROGRESS_EVERY == 0) {
                progress.report(all[0]);
            }
        };
        read(new KeyFile(
                lines -> table.layout(lines, byMessage || maxLoad != null, console),
                hex ? decodingHex(counter) : counter));
        progress.end();
        if (all[0] == 0) {
            throw new UsageException("the input contains no keys");
        }
    }

    private static KeyFile.Taker decodingHex(KeyFile.Taker taker) {
        return (digits, start, size, count) -> Keys.decodingHex(
                        (bytes, offset, length) -> taker.take(bytes, offset, length, count))
                .take(digits, start, size);
    }

    private void read(KeyFile reader) {
        String source = RingArguments.given(keys);
        Path path = Path.of(source);
        try {
            if (source.equals(STANDARD_INPUT)) {
                reader.read(console.in()).forEach(console::complain);
                return;
            }
            if (Files.isDirectory(path)) {
                throw new UsageException(source + " is a directory");
            }
            try (InputStream in = Files.newInputStream(path)) {
                reader.read(in).forEach(console::complain);
            }
        } catch (IOException e) {
            throw UsageException.of(path, e);
        }
    }

    private static void requireFolder(@Nullable Path file) {
        if (file != null) {
            Path folder = file.toAbsolutePath().getParent();
            if (folder == null || !Files.isDirectory(folder)) {
                throw new UsageException("cannot write " + file + ": its directory does not exist");
            }
        }
    }

    private static void write(Path path, String text) {
        try {
            Files.write(path, text.getBytes(UTF_8));
        } catch (IOException e) {
            throw UsageException.of(path, e);
        }
    }

    /** Shows the progress through a long input, if there is a terminal. */
    private final class Progress {
        private long reported = System.nanoTime();
        private boolean shown;

        void report(long count) {
            long now = System.nanoTime();
            if (console.progress() && now - reported >= PROGRESS_NANOS) {
                console.showProgress(String.format(Locale.ROOT, "%,d keys", count));
                reported = now;
                shown = true;
            }
        }

        void end() {
            if (shown) {
                console.showProgress("");
            }
        }
    }
}
