package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Results;
import io.jumpmq.bench.report.Table;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * Compares the pauses at a change of leader, beside RabbitMQ or the baseline, and prints a table. Each measurement has a
 * new cluster, so it is that cluster's first change of leader. Exits with 1 if a measurement failed.
 */
public final class LeaderChanges {
    private LeaderChanges() {}

    /** The argument is {@code failover} or {@code restart}. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Locale.setDefault(Locale.ROOT);
        Runtime.getRuntime().addShutdownHook(new Thread(Commands::killChildren));
        Product reference = Settings.baseline()
                .<Product>map(launcher -> new JumpMq(JumpMq.BASELINE, launcher))
                .orElseGet(() -> new RabbitMq(Settings.rabbitMq()));
        Path file = Settings.scratch().resolve("outcomes.tsv");
        Recorder recorder = new Recorder(file, "A new cluster for each measurement.");
        for (Round round : Round.all(recorder)) {
            for (Titled titled : workloads(arguments[0])) {
                for (Product product : round.inTurn(List.of(reference, JumpMq.current()))) {
                    round.measure(product.name(), titled.title(), () -> {
                        try (Broker broker = Broker.start(product, Broker.Layout.CLUSTER, "")) {
                            return titled.workload().run(broker);
                        }
                    });
                }
            }
        }
        Results results = Results.parse(Files.readAllLines(file));
        System.out.print(new Table(results, reference.name(), JumpMq.NAME).markdown());
        System.exit(recorder.hasFailures() ? 1 : 0);
    }

    /** In a new cluster of either product, the first node leads the catalog. */
    private static List<Titled> workloads(String part) {
        return part.equals("restart")
                ? List.of(new Titled("Planned restart, 1,000 queues", new PlannedRestart(1_000)))
                : List.of(
                        new Titled("Leader killed", afterLoad(new Failover(3, 1))),
                        new Titled("Leader killed that also led the catalog", afterLoad(new Failover(1, 3))));
    }

    /** First lets each node lead a queue that is published to and consumed, as in a cluster that is in use. */
    private static Workload afterLoad(Workload workload) {
        return broker -> {
            Topology ring = new Topology(broker.size());
            Replicas.awaitNodes(broker);
            ring.declare(broker, Replicas.QUORUM);
            Client.BATCHING.run(broker, ring, "-x 1 -y 3 -f persistent -c 100 -r 500 -z 3", line -> {});
            return workload.run(broker);
        };
    }
}
