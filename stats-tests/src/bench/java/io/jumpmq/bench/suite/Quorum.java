package io.jumpmq.bench.suite;

import static io.jumpmq.bench.report.Figure.CPU;
import static io.jumpmq.bench.report.Figure.MEDIAN_CONFIRM;
import static io.jumpmq.bench.report.Figure.P99_CONFIRM;
import static io.jumpmq.bench.report.Figure.RATE_IN;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The workloads for a ring of quorum queues on three nodes. */
final class Quorum {
    private static final Topology RING = new Topology(48);
    private static final String LOAD = "-x 2 -s 1000 -f persistent -c 1000 -q 200 ";

    private Quorum() {}

    static void measure(Recorder recorder) throws IOException, InterruptedException {
        List<Titled> workloads = List.of(
                new Titled("Quorum, consumed", load("-y 48", CPU, RATE_IN)),
                new Titled("Quorum, at most 2,000 a second", load("-y 48 -r 1000", CPU, RATE_IN)),
                new Titled("Quorum, 100 a second", load("-y 48 -r 50", CPU, RATE_IN, MEDIAN_CONFIRM, P99_CONFIRM)),
                new Titled("Quorum, 100 a second, no consumer", load("-y 0 -r 50", MEDIAN_CONFIRM, P99_CONFIRM)),
                new Titled("Quorum, no consumer", load("-y 0", CPU, RATE_IN)));
        Contestant.compare(
                Settings.products(),
                Broker.Layout.CLUSTER,
                new Titled("First minute: quorum, consumed", Quorum::warmUp),
                workloads,
                recorder);
    }

    private static Map<Figure, Double> warmUp(Broker broker) throws Exception {
        Replicas.awaitNodes(broker);
        RING.declare(broker, Replicas.QUORUM);
        for (int number = 1; number <= broker.size(); number++) {
            Replicas.awaitLeader(broker, RING.queue(number));
        }
        return run(broker, "-y 48", 0, Settings.warmUpSeconds(), CPU, RATE_IN);
    }

    private static Workload load(String options, Figure... wanted) {
        return broker -> run(broker, options, 2, Settings.seconds(), wanted);
    }

    private static Map<Figure, Double> run(Broker broker, String options, int warmUp, int seconds, Figure... wanted)
            throws Exception {
        Map<Figure, Double> figures = Window.measure(broker, Client.BATCHING, RING, LOAD + options, warmUp, seconds)
                .figures(wanted);
        RING.purge(broker);
        return figures;
    }
}
