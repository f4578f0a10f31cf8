package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.report.ThreadTable;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Measures the latency of a lightly loaded queue while another fills or drains at full rate. Also records the CPU of
 * JumpMQ's threads.
 */
final class Neighbours {
    private static final Topology BUSY = new Topology(1);

    private final String title;
    private final Recorder recorder;
    private int round;

    private Neighbours(String title, Recorder recorder) {
        this.title = title;
        this.recorder = recorder;
    }

    static Workload.Titled filling(Recorder recorder) {
        Neighbours neighbours = new Neighbours("Quiet queue, while another fills", recorder);
        return new Workload.Titled(neighbours.title, broker -> {
            BUSY.declare(broker, Map.of());
            return neighbours.measure(broker, Figure.RATE_IN, () -> fill(broker));
        });
    }

    static Workload.Titled draining(Recorder recorder) {
        Neighbours neighbours = new Neighbours("Quiet queue, while another drains", recorder);
        return new Workload.Titled(neighbours.title, broker -> {
            BUSY.declare(broker, Map.of());
            int backlog = fill(broker);
            return neighbours.measure(broker, Figure.RATE_OUT, () -> {
                Client.BATCHING.run(broker, BUSY, "-x 0 -y 2 -q 500 -D " + backlog, line -> {});
                return backlog;
            });
        });
    }

    private static int fill(Broker broker) throws Exception {
        Client.BATCHING.run(
                broker, BUSY, "-x 2 -y 0 -s 1024 -f persistent -c 1000 -z " + Settings.seconds(), line -> {});
        return Math.toIntExact(BUSY.depth(broker));
    }

    /** Measures the quiet queue's latency while {@code load} runs. The load returns its number of messages. */
    private Map<Figure, Double> measure(Broker broker, Figure rate, Callable<Integer> load) throws Exception {
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        Node node = broker.node(1);
        try (Probe probe = new Probe(node, "/")) {
            Map<String, Double> before = node.cpuMicrosByThread();
            Stopwatch stopwatch = new Stopwatch(broker);
            int messages = load.call();
            figures.put(rate, stopwatch.perSecond(messages));
            Map<String, Double> threads = node.cpuMicrosByThread();
            threads.replaceAll((name, micros) -> (micros - before.getOrDefault(name, 0.0)) / messages);
            figures.putAll(probe.finish());
            if (broker.product.equals(JumpMq.current())) {
                ThreadTable.outcomes(++round, title, threads).forEach(outcome -> recorder.add(outcome, ""));
            }
        }
        BUSY.delete(broker);
        return figures;
    }
}
