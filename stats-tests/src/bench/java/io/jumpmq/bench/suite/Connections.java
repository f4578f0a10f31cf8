package io.jumpmq.bench.suite;

import com.rabbitmq.client.Connection;
import io.jumpmq.bench.report.Figure;
import java.util.Collections;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** A workload that opens connections with one channel each, four at a time. */
record Connections(int count) implements Workload {
    @Override
    public Map<Figure, Double> run(Broker broker) throws Exception {
        Queue<Connection> connections = new ConcurrentLinkedQueue<>();
        Callable<Boolean> open = () -> {
            Connection connection = broker.node(1).connect();
            connections.add(connection);
            return connection.createChannel().isOpen();
        };
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try {
            Stopwatch stopwatch = new Stopwatch(broker);
            for (Future<Boolean> opened : threads.invokeAll(Collections.nCopies(count, open))) {
                opened.get();
            }
            return Map.of(
                    Figure.RATE, stopwatch.perSecond(count),
                    Figure.CPU, stopwatch.cpuMicrosEach(count),
                    Figure.RESIDENT, broker.residentMegabytes());
        } finally {
            threads.shutdownNow();
            connections.parallelStream().forEach(Connection::abort);
        }
    }
}
