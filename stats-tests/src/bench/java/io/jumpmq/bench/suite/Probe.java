package io.jumpmq.bench.suite;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.report.Numbers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Sends 500 persistent messages a second through a queue of its own, and times their deliveries and confirms. */
final class Probe implements AutoCloseable {
    private static final String QUEUE = "quiet";
    private static final long INTERVAL_MICROS = 2_000;

    private final Channel publisher;
    private final Channel consumer;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final NavigableMap<Long, Long> unconfirmed = new ConcurrentSkipListMap<>();
    private final List<Double> deliveries = Collections.synchronizedList(new ArrayList<>());
    private final List<Double> confirms = Collections.synchronizedList(new ArrayList<>());
    private final Future<?> publishing;

    Probe(Node node, String vhost) throws IOException, TimeoutException {
        ConnectionFactory factory = node.connectionFactory();
        factory.setVirtualHost(vhost);
        consumer = factory.newConnection().createChannel();
        consumer.queueDeclare(QUEUE, true, false, false, Map.of());
        consumer.basicConsume(QUEUE, false, (tag, delivery) -> delivered(delivery), tag -> {});
        publisher = factory.newConnection().createChannel();
        publisher.confirmSelect();
        publisher.addConfirmListener(this::confirmed, (number, multiple) -> {});
        publishing = timer.scheduleAtFixedRate(this::publish, 0, INTERVAL_MICROS, TimeUnit.MICROSECONDS);
    }

    private void publish() {
        long now = System.nanoTime();
        unconfirmed.put(publisher.getNextPublishSeqNo(), now);
        byte[] body = ByteBuffer.allocate(1024).putLong(now).array();
        try {
            publisher.basicPublish("", QUEUE, MessageProperties.MINIMAL_PERSISTENT_BASIC, body);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void delivered(Delivery delivery) throws IOException {
        double micros = microsSince(ByteBuffer.wrap(delivery.getBody()).getLong());
        consumer.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
        deliveries.add(micros);
    }

    private void confirmed(long number, boolean multiple) {
        Map<Long, Long> confirmed = unconfirmed.subMap(multiple ? 0 : number, number + 1);
        confirmed.values().forEach(sent -> confirms.add(microsSince(sent)));
        confirmed.clear();
    }

    private static double microsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e3;
    }

    /** Stops publishing, and waits for the last messages. */
    Map<Figure, Double> finish() throws Exception {
        if (!publishing.cancel(false)) {
            publishing.get();
        }
        long sent = timer.submit(publisher::getNextPublishSeqNo).get() - 1;
        publisher.waitForConfirmsOrDie();
        Await.until("the quiet queue's messages", () -> deliveries.size() == sent && confirms.size() == sent);
        return Map.of(
                Figure.P99_LATENCY,
                Numbers.quantile(deliveries, 0.99),
                Figure.P99_CONFIRM,
                Numbers.quantile(confirms, 0.99));
    }

    /** Call it after {@link #finish}. */
    double slowestConfirmMillis() {
        return Collections.max(confirms) / 1e3;
    }

    @Override
    public void close() throws IOException {
        timer.shutdownNow();
        publisher.getConnection().abort();
        consumer.queueDelete(QUEUE);
        consumer.getConnection().abort();
    }
}
