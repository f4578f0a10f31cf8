package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Fills and drains a queue of the type {@code elastic} and a plain quorum queue in turn, on the same three nodes. */
final class ElasticBacklog {
    static final String QUORUM = "Quorum";
    static final String ELASTIC = "Elastic";

    private static final Topology TOPOLOGY = new Topology("backlog", "fanout", 1);
    private static final int KEYS = 100_000;
    private static final int CONSUMERS = 12;

    private ElasticBacklog() {}

    static void measure(Recorder recorder) throws IOException, InterruptedException {
        int messages = 200_000 * Math.min(3, Settings.seconds());
        String title = String.format("Backlog of %,d", messages);
        Workload warmUp = broker -> {
            Replicas.awaitNodes(broker);
            run(broker, QUORUM, messages / 2);
            return run(broker, ELASTIC, messages / 2);
        };
        try (Contestant jumpMq = new Contestant(JumpMq.current(), Broker.Layout.CLUSTER, warmUp)) {
            for (Round round : Round.all(recorder)) {
                for (String type : round.inTurn(List.of(QUORUM, ELASTIC))) {
                    jumpMq.measure(round, type, new Workload.Titled(title, broker -> run(broker, type, messages)));
                }
            }
        }
    }

    private static Map<Figure, Double> run(Broker broker, String type, int messages) throws Exception {
        TOPOLOGY.declare(broker, type.equals(ELASTIC) ? Replicas.ELASTIC : Replicas.QUORUM);
        Replicas.awaitLeader(broker, TOPOLOGY.queue(1));
        Backlog backlog = new Backlog(Client.BATCHING, messages);
        Backlog.Phase in = backlog.fill(broker, TOPOLOGY, "--routing-key-cache-size " + KEYS);
        Backlog.Phase out = backlog.drain(broker, TOPOLOGY, CONSUMERS);
        TOPOLOGY.delete(broker);
        return Map.of(
                Figure.CPU_IN, in.cpuMicros(),
                Figure.CPU_OUT, out.cpuMicros(),
                Figure.RATE_IN, in.perSecond(),
                Figure.RATE_OUT, out.perSecond());
    }
}
