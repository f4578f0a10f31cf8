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
    private static final String LIGHT_LOAD = "-x 1 -y 3 -f persistent -c 100 -r 500 -z 3";
    private static final String BACKLOG = "-x 2 -y 0 -s 1000 -f persistent -c 1000 -z 8";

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
                        new Titled("Empty queues", afterLoad(3, LIGHT_LOAD, new Failover(3, 1))),
                        new Titled(
                                "Empty queues, and the catalog's leader", afterLoad(3, LIGHT_LOAD, new Failover(1, 3))),
                        new Titled("48 queues with a backlog", afterLoad(48, BACKLOG, new Failover(3, 1))));
    }

    /** First runs a load through a ring of quorum queues, of which each node leads a third, as in a cluster that is in use. */
    private static Workload afterLoad(int queues, String load, Workload workload) {
        return broker -> {
            Topology ring = new Topology(queues);
            Replicas.awaitNodes(broker);
            ring.declare(broker, Replicas.QUORUM);
            Client.BATCHING.run(broker, ring, load, line -> {});
            return workload.run(broker);
        };
    }
}
