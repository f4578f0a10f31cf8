package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Compares RabbitMQ and JumpMQ at ordered work on three nodes, in each {@link Situation}. */
final class WholeJob {
    private WholeJob() {}

    static void measure(Recorder recorder) throws IOException, InterruptedException {
        List<Titled> workloads = Stream.of(Situation.values())
                .map(situation -> new Titled(situation.title, broker -> run(broker, situation, Settings.seconds())))
                .toList();
        Contestant.compare(
                List.of(new RabbitMq(Settings.rabbitMq()), JumpMq.current()),
                Broker.Layout.CLUSTER,
                new Titled("Warm-up at full rate", WholeJob::warmUp),
                workloads,
                recorder);
    }

    private static Map<Figure, Double> warmUp(Broker broker) throws Exception {
        Replicas.awaitNodes(broker);
        design(broker).prepare(broker);
        return run(broker, Situation.FULL_RATE, Settings.warmUpSeconds());
    }

    private static Map<Figure, Double> run(Broker broker, Situation situation, int seconds) throws Exception {
        try (Job job = new Job(broker, design(broker).open(broker, situation), situation)) {
            return job.run(seconds);
        }
    }

    private static Design design(Broker broker) {
        return broker.product instanceof RabbitMq ? new Design.Ring() : new Design.Elastic();
    }
}
