package io.jumpmq.bench.soak;

import io.jumpmq.bench.report.Numbers;
import io.jumpmq.bench.report.Trend;
import io.jumpmq.bench.suite.Broker;
import io.jumpmq.bench.suite.Commands;
import io.jumpmq.bench.suite.JumpMq;
import io.jumpmq.bench.suite.Replicas;
import io.jumpmq.bench.suite.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Samples three nodes under {@link Churn}. Exits with 1 if a message is missing, or a resource does not level off. */
public final class Soak {
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    /** With the smallest segments, the light load compacts the message log many times. */
    private static final String CONFIGURATION = "jumpmq.store.segment_size = 4MiB\n";

    private final Broker broker;
    private final Path details;

    /** For each moment, the values of each node. */
    private final List<List<Map<Resource, Double>>> samples = new ArrayList<>();

    private Soak(Broker broker, Path details) {
        this.broker = broker;
        this.details = details;
    }

    public static void main(String[] arguments) {
        Locale.setDefault(Locale.ROOT);
        Runtime.getRuntime().addShutdownHook(new Thread(Commands::killChildren));
        boolean passed = false;
        try {
            passed = soak(Settings.soak());
        } catch (Exception e) {
            e.printStackTrace(System.out);
        }
        System.out.println(passed ? "\nPassed." : "\nFAILED.");
        System.exit(passed ? 0 : 1);
    }

    private static boolean soak(Duration duration) throws Exception {
        Path details = Files.createTempDirectory(
                Files.createDirectories(Settings.output().resolve("target")), "soak");
        System.err.println("Class histograms and the nodes' logs go to " + details);
        try (Broker broker = Broker.start(JumpMq.current(), Broker.Layout.CLUSTER, CONFIGURATION)) {
            Soak soak = new Soak(broker, details);
            Replicas.awaitNodes(broker);
            try (Churn churn = new Churn(broker)) {
                soak.run(churn, duration);
                return soak.judge();
            } finally {
                for (int number = 1; number <= broker.size(); number++) {
                    Files.copy(broker.node(number).log(), details.resolve("n" + number + ".log"));
                }
            }
        }
    }

    private void run(Churn churn, Duration duration) throws Exception {
        long start = System.nanoTime();
        for (Duration time = Duration.ZERO; time.compareTo(duration) <= 0; time = time.plus(INTERVAL)) {
            TimeUnit.NANOSECONDS.sleep(start + time.toNanos() - System.nanoTime());
            churn.check();
            sample(time);
        }
        churn.stop();
        System.out.printf("%nIn %d minutes: %s.%n", duration.toMinutes(), churn.totals());
    }

    private void sample(Duration time) throws IOException {
        List<Map<Resource, Double>> nodes = new ArrayList<>();
        for (int number = 1; number <= broker.size(); number++) {
            Sample sample = Sample.of(broker.node(number));
            Files.writeString(
                    details.resolve(String.format("n%d-%05d.txt", number, time.toSeconds())), sample.details());
            nodes.add(sample.values());
        }
        samples.add(nodes);
        StringBuilder line = new StringBuilder(String.format("%2d:%02d", time.toMinutes(), time.toSecondsPart()));
        for (Resource resource : Resource.values()) {
            line.append(" | " + resource.label + ":");
            nodes.forEach(node -> line.append(" " + Numbers.format(node.get(resource))));
        }
        System.out.println(line);
    }

    /** Prints the trend of each resource on each node, and returns whether all level off. */
    private boolean judge() {
        boolean passed = true;
        System.out.println(
                "\n| Middle third → last third | Node 1 | Node 2 | Node 3 | Tolerance |\n|---|--:|--:|--:|--:|");
        for (Resource resource : Resource.values()) {
            System.out.print("| " + resource.label);
            for (int node = 0; node < broker.size(); node++) {
                Trend trend = trend(node, resource);
                boolean level = trend.levelsOff(resource.tolerance);
                System.out.printf(
                        " | %s → %s%s",
                        Numbers.format(trend.middle()), Numbers.format(trend.last()), level ? "" : " **grows**");
                passed &= level;
            }
            System.out.println(" | " + resource.tolerance + " |");
        }
        return passed;
    }

    private Trend trend(int node, Resource resource) {
        return Trend.of(
                samples.stream().map(nodes -> nodes.get(node).get(resource)).toList());
    }
}
