package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.ShutdownSignalException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;

/** The publishers and workers of a drill, with a ledger of the jobs that were confirmed and those that were done. */
final class DrillJobs implements AutoCloseable {
    /** Does something with a job, and returns whether it is done. The worker then acknowledges it. */
    interface Handler {
        boolean handle(Channel channel, Delivery job) throws IOException;
    }

    static final Handler DONE = (channel, job) -> true;
    static final Handler HANGS = (channel, job) -> false;

    private final Set<String> confirmed = ConcurrentHashMap.newKeySet();
    private final Set<String> done = ConcurrentHashMap.newKeySet();
    private final List<Connection> connections = new CopyOnWriteArrayList<>();
    private final AtomicLong published = new AtomicLong();

    /** A handler that takes this long for each job. */
    static Handler taking(LongSupplier millis) {
        return (channel, job) -> {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis.getAsLong()));
            return true;
        };
    }

    /** Sends a worker's request about a job to the exchange {@code amq.delivery}. */
    static void request(Channel channel, Delivery job, String verb, long millis) throws IOException {
        Map<String, Object> headers =
                Map.of("receipt", job.getProperties().getHeaders().get("x-receipt"), "ms", millis);
        channel.basicPublish(
                "amq.delivery",
                verb,
                new AMQP.BasicProperties.Builder().headers(headers).build(),
                new byte[0]);
    }

    /** A channel on a connection of its own, which ends with the drill. */
    Channel channel(NodeProcess node) throws Exception {
        Connection connection = node.connect();
        connections.add(connection);
        return connection.createChannel();
    }

    /** Publishes small jobs, and waits for their confirms. */
    void publish(NodeProcess node, String exchange, IntFunction<String> routingKey, int count) throws Exception {
        publish(channel(node), exchange, routingKey, count, 0);
    }

    /** The id of a job is its message id and the start of its body. */
    void publish(Channel channel, String exchange, IntFunction<String> routingKey, int count, int bytes)
            throws Exception {
        channel.confirmSelect();
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String id = "job-" + published.incrementAndGet() + ";";
            ids.add(id);
            channel.basicPublish(
                    exchange,
                    routingKey.apply(i),
                    new AMQP.BasicProperties.Builder()
                            .deliveryMode(2)
                            .messageId(id)
                            .build(),
                    Arrays.copyOf(id.getBytes(UTF_8), id.length() + bytes));
        }
        channel.waitForConfirmsOrDie(TimeUnit.MINUTES.toMillis(3));
        confirmed.addAll(ids);
    }

    /** Starts a worker with one handler. Aborting the returned connection stops it. */
    Connection work(NodeProcess node, String queue, int prefetch, Handler handler) throws Exception {
        Channel channel = channel(node);
        channel.basicQos(prefetch);
        channel.basicConsume(
                queue,
                false,
                (tag, job) -> {
                    try {
                        if (channel.isOpen() && handler.handle(channel, job)) {
                            done.add(job.getProperties().getMessageId());
                            channel.basicAck(job.getEnvelope().getDeliveryTag(), false);
                        }
                    } catch (ShutdownSignalException stopped) {
                        // The queue delivers the job again.
                    }
                },
                tag -> {});
        return channel.getConnection();
    }

    Connection work(NodeProcess node, String queue) throws Exception {
        return work(node, queue, 100, DONE);
    }

    int done() {
        return done.size();
    }

    /** Waits until all confirmed jobs are done, apart from as many as the advice has said would be lost. */
    void awaitDone(int announced) {
        assertThat(confirmed).hasSizeGreaterThan(announced);
        NodeProcess.await(
                "all but " + announced + " of " + confirmed.size() + " jobs are done",
                () -> confirmed.stream().filter(id -> !done.contains(id)).count() == announced);
    }

    @Override
    public void close() {
        connections.forEach(connection -> connection.abort(0));
    }
}
