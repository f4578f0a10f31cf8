package io.jumpmq.cli.perf;

import io.jumpmq.amqp.Method;
import io.jumpmq.cli.common.AmqpEndpoint;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.value.FieldTable;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.UnresolvedAddressException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code jumpmq perf}: generates load on a broker and measures it. The options follow RabbitMQ's PerfTest. */
@Command(
        name = "perf",
        description = {
            "Generates load on an AMQP broker and reports rates and latencies.",
            "The options have the same names as in RabbitMQ PerfTest."
        },
        mixinStandardHelpOptions = false,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {"0:success", "2:invalid usage", "3:the broker is unreachable or refused the request"},
        footer = {
            "",
            "Examples:",
            "  jumpmq perf -x 1 -y 2 -z 10                 # two consumers on one queue for 10 s",
            "  jumpmq perf -t x-consistent-hash --queue-pattern q-%%d --queue-pattern-to 48 -y 48 -K -s 1000",
            "  jumpmq perf -c 100 -f persistent --durable -C 100000   # persistent, with confirms"
        })
public final class PerfCommand implements Callable<Integer> {
    private static final int STAMP_BYTES = Long.BYTES;
    private static final int INTERVAL_MILLIS = 1_000;
    private static final int DRAIN_MILLIS = 60_000;
    private static final int DRAIN_STEP_MILLIS = 300;
    private static final int TOTALS_MILLIS = 5_000;
    private static final String HASH = "x-consistent-hash";

    private final Console console;

    @Option(names = "--help", usageHelp = true, description = "Show this help message and exit.")
    @SuppressWarnings("UnusedVariable") // picocli handles this option.
    private boolean help;

    @Option(
            names = {"-h", "--uri"},
            paramLabel = "URI",
            description =
                    "The broker's AMQP URI. Append '?connection_timeout=MS' to change the handshake timeout from 20 s. "
                            + AmqpEndpoint.DEFAULTS)
    private @Nullable String uri;

    @Option(
            names = "--amqp10",
            description =
                    "Publish and consume over AMQP 1.0; declarations still use 0-9-1. A message must fit into one frame (128 kB by default).")
    private boolean amqp10;

    @Option(
            names = {"-x", "--producers"},
            paramLabel = "N",
            description = "The number of publishers. Default: ${DEFAULT-VALUE}")
    private int producers = 1;

    @Option(
            names = {"-y", "--consumers"},
            paramLabel = "N",
            description = "The number of consumers. Default: ${DEFAULT-VALUE}")
    private int consumers = 1;

    @Option(
            names = {"-s", "--size"},
            paramLabel = "BYTES",
            description = "The message body size in bytes, at least 8. Default: 8")
    private int size = STAMP_BYTES;

    @Option(
            names = {"-q", "--qos"},
            paramLabel = "N",
            description = "The consumer prefetch count; 0 is unlimited. Default: 0")
    private int qos;

    @Option(
            names = {"-a", "--autoack"},
            description = "Consume with automatic acknowledgement.")
    private boolean autoAck;

    @Option(
            names = {"-c", "--confirm"},
            paramLabel = "N",
            description = "Use publisher confirms, with at most N unconfirmed messages per publisher.")
    private int confirms;

    @Option(
            names = {"-p", "--predeclared"},
            description = "Use the existing exchange, queues and bindings; declare nothing.")
    private boolean predeclared;

    @Option(
            names = {"-u", "--queue"},
            paramLabel = "NAME",
            description = "The queue. Default: perf")
    private String queue = "perf";

    @Option(
            names = "--queue-pattern",
            paramLabel = "FORMAT",
            description = "A name pattern for several queues, such as 'q-%%d'.")
    private @Nullable String queuePattern;

    @Option(
            names = "--queue-pattern-from",
            paramLabel = "N",
            description = "The first number for --queue-pattern. Default: 1")
    private int queuesFrom = 1;

    @Option(
            names = "--queue-pattern-to",
            paramLabel = "N",
            description = "The last number for --queue-pattern. Default: 1")
    private int queuesTo = 1;

    @Option(names = "--queue-args", split = ",", paramLabel = "KEY=VALUE", description = "Arguments of the queues.")
    private Map<String, String> queueArguments = new LinkedHashMap<>();

    @Option(
            names = "--header",
            paramLabel = "KEY=VALUE",
            description = "A header to add to each message. Cannot be combined with --amqp10.")
    private Map<String, String> headers = new LinkedHashMap<>();

    @Option(names = "--durable", description = "Declare the exchange and the queues as durable.")
    private boolean durable;

    @Option(
            names = {"-e", "--exchange"},
            paramLabel = "NAME",
            description = "The exchange. Default: 'perf' if you give --type, otherwise the default exchange")
    private @Nullable String exchange;

    @Option(
            names = {"-t", "--type"},
            paramLabel = "TYPE",
            description = "Declare the exchange with this type.")
    private @Nullable String type;

    @Option(
            names = {"-k", "--routing-key"},
            paramLabel = "KEY",
            description = "The routing key.")
    private @Nullable String routingKey;

