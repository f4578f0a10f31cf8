package io.jumpmq.bench.soak;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.bench.suite.Await;
import io.jumpmq.bench.suite.Broker;
import io.jumpmq.bench.suite.Node;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** The client threads of the soak test. Each repeats a step, with a pause that keeps the load light. */
final class Churn implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofSeconds(3);
    private static final List<String> MONITORED =
            List.of("overview", "nodes", "queues", "exchanges", "connections", "channels", "consumers");

    private final Broker broker;
    private final Count.Totals totals = new Count.Totals();
    private final List<Future<?>> threads = new ArrayList<>();
    private volatile boolean isStopping;

    @FunctionalInterface
    private interface Step {
        void run() throws Exception;
    }

    Churn(Broker broker) throws Exception {
        this.broker = broker;
        for (Kind kind : Kind.values()) {
            repeat(new Application(new Clients(broker, totals), kind)::step);
        }
        Clients temporary = new Clients(broker, totals);
        repeat(() -> {
            runTemporaryApplication(temporary);
            temporary.retry("an exclusive queue", () -> useExclusiveQueue(temporary));
            temporary.perform("an expiring queue", channel -> abandonQueue(temporary, channel));
            monitor();
        });
    }

    private static void runTemporaryApplication(Clients clients) throws Exception {
        Application application = new Application(clients, anyOf(List.of(Kind.values())));
        application.step();
        application.delete();
    }

    /**
     * Sends messages through an auto-delete ring to an exclusive queue, and leaves the deletion of both to the end of
     * the connection.
     */
    private static boolean useExclusiveQueue(Clients clients) throws Exception {
        Channel channel = clients.openConnection();
        try {
            String exchange = Clients.unique("EXCLUSIVE");
            String queue = channel.queueDeclare("", false, true, false, Map.of("x-expires", Kind.LIFETIME_MILLIS))
                    .getQueue();
            channel.exchangeDeclare(exchange, "x-consistent-hash", false, true, Map.of());
            channel.queueBind(queue, exchange, "1");
            clients.count(Count.QUEUES, 1);
            clients.count(Count.BINDINGS, 1);
            Traffic traffic = new Traffic(clients, exchange);
            traffic.consume(channel, queue, Map.of());
            traffic.publish();
            Await.until("the confirmed messages of " + exchange, traffic::hasArrived);
            return true;
        } finally {
            clients.close(channel);
        }
    }

    /**
     * Declares a queue with two messages, and leaves its deletion to {@code x-expires}. One message expires before the
     * queue, and the other with it.
     */
    private static void abandonQueue(Clients clients, Channel channel) throws IOException {
        String queue = Clients.unique("EXPIRING");
        Map<String, Object> arguments = Map.of("x-queue-type", anyOf(List.of("classic", "quorum")), "x-expires", 5_000);
        channel.queueDeclare(queue, true, false, false, arguments);
        for (int ttl : new int[] {1_000, Kind.LIFETIME_MILLIS}) {
            AMQP.BasicProperties properties = MessageProperties.PERSISTENT_BASIC
                    .builder()
                    .expiration(Integer.toString(ttl))
                    .build();
            channel.basicPublish("", queue, properties, new byte[1_000]);
        }
        clients.count(Count.QUEUES, 1);
    }

    /** Reads a random node's API and metrics, because some statistics exist only while they are read. */
    private void monitor() throws IOException, InterruptedException {
        Node node = broker.node(1 + Clients.random(broker.size()));
        node.get(node.ports.management(), "/api/" + anyOf(MONITORED));
        node.get(node.ports.metrics(), "/metrics");
    }

    private static <T> T anyOf(List<T> choices) {
        return choices.get(Clients.random(choices.size()));
    }

    private void repeat(Step step) {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            while (!isStopping) {
                step.run();
                Thread.sleep(PAUSE.toMillis());
            }
            return true;
        });
        threads.add(task);
        new Thread(task, "churn").start();
    }

    /** Throws the failure that has ended a thread, if any. */
    void check() throws ExecutionException, InterruptedException {
        for (Future<?> thread : threads) {
            if (thread.isDone()) {
                thread.get();
            }
        }
    }

    /** Stops the threads, and returns when the last messages have arrived. */
    void stop() throws ExecutionException, InterruptedException {
        isStopping = true;
        for (Future<?> thread : threads) {
            thread.get();
        }
    }

    Count.Totals totals() {
        return totals;
    }

    @Override
    public void close() {
        threads.forEach(thread -> thread.cancel(true));
    }
}
