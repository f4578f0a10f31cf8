package io.jumpmq.bench.suite;

import static io.jumpmq.bench.report.Figure.CPU;
import static io.jumpmq.bench.report.Figure.MEDIAN_LATENCY;
import static io.jumpmq.bench.report.Figure.P99_LATENCY;
import static io.jumpmq.bench.report.Figure.RATE;
import static io.jumpmq.bench.report.Figure.RESIDENT;
import static io.jumpmq.bench.suite.Client.BATCHING;
import static io.jumpmq.bench.suite.Client.PERF_TEST;
import static io.jumpmq.bench.suite.Workload.steady;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The workloads for one node of each broker. The brokers take turns within each workload. */
final class SingleNode {
    private static final String CONFIRMED = " -s 1024 -f persistent -c 1000 -q 500";
    private static final String RING = "-x 2 -y 48" + CONFIRMED;
    private static final String TLS = "-x 1 -y 1 -a -c 500 -s 1000";

    private SingleNode() {}

    /**
     * The workloads, in the order in which they run. The order matters: resident memory, and the CPU for cleaning up,
     * depend on what ran before.
     */
    private static List<Titled> workloads(Recorder recorder) {
        int count = 200 * Settings.seconds();
        return List.of(
                new Titled("Transient, 16 bytes", steady(PERF_TEST, 1, "-x 1 -y 1 -a -s 16", 1, CPU, RATE, RESIDENT)),
                new Titled("Persistent", steady(PERF_TEST, 1, "-x 1 -y 1" + CONFIRMED, 1, CPU, RATE)),
                new Titled(
                        "Ring, transient, 1,000 a second",
                        steady(PERF_TEST, 48, "-x 2 -r 500 -y 4 -Y 12 -a -s 1024", 2, CPU)),
                new Titled(
                        "Persistent, at most 5,000 a second",
                        steady(
                                PERF_TEST,
                                1,
                                "-x 1 -r 5000 -y 1" + CONFIRMED,
                                2,
                                CPU,
                                RATE,
                                MEDIAN_LATENCY,
                                P99_LATENCY)),
                new Titled("Transient, 16 bytes, batched", steady(BATCHING, 1, "-x 1 -y 1 -a -s 16", 1, CPU, RATE)),
                new Titled("Ring, transient, batched", steady(BATCHING, 48, "-x 2 -y 48 -a -s 1024", 1, CPU, RATE)),
                new Titled("Ring, persistent, batched", steady(BATCHING, 48, RING, 1, CPU, RATE)),
                new Titled("Persistent, 1 MB", steady(PERF_TEST, 1, LargeMessages.LOAD, 2, CPU, RATE)),
                new Titled("Persistent, 1 MB, batched", steady(BATCHING, 1, LargeMessages.LOAD, 2, CPU, RATE)),
                new Titled(String.format("Opening %,d connections", count), new Connections(count)),
                new Titled(
                        String.format("Backlog of %,d (all written)", Settings.backlog()),
                        new Backlog(PERF_TEST, Settings.backlog())),
                new Titled("Transient, 64 kB, batched", steady(BATCHING, 1, "-x 1 -y 1 -a -s 65536", 2, CPU, RATE)),
                new Titled(String.format("Declaring %,d queues", count), new Declarations(count)),
                new Titled(
                        "No consumer, batched (all written)",
                        steady(BATCHING, 1, "-x 1 -y 0" + CONFIRMED, 1, CPU, RATE)),
                Neighbours.filling(recorder),
                Neighbours.draining(recorder));
    }

    static void plain(Recorder recorder) throws IOException, InterruptedException {
        Titled warmUp = new Titled("First minute: ring, persistent, batched", SingleNode::warmUp);
        Contestant.compare(Settings.products(), Broker.Layout.SINGLE, warmUp, workloads(recorder), recorder);
    }

    /**
     * Warms a broker up with one long load, and returns that load's measurements. Three short loads follow. They
     * exercise broker code that the long load does not reach, and also warm PerfTest up.
     */
    private static Map<Figure, Double> warmUp(Broker broker) throws Exception {
        Map<Figure, Double> figures = Workload.first(BATCHING, 48, RING).run(broker);
        for (String options : List.of("-x 1 -y 0" + CONFIRMED, "-x 1 -y 1" + CONFIRMED, "-x 1 -y 1 -a -s 1024")) {
            steady(PERF_TEST, 1, options, 2).run(broker);
        }
        return figures;
    }

    /**
     * Runs the TLS workloads on separate brokers, because a TLS listener would add to the resident memory of the other
     * workloads.
     */
    static void tls(Recorder recorder) throws IOException, InterruptedException {
        Contestant.compare(
                Settings.products(),
                Broker.Layout.SINGLE_WITH_TLS,
                new Titled("First minute: TLS", Workload.first(PERF_TEST, 1, TLS)),
                List.of(new Titled("TLS, transient, confirmed", steady(PERF_TEST, 1, TLS, 1, CPU, RATE))),
                recorder);
    }
}
