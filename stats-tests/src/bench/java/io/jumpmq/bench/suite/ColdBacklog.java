package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Drains a backlog that is larger than the page cache, on one node: from a plain quorum queue, and in order per key. */
final class ColdBacklog {
    private static final Topology ONE_QUEUE = new Topology("cold", "fanout", 1);
    private static final int CONSUMERS = 12;
    private static final int KEYS = 100_000;

    private ColdBacklog() {}

    static void measure(Recorder recorder) throws IOException, InterruptedException {
        int messages = 200_000 * Math.min(3, Settings.seconds());
        List<Product> products = Settings.products();
        List<Titled> workloads = List.of(
                new Titled("A plain quorum queue", broker -> run(broker, ONE_QUEUE, Replicas.QUORUM, messages)),
                new Titled("In order per key", broker -> runInOrder(broker, messages)));
        Titled warmUp = new Titled("Warm-up, in order per key", warmUp(messages / 10));
        Contestant.compare(products, Broker.Layout.SINGLE, warmUp, workloads, recorder);
    }

    /** So small a backlog may stay in a broker's memory, so its reads say nothing. */
    private static Workload warmUp(int messages) {
        return broker -> {
            Map<Figure, Double> figures = new EnumMap<>(runInOrder(broker, messages));
            figures.remove(Figure.DEVICE_BYTES);
            return figures;
        };
    }

    /** RabbitMQ has a ring of quorum queues with one consumer each, and JumpMQ one elastic queue. */
    private static Map<Figure, Double> runInOrder(Broker broker, int messages) throws Exception {
        return broker.product instanceof RabbitMq
                ? run(broker, new Topology("cold", CONSUMERS), Replicas.QUORUM, messages)
                : run(broker, ONE_QUEUE, Replicas.ELASTIC, messages);
    }

    private static Map<Figure, Double> run(
            Broker broker, Topology topology, Map<String, Object> arguments, int messages) throws Exception {
        topology.declare(broker, arguments);
        Backlog backlog = new Backlog(Client.BATCHING, messages);
        backlog.fill(broker, topology, "--routing-key-cache-size " + KEYS);
        Node node = broker.node(1);
        long before = node.deviceBytes();
        Backlog.Phase out = SmallPageCache.run(node, () -> backlog.drain(broker, topology, CONSUMERS));
        double deviceBytes = (double) (node.deviceBytes() - before) / messages;
        topology.delete(broker);
        return Map.of(
                Figure.CPU_OUT, out.cpuMicros(), Figure.RATE_OUT, out.perSecond(), Figure.DEVICE_BYTES, deviceBytes);
    }
}
