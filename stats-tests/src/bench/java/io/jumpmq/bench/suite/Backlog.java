package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import java.io.IOException;
import java.util.Map;

/** Fills a queue with persistent, confirmed messages of 1 kB, and then drains it. */
record Backlog(Client client, int messages) implements Workload {
    private static final int PREFETCH = 500;

    @Override
    public Map<Figure, Double> run(Broker broker) throws Exception {
        Topology topology = new Topology(1);
        topology.declare(broker, Map.of());

        Stopwatch whole = new Stopwatch(broker);
        client.run(broker, topology, "-x 1 -y 0 -s 1024 -f persistent -c 1000 -C " + messages, line -> {});
        Await.until(messages + " messages in the queue", () -> topology.depth(broker) == messages);
        double in = whole.perSecond(messages);
        double resident = broker.residentMegabytes();

        Stopwatch draining = new Stopwatch(broker);
        client.run(broker, topology, "-x 0 -y 1 -q " + PREFETCH + " -D " + messages, line -> {});
        double out = draining.perSecond(messages);
        double cpu = whole.cpuMicrosEach(messages);

        // The consumer may have disconnected before sending its last acknowledgements, so up to its prefetch count of
        // messages may remain.
        long left = topology.depth(broker);
        if (left > PREFETCH) {
            throw new IOException(left + " messages were not consumed");
        }
        topology.delete(broker);
        return Map.of(Figure.CPU, cpu, Figure.RATE_IN, in, Figure.RATE_OUT, out, Figure.RESIDENT, resident);
    }
}
