package io.jumpmq.bench.suite;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Measures the slowest confirm of a quiet queue, while a client of another virtual host makes the costliest requests. */
final class CostlyRequests {

    private static final String QUIET = "quiet";

    /** The quiet queue is measured for this long after the request, to cover the work that the broker does afterwards. */
    private static final long AFTERMATH_SECONDS = 2;

    /** One costly request. It uses the default virtual host, which is empty before. */
    interface Case {

        /** Sets up what the request needs, and returns the request. */
        Request prepare(Broker broker, Channel channel) throws Exception;
    }

    interface Request {
        void run() throws Exception;
    }

    interface Measurement {
        Map<Figure, Double> run(Broker broker, Channel channel) throws Exception;
    }

    private CostlyRequests() {}

    static void measure(Recorder recorder) throws IOException, InterruptedException {
        List<Titled> workloads = Stream.of(
                        CostlyRouting.cases(), CostlyBacklogs.cases(), CostlyDefinitions.cases(), CostlyFanouts.cases())
                .flatMap(List::stream)
                .toList();
        Titled warmUp = titled("Warm-up: 100,000 ordinary messages", (broker, channel) -> {
            channel.queueDeclare("q", true, false, false, Map.of());
            channel.basicConsume("q", true, (tag, delivery) -> {}, tag -> {});
            return () -> publish(channel, "", "q", Map.of(), 100_000);
        });
        Contestant.compare(Settings.products(), Broker.Layout.SINGLE, warmUp, workloads, recorder);
    }

    static Titled titled(String title, Case costly) {
        return inEmptyVhost(title, (broker, channel) -> measure(broker.node(1), costly.prepare(broker, channel)));
    }

    /** Runs a measurement in the default virtual host, and empties that afterwards. */
    static Titled inEmptyVhost(String title, Measurement measurement) {
        return new Titled(title, broker -> {
            Node node = broker.node(1);
            Await.until("the quiet virtual host", () -> addsQuietVhost(node));
            try (Connection connection = node.connect()) {
                return measurement.run(broker, connection.createChannel());
            } finally {
                node.send("DELETE", "/api/vhosts/%2F", "");
                node.send("PUT", "/api/vhosts/%2F", "{}");
            }
        });
    }

    /** A new node may not listen for HTTP yet, and one that was suspended closes its idle connections. */
    private static boolean addsQuietVhost(Node node) throws InterruptedException {
        try {
            node.send("PUT", "/api/vhosts/" + QUIET, "{}");
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static Map<Figure, Double> measure(Node node, Request request) throws Exception {
        try (Probe probe = new Probe(node, QUIET)) {
            request.run();
            TimeUnit.SECONDS.sleep(AFTERMATH_SECONDS);
            probe.finish();
            return Map.of(Figure.SLOWEST_CONFIRM, probe.slowestConfirmMillis());
        }
    }

    /** Publishes small persistent messages as fast as possible, and waits for their confirms. */
    static void publish(Channel channel, String exchange, String key, Map<String, Object> headers, int count)
            throws IOException, InterruptedException {
        publish(channel, exchange, key, new AMQP.BasicProperties.Builder().headers(headers), count);
    }

    static void publish(
            Channel channel, String exchange, String key, AMQP.BasicProperties.Builder properties, int count)
            throws IOException, InterruptedException {
        channel.confirmSelect();
        AMQP.BasicProperties persistent = properties.deliveryMode(2).build();
        for (int i = 0; i < count; i++) {
            channel.basicPublish(exchange, key, persistent, new byte[16]);
        }
        channel.waitForConfirmsOrDie();
    }
}
