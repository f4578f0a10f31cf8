package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import java.io.IOException;
import java.util.Map;

/** Fills a queue with persistent, confirmed messages of 1 kB, and then drains it. */
record Backlog(Client client, int messages) implements Workload {
    private static final int PREFETCH = 500;

    /** The rate of filling or draining, and the broker's CPU for each message. */
    record Phase(double perSecond, double cpuMicros) {}

    /** Measures a classic queue with one consumer. */
    @Override
    public Map<Figure, Double> run(Broker broker) throws Exception {
        Topology topology = new Topology(1);
        topology.declare(broker, Map.of());
        Phase in = fill(broker, topology, "");
        double resident = broker.residentMegabytes();
        Phase out = drain(broker, topology, 1);
        topology.delete(broker);
        return Map.of(
                Figure.CPU,
                in.cpuMicros + out.cpuMicros,
                Figure.RATE_IN,
                in.perSecond,
                Figure.RATE_OUT,
                out.perSecond,
                Figure.RESIDENT,
                resident);
    }

    /** Publishes the messages, with these further options of the client. */
    Phase fill(Broker broker, Topology topology, String options) throws Exception {
        Stopwatch stopwatch = new Stopwatch(broker);
        client.run(
                broker, topology, "-x 1 -y 0 -s 1024 -f persistent -c 1000 -C " + messages + " " + options, line -> {});
        Await.until(messages + " messages in the queue", () -> topology.depth(broker) == messages);
        return phase(stopwatch);
    }

    Phase drain(Broker broker, Topology topology, int consumers) throws Exception {
        Stopwatch stopwatch = new Stopwatch(broker);
        client.run(broker, topology, "-x 0 -y " + consumers + " -q " + PREFETCH + " -D " + messages, line -> {});
        Phase phase = phase(stopwatch);

        // A consumer may have disconnected before sending its last acknowledgements, so up to its prefetch count of
        // messages may remain.
        long left = topology.depth(broker);
        if (left > (long) consumers * PREFETCH) {
            throw new IOException(left + " messages were not consumed");
        }
        return phase;
    }

    private Phase phase(Stopwatch stopwatch) {
        return new Phase(stopwatch.perSecond(messages), stopwatch.cpuMicrosEach(messages));
    }
}
