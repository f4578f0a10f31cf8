package io.jumpmq.bench.suite;

import com.rabbitmq.client.Connection;
import io.jumpmq.bench.report.Figure;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Measures thousands of connections to a new broker: idle ones, ones that all consume from the same queue, and their
 * reconnection after their node is killed.
 */
record ManyConnections(int count) {
    private static final String QUEUE = "shared";

    static void measure(Recorder recorder) throws InterruptedException {
        for (int count : Settings.connections()) {
            ManyConnections many = new ManyConnections(count);
            String plain = String.format("%,d connections", count);
            String tls = String.format("%,d TLS connections", count);
            Trial.compare(plain, Broker.Layout.SINGLE, trial -> many.open(trial, plain), recorder);
            Trial.compare(tls, Broker.Layout.SINGLE_WITH_TLS, trial -> many.open(trial, tls), recorder);
            Trial.compare(plain + ", node killed", Broker.Layout.CLUSTER, many::reconnect, recorder);
        }
    }

    private void open(Trial trial, String title) throws Exception {
        Broker broker = trial.broker;
        Duration idle = Duration.ofSeconds(Settings.seconds());
        declare(broker, Map.of());
        try (Fleet fleet = new Fleet(broker.sockets(), count)) {
            time(trial, Figure.CONNECT, () -> fleet.connect(List.of(broker.port(1)), connection -> {}));
            trial.put(Figure.FAILED_ATTEMPTS, fleet.failedAttempts());
            trial.idle(idle);
            trial.continueAs(title + " with a consumer");
            time(trial, Figure.SUBSCRIBE, () -> fleet.each(connection -> connection.consume(QUEUE)));
            trial.idle(idle);
        }
    }

    private void reconnect(Trial trial) throws Exception {
        Broker broker = trial.broker;
        Replicas.awaitNodes(broker);
        declare(broker, Replicas.QUORUM);
        Replicas.awaitLeader(broker, QUEUE);
        Fleet.Action consume = connection -> connection.consume(QUEUE);
        try (Fleet fleet = new Fleet(broker.sockets(), count)) {
            trial.time(Figure.CONNECT, () -> fleet.connect(List.of(broker.port(3)), consume));
            broker.node(3).kill();
            fleet.disconnect();
            time(trial, Figure.RECONNECT, () -> fleet.connect(List.of(broker.port(1), broker.port(2)), consume));
            trial.put(Figure.FAILED_ATTEMPTS, fleet.failedAttempts());
        }
    }

    /** Runs one phase of the benchmark, and records its duration and the broker's CPU time per connection. */
    private void time(Trial trial, Figure figure, Trial.Step step) throws Exception {
        Stopwatch stopwatch = new Stopwatch(trial.broker);
        trial.time(figure, step);
        trial.put(Figure.CPU, stopwatch.cpuMicrosEach(count));
    }

    private static void declare(Broker broker, Map<String, Object> arguments) throws Exception {
        try (Connection connection = broker.node(1).connect()) {
            connection.createChannel().queueDeclare(QUEUE, true, false, false, arguments);
        }
    }
}
