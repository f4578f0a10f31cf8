package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import java.util.Map;

/** Work for a running broker. */
@FunctionalInterface
interface Workload {
    Map<Figure, Double> run(Broker broker) throws Exception;

    /** A workload with the title of its rows. */
    record Titled(String title, Workload workload) {}

    /** A steady load on classic queues of its own. */
    static Workload steady(Client client, int queues, String options, int warmUpSeconds, Figure... figures) {
        return broker -> {
            Topology topology = new Topology(queues);
            topology.declare(broker, Map.of());
            Map<Figure, Double> result = Window.measure(broker, client, topology, options, warmUpSeconds)
                    .figures(figures);
            topology.delete(broker);
            return result;
        };
    }

    /** A steady load that is not measured. */
    static Workload warmUp(int queues, String options) {
        return broker -> {
            Topology topology = new Topology(queues);
            topology.declare(broker, Map.of());
            Client.PERF_TEST.run(broker, topology, options + " -z " + Settings.seconds(), line -> {});
            topology.delete(broker);
            return Map.of();
        };
    }
}