    @Option(
            names = {"-K", "--random-routing-key"},
            description = "Use a random routing key for each message.")
    private boolean randomKeys;

    @Option(names = "--routing-key-cache-size", paramLabel = "N", description = "With -K, the number of distinct keys.")
    private int distinctKeys;

    @Option(
            names = "--binding-key",
            paramLabel = "KEY",
            description = "The queues' binding key, which is their weight on an x-consistent-hash exchange."
                    + " Default: 1 on such an exchange, otherwise the routing key")
    private @Nullable String bindingKey;

    @Option(
            names = {"-f", "--flag"},
            split = ",",
            paramLabel = "FLAG",
            description = "A message flag: persistent or mandatory. May be repeated.")
    private List<String> flags = new ArrayList<>();

    @Option(
            names = {"-r", "--rate"},
            paramLabel = "N",
            description = "Messages per second for each publisher. Default: unlimited")
    private double rate;

    @Option(
            names = {"-z", "--time"},
            paramLabel = "SECONDS",
            description = "The duration of the run. Default: until Ctrl-C, or until the count in -C or -D is reached")
    private int seconds;

    @Option(
            names = {"-C", "--pmessages"},
            paramLabel = "N",
            description = "The number of messages that each publisher sends.")
    private long publisherMessages;

    @Option(
            names = {"-D", "--cmessages"},
            paramLabel = "N",
            description = "Stop after the consumers have received this many messages in total.")
    private long consumerMessages;

    @Option(names = "--format", paramLabel = "text|json", description = "Output format. Default: text")
    private String format = "text";

    public PerfCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws InterruptedException {
        Target target;
        try {
            check();
            target = Target.parse(AmqpEndpoint.givenUri(uri).orElse(AmqpEndpoint.DEFAULT_URI));
        } catch (IllegalArgumentException e) {
            return say(ExitCodes.USAGE, String.valueOf(e.getMessage()));
        }
        try {
            return measure(target);
        } catch (ConnectException | UnresolvedAddressException e) {
            return say(ExitCodes.REFUSED, "cannot connect to " + target + "; start the broker, or check --uri");
        } catch (IOException e) {
            return say(ExitCodes.REFUSED, target + ": " + e.getMessage());
        }
    }

    private int say(int code, String problem) {
        console.complain(problem);
        return code;
    }

