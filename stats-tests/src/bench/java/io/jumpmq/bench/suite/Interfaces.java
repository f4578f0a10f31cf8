package io.jumpmq.bench.suite;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.report.SizeTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Measures the CPU time of each {@link Operation} beside the queues of one ring. Every tenth queue has a message and no
 * consumer, and every twentieth has a consumer on a connection of its own.
 */
record Interfaces(Setup setup, int size) implements Trial.Script {
    /** By then RabbitMQ has statistics of all queues, and JumpMQ reports those without consumers. */
    private static final Duration SETTLING = Duration.ofSeconds(11);

    private static final int IDLE_MILLIS = 500;

    /** The nodes and queues of one trial. */
    enum Setup {
        SINGLE,
        CLUSTER,

        /** A tenth as many queues, which in RabbitMQ are quorum queues. */
        ELASTIC
    }

    /** Operations that go to one listener. The title begins their rows. */
    private record Scene(String title, Operation.Target target, List<Operation> operations) {}

    static void measure(Recorder recorder) throws InterruptedException {
        for (Setup setup : Settings.setups()) {
            Broker.Layout layout = setup == Setup.CLUSTER ? Broker.Layout.CLUSTER : Broker.Layout.SINGLE_WITH_HTTPS;
            for (int size : Settings.listedQueues()) {
                Trial.compare(SizeTable.workload(size, "the import"), layout, new Interfaces(setup, size), recorder);
            }
        }
    }

    @Override
    public void run(Trial trial) throws Exception {
        Broker broker = trial.broker;
        Node node = broker.node(1);
        List<Connection> connections = new ArrayList<>();
        try {
            broker.serveMetrics();
            populate(broker, connections);
            long settledNanos = System.nanoTime() + SETTLING.toNanos();
            Channel channel = connections.get(0).createChannel();
            Endpoint metrics = Endpoint.plain(node.ports.metrics());
            Operation.Target plain =
                    new Operation.Target(broker, Endpoint.plain(node.ports.management()), metrics, channel);
            switch (setup) {
                case SINGLE -> {
                    measure(trial, new Scene("", plain, List.of(Operation.values())), settledNanos);
                    trial.continueAs(SizeTable.workload(size, "resident MB after these"));
                    trial.put(Figure.RESIDENT, broker.residentMegabytes());
                    Operation.Target secure = plain.at(Endpoint.secure(node.ports.https(), broker.trust()));
                    measure(trial, new Scene("TLS: ", secure, Operation.OVER_TLS), settledNanos);
                }
                case CLUSTER -> {
                    measure(trial, new Scene("Three nodes: ", plain, Operation.ON_THREE_NODES), settledNanos);
                    // RabbitMQ has no routers, so its node is asked again.
                    Operation.Target router = plain.at(
                            Endpoint.plain(broker.addRouter().orElse(node).ports.management()));
                    measure(trial, new Scene("Router: ", router, Operation.ON_A_ROUTER), settledNanos);
                }
                case ELASTIC -> measure(trial, new Scene("Elastic: ", plain, Operation.ON_ELASTIC), settledNanos);
            }
        } finally {
            connections.forEach(Connection::abort);
        }
    }

    private void populate(Broker broker, List<Connection> connections) throws Exception {
        String elastic = broker.product instanceof RabbitMq ? "quorum" : "elastic";
        List<String> names = new Topology(ManyQueues.RING, setup == Setup.ELASTIC ? size / 10 : size).names();
        Node node = broker.node(1);
        Replicas.awaitNodes(broker);
        node.post("/api/definitions", ManyQueues.definitions(setup == Setup.ELASTIC ? elastic : "classic", names));
        ManyQueues.publishToAll(node, every(10, 0, names));
        for (String queue : every(20, 2, names)) {
            Connection connection = node.connect();
            connections.add(connection);
            connection.createChannel().basicConsume(queue, true, (tag, delivery) -> {}, tag -> {});
        }
    }

    private static List<String> every(int step, int first, List<String> names) {
        return IntStream.iterate(first, i -> i < names.size(), i -> i + step)
                .mapToObj(names::get)
                .toList();
    }

    private void measure(Trial trial, Scene scene, long settledNanos) throws Exception {
        // RabbitMQ compiles its code when it loads it, so one use warms it up.
        int warmUpSeconds = trial.broker.product instanceof RabbitMq ? 0 : Settings.seconds();
        for (Operation operation : scene.operations) {
            trial.continueAs(SizeTable.workload(size, scene.title + operation.title));
            repeat(operation, scene.target, warmUpSeconds);
        }
        TimeUnit.NANOSECONDS.sleep(settledNanos - System.nanoTime());
        double idleCores = idleCores(trial.broker);
        for (Operation operation : scene.operations) {
            trial.continueAs(SizeTable.workload(size, scene.title + operation.title));
            long startNanos = System.nanoTime();
            double before = workMicros(trial.broker);
            int repetitions = repeat(operation, scene.target, Settings.seconds());
            double idleMicros = idleCores * (System.nanoTime() - startNanos) / 1e3;
            trial.put(Figure.CPU, (workMicros(trial.broker) - before - idleMicros) / repetitions);
        }
    }

    /** The least of three readings, because a collection can run for seconds after the import. */
    private static double idleCores(Broker broker) throws IOException, InterruptedException {
        double least = Double.POSITIVE_INFINITY;
        for (int reading = 0; reading < 3; reading++) {
            double before = workMicros(broker);
            Thread.sleep(IDLE_MILLIS);
            least = Math.min(least, (workMicros(broker) - before) / 1e3 / IDLE_MILLIS);
        }
        return Math.max(0, least);
    }

    /** Runs an operation at least once, and returns how often it ran. */
    private static int repeat(Operation operation, Operation.Target target, int seconds) throws Exception {
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        int count = 0;
        do {
            operation.run(target);
            count++;
        } while (System.nanoTime() < endNanos);
        return count;
    }

    /** The CPU time of the nodes without their JIT compilers, and all that of the commands. */
    private static double workMicros(Broker broker) throws IOException {
        return broker.cpuMicros() - broker.compilerMicros() + Commands.endedCpuMicros();
    }
}
