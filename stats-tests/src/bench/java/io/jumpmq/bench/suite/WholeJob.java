package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** Compares RabbitMQ and JumpMQ at ordered work on three nodes, in each {@link Situation} but those of {@link SpreadJob}. */
final class WholeJob {
    private WholeJob() {}

    static void measure(Recorder recorder) throws IOException, InterruptedException {
        List<Titled> workloads = Stream.of(Situation.values())
                .filter(situation -> !situation.hasBusyWorkers())
                .map(situation -> new Titled(
                        situation.title, broker -> run(broker, design(broker), situation, Settings.seconds())))
                .toList();
        Contestant.compare(Settings.products(), Broker.Layout.CLUSTER, warmUp(WholeJob::design), workloads, recorder);
    }

    /** The first load of a new broker, which also declares what the broker's design needs. */
    static Titled warmUp(Function<Broker, Design> designs) {
        return new Titled("Warm-up at full rate", broker -> {
            Design design = designs.apply(broker);
            Replicas.awaitNodes(broker);
            design.prepare(broker);
            return run(broker, design, Situation.FULL_RATE, Settings.warmUpSeconds());
        });
    }

    static Map<Figure, Double> run(Broker broker, Design design, Situation situation, int seconds) throws Exception {
        try (Job job = new Job(broker, design.open(broker, situation), situation)) {
            return job.run(seconds);
        }
    }

    private static Design design(Broker broker) {
        return broker.product instanceof RabbitMq ? new Design.Ring() : new Design.Elastic();
    }
}