    private void check() {
        require(headers.isEmpty() || !amqp10, "--header cannot be used with --amqp10");
        require(producers >= 0 && consumers >= 0 && producers + consumers > 0, "-x and -y must not both be 0");
        require(producers <= 1000 && consumers <= 10_000, "-x must be at most 1000, and -y at most 10000");
        require(
                size >= STAMP_BYTES,
                "--size must be at least " + STAMP_BYTES + ", because the body carries a timestamp");
        require(size <= 16 << 20, "--size must be at most " + (16 << 20));
        require(confirms >= 0 && confirms <= 100_000, "--confirm must be from 1 to 100000");
        require(
                rate >= 0 && seconds >= 0 && publisherMessages >= 0 && consumerMessages >= 0,
                "counts, rates and durations must not be negative");
        require(queuesTo >= queuesFrom && queuesFrom >= 0, "--queue-pattern-to must not be below --queue-pattern-from");
        require(distinctKeys >= 0 && distinctKeys <= 10_000_000, "--routing-key-cache-size must be from 0 to 10000000");
        require(format.equals("text") || format.equals("json"), "--format must be text or json");
        flags.forEach(flag -> require(
                flag.equals("persistent") || flag.equals("mandatory"), "--flag must be persistent or mandatory"));
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    private List<String> queues() {
        String pattern = queuePattern;
        if (pattern == null) {
            return List.of(queue);
        }
        List<String> names = new ArrayList<>();
        for (int i = queuesFrom; i <= queuesTo; i++) {
            names.add(String.format(Locale.ROOT, pattern, i));
        }
        return names;
    }

    private String exchangeName() {
        return exchange != null ? exchange : type == null ? "" : "perf";
    }

    private int measure(Target target) throws IOException, InterruptedException {
        List<String> queues = queues();
        List<Closeable> links = new ArrayList<>();
        Run run = new Run(Math.max(1, producers), consumerMessages);
        Meter meter = new Meter();
        CompletableFuture<Boolean> reported = new CompletableFuture<>();
        Thread stop = new Thread(() -> stop(run, reported), "perf-stop");
        try {
            if (!predeclared) {
                try (Link link = Link.open(target)) {
                    declare(link, queues);
                }
            }
            List<Thread> workers = new ArrayList<>();
            for (int i = 0; i < consumers; i++) {
                Runnable subscriber = subscriber(target, queues.get(i % queues.size()), meter, run, links);
                workers.add(new Thread(subscriber, "perf-consumer-" + i));
            }
            for (int i = 0; i < producers; i++) {
                Runnable publisher = publisher(target, plan(queues), meter, run, i, links);
                workers.add(new Thread(publisher, "perf-publisher-" + i));
            }
            Runtime.getRuntime().addShutdownHook(stop);
            workers.forEach(worker -> {
                worker.setDaemon(true);
                worker.start();
            });
            report(run, meter);
        } finally {
            reported.complete(true);
            run.end();
            for (Closeable link : links) {
                link.close();
            }
        }
        IOException failure = run.failure();
        if (failure != null) {
            throw failure;
        }
        return 0;
    }

    /** The shutdown hook. The process exits when it returns, so it waits until the totals are printed. */
    private static void stop(Run run, CompletableFuture<Boolean> reported) {
        run.end();
        reported.completeOnTimeout(false, TOTALS_MILLIS, TimeUnit.MILLISECONDS).join();
    }

    private Runnable subscriber(Target target, String from, Meter meter, Run run, List<Closeable> links)
            throws IOException {
        if (amqp10) {
            Link10 link = Link10.open(target);
            links.add(link);
            Subscriber10 subscriber = new Subscriber10(link, from, qos, autoAck, size, meter, run);
            subscriber.subscribe();
            return subscriber;
        }
        Link link = Link.open(target);
        links.add(link);
        Subscriber subscriber = new Subscriber(link, from, qos, autoAck, meter, run);
        subscriber.subscribe();
        return subscriber;
    }

    private Runnable publisher(
            Target target, Publisher.Plan plan, Meter meter, Run run, int seed, List<Closeable> links)
            throws IOException {
        if (amqp10) {
            Link10 link = Link10.open(target);
            links.add(link);
            return new Publisher10(link, plan, meter, run, seed);
        }
        Link link = Link.open(target);
        links.add(link);
        return new BasicPublisher(link, plan, meter, run, seed);
    }

    private String type() {
        return type == null ? "" : type;
    }

    private static FieldTable table(Map<String, String> texts) {
        Map<String, Object> values = new LinkedHashMap<>();
        texts.forEach((key, value) -> values.put(key, typed(value)));
        return FieldTable.of(values);
    }

    private Publisher.Plan plan(List<String> queues) {
        String key = routingKey != null ? routingKey : exchangeName().isEmpty() ? queues.get(0) : "perf";
        return new Publisher.Plan(
                exchangeName(),
                randomKeys && distinctKeys > 0 ? "key-" : key,
                randomKeys ? distinctKeys : 1,
                size,
                headers.isEmpty() ? null : table(headers),
                flags.contains("persistent"),
                flags.contains("mandatory"),
                confirms,
                rate,
                publisherMessages);
    }

    private void declare(Link link, List<String> queues) throws IOException {
        if (type != null) {
            link.call(
                    new Method.ExchangeDeclare(
                            exchangeName(), type, false, durable, false, false, false, FieldTable.EMPTY),
                    Method.ExchangeDeclareOk.class);
        }

        for (String name : queues) {
            link.call(
                    new Method.QueueDeclare(
                            name, false, durable, false, !durable && consumers > 0, false, table(queueArguments)),
                    Method.QueueDeclareOk.class);
            if (!exchangeName().isEmpty()) {
                String key = bindingKey != null
                        ? bindingKey
                        : type().equals(HASH) ? "1" : routingKey == null ? "perf" : routingKey;
                link.call(
                        new Method.QueueBind(name, exchangeName(), key, false, FieldTable.EMPTY),
                        Method.QueueBindOk.class);
            }
        }
    }

    private static Object typed(String value) {
        if (value.matches("-?\\d{1,18}")) {
            return Long.valueOf(value);
        }
        return value.equals("true") || value.equals("false") ? (Object) Boolean.valueOf(value) : value;
    }

    private void report(Run run, Meter meter) throws InterruptedException {
        PerfReport report = new PerfReport(console, format.equals("json"), confirms > 0, consumers > 0);
        long start = System.nanoTime();
        long until = seconds == 0 ? Long.MAX_VALUE : start + TimeUnit.SECONDS.toNanos(seconds);
        Sample before = new Sample(start, 0, 0, 0, 0, 0);
        boolean over = false;
        while (!over) {
            long left = (until - System.nanoTime()) / 1_000_000;
            over = run.await(Math.max(1, Math.min(INTERVAL_MILLIS, left))) || System.nanoTime() >= until;
            Sample now = Sample.of(meter);
            if (!over || now.nanos() - before.nanos() > TimeUnit.MILLISECONDS.toNanos(INTERVAL_MILLIS / 2)) {
                report.printInterval(before, now, start, meter);
                before = now;
            }
        }
        Sample end = drained(Sample.of(meter), meter, run);
        run.end();
        report.printTotals(end, start, meter);
    }

    /** After the last publisher has finished, counts in-flight messages until deliveries stop. */
    private Sample drained(Sample end, Meter meter, Run run) throws InterruptedException {
        if (publisherMessages == 0 || consumers == 0 || consumerMessages > 0 || run.failure() != null) {
            return end;
        }
        Sample before = end;
        for (int waited = 0; waited < DRAIN_MILLIS; waited += DRAIN_STEP_MILLIS) {
            TimeUnit.MILLISECONDS.sleep(DRAIN_STEP_MILLIS);
            Sample now = Sample.of(meter);
            if (now.received() == before.received()) {
                return before;
            }
            before = now;
        }
        return before;
    }
}
