package io.jumpmq.bench.suite;

import static io.jumpmq.bench.report.Figure.CPU;
import static io.jumpmq.bench.report.Figure.RATE;
import static io.jumpmq.bench.report.Figure.RESIDENT;
import static io.jumpmq.bench.suite.Client.BATCHING;
import static io.jumpmq.bench.suite.Client.PERF_TEST;
import static io.jumpmq.bench.suite.Workload.steady;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.suite.Broker.Layout;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The workloads with persistent messages of 1 MiB, in which copying, encryption and garbage collection dominate. */
final class LargeMessages {
    static final String LOAD = "-x 1 -y 1 -s 1048576 -f persistent -c 16 -q 16";
    static final String TLS = "TLS";
    static final String VERIFY_PEER = "verify_peer";
    static final String PLAIN_LINKS = "Plain links";
    static final String TLS_LINKS = "TLS links";

    /** The consumer takes 4 ms for each message, so its prefetch stays full, and the node writes every message. */
    private static final String SLOW_CONSUMER = LOAD + " -r 300 -L 4000";

    private static final Topology QUEUE = new Topology(1);

    private LargeMessages() {}

    /** Compares one node with RabbitMQ. The slow consumer comes last, because it takes the most memory. */
    static void besideRabbitMq(Recorder recorder) throws IOException, InterruptedException {
        Contestant.compare(
                Settings.products(),
                Layout.SINGLE,
                new Titled("Warm-up: 1 MiB", Workload.first(PERF_TEST, 1, LOAD)),
                List.of(
                        new Titled("1 MiB", steady(PERF_TEST, 1, LOAD, 2, CPU, RATE, RESIDENT)),
                        new Titled("1 MiB, batched", steady(BATCHING, 1, LOAD, 2, CPU, RATE, RESIDENT)),
                        new Titled("1 MiB, slow consumer", steady(PERF_TEST, 1, SLOW_CONSUMER, 2, CPU, RESIDENT))),
                recorder);
    }

    /** Compares a TLS listener that asks clients for a certificate with one that does not. */
    static void verifyPeer(Recorder recorder) throws IOException, InterruptedException {
        Workload warmUp = Workload.first(PERF_TEST, 1, LOAD);
        Contestant.compare(
                List.of(
                        jumpMq(TLS, Layout.SINGLE_WITH_TLS, warmUp),
                        jumpMq(VERIFY_PEER, Layout.SINGLE_WITH_VERIFY_PEER, warmUp)),
                "Warm-up: 1 MiB over TLS",
                List.of(new Titled("1 MiB over TLS", steady(PERF_TEST, 1, LOAD, 2, CPU, RATE))),
                recorder);
    }

    /** Compares three nodes that replicate a quorum queue over TLS with three that do not encrypt. */
    static void links(Recorder recorder) throws IOException, InterruptedException {
        Contestant.compare(
                List.of(
                        jumpMq(PLAIN_LINKS, Layout.CLUSTER, LargeMessages::warmUpCluster),
                        jumpMq(TLS_LINKS, Layout.CLUSTER_WITH_TLS_LINKS, LargeMessages::warmUpCluster)),
                "Warm-up: 1 MiB, quorum",
                List.of(new Titled("1 MiB, quorum", broker -> replicate(broker, 2, Settings.seconds()))),
                recorder);
    }

    private static Contestant jumpMq(String name, Layout layout, Workload warmUp) {
        return new Contestant(new JumpMq(name, Settings.jumpMq()), layout, warmUp);
    }

    private static Map<Figure, Double> warmUpCluster(Broker broker) throws Exception {
        Replicas.awaitNodes(broker);
        QUEUE.declare(broker, Replicas.QUORUM);
        Replicas.awaitLeader(broker, QUEUE.queue(1));
        return replicate(broker, 0, Settings.warmUpSeconds());
    }

    private static Map<Figure, Double> replicate(Broker broker, int warmUpSeconds, int seconds) throws Exception {
        Map<Figure, Double> figures = Window.measure(broker, BATCHING, QUEUE, LOAD, warmUpSeconds, seconds)
                .figures(CPU, RATE);
        QUEUE.purge(broker);
        return figures;
    }
}
