package io.jumpmq.bench.suite;

import static io.jumpmq.bench.report.Figure.CPU;
import static io.jumpmq.bench.report.Figure.RATE_IN;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** A ring of quorum queues on three nodes. One cluster runs all workloads before the other starts. */
final class Quorum {
    private static final Topology RING = new Topology(48);
    private static final String LOAD = "-x 2 -s 1000 -f persistent -c 1000 -q 200 ";

    private Quorum() {}

    static void measure(Round round) throws IOException, InterruptedException {
        List<Titled> workloads = List.of(
                new Titled("Quorum, consumed", load("-y 48", CPU, RATE_IN)),
                new Titled("Quorum, at most 2,000 a second", load("-y 48 -r 1000", CPU, RATE_IN)),
                new Titled("Quorum, no consumer", load("-y 0", CPU, RATE_IN)),
                new Titled("Quorum, leader killed", new Failover()));
        for (Product product : round.inTurn(List.of(new RabbitMq(Settings.rabbitMq()), JumpMq.current()))) {
            try (Contestant contestant = new Contestant(product, Broker.Layout.CLUSTER, Quorum::prepare)) {
                for (Titled workload : workloads) {
                    contestant.measure(round, workload);
                }
            }
        }
    }

    private static Map<Figure, Double> prepare(Broker broker) throws Exception {
        Replicas.awaitNodes(broker);
        RING.declare(broker, Replicas.QUORUM);
        for (int number = 1; number <= broker.size(); number++) {
            Replicas.awaitLeader(broker, RING.queue(number));
        }
        Client.BATCHING.run(broker, RING, LOAD + "-y 48 -z " + 2 * Settings.seconds(), line -> {});
        RING.purge(broker);
        return Map.of();
    }

    private static Workload load(String options, Figure... wanted) {
        return broker -> {
            Map<Figure, Double> figures = Window.measure(broker, Client.BATCHING, RING, LOAD + options, 1)
                    .figures(wanted);
            RING.purge(broker);
            return figures;
        };
    }
}
