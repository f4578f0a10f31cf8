package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import java.util.Map;

/** A benchmark scenario that runs against a started broker, and returns its measurements. */
@FunctionalInterface
interface Workload {
    Map<Figure, Double> run(Broker broker) throws Exception;

    /** A workload with the title under which its results appear in the table. */
    record Titled(String title, Workload workload) {}

    /** A workload that declares this many classic queues, and measures a steady load on them. */
    static Workload steady(Client client, int queues, String options, int warmUpSeconds, Figure... figures) {
        return timed(client, queues, options, warmUpSeconds, Settings.seconds(), figures);
    }

    /** The long load that warms a new broker up. */
    static Workload first(Client client, int queues, String options) {
        return timed(client, queues, options, 0, Settings.warmUpSeconds(), Figure.CPU, Figure.RATE);
    }

    private static Workload timed(
            Client client, int queues, String options, int warmUpSeconds, int seconds, Figure... figures) {
        return broker -> {
            Topology topology = new Topology(queues);
            topology.declareShuffled(broker);
            topology.declare(broker, Map.of());
            Map<Figure, Double> result = Window.measure(broker, client, topology, options, warmUpSeconds, seconds)
                    .figures(figures);
            topology.delete(broker);
            return result;
        };
    }
}
