package io.jumpmq.app;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;

/**
 * Measures how fast a broker or cluster changes its metadata: first sequential binds, then pipelined declarations of
 * durable queues. Its argument is the AMQP URI of a JumpMQ or RabbitMQ node. It deletes what it has created.
 */
public final class CatalogSpeed {
    private static final int BINDS = 300;
    private static final int DECLARES = 5_000;
    private static final String EXCHANGE = "catalog-speed";

    private CatalogSpeed() {}

    /** Runs the measurements and prints their results. */
    @SuppressWarnings("SystemOut") // The program prints its results.
    public static void main(String[] arguments) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(arguments[0]);
        try (Connection connection = factory.newConnection()) {
            Channel channel = connection.createChannel();
            channel.exchangeDeclare(EXCHANGE, "topic", true);
            channel.queueDeclare(EXCHANGE, true, false, false, Map.of());
            long[] nanos = new long[BINDS];
            for (int i = -BINDS / 3; i < BINDS; i++) {
                long began = System.nanoTime();
                channel.queueBind(EXCHANGE, EXCHANGE, "key-" + i);
                if (i >= 0) {
                    nanos[i] = System.nanoTime() - began;
                }
            }
            Arrays.sort(nanos);
            System.out.printf(
                    Locale.ROOT,
                    "bind: p50 %.1f ms, p99 %.1f ms%n",
                    nanos[BINDS / 2] / 1e6,
                    nanos[BINDS * 99 / 100] / 1e6);
            long began = System.nanoTime();
            for (int i = 0; i < DECLARES; i++) {
                channel.queueDeclareNoWait(EXCHANGE + i, true, false, false, Map.of());
            }
            channel.queueDeclarePassive(EXCHANGE + (DECLARES - 1));
            double seconds = (System.nanoTime() - began) / 1e9;
            System.out.printf(Locale.ROOT, "declares: %,.0f a second%n", DECLARES / seconds);
            for (int i = 0; i < DECLARES; i++) {
                channel.queueDeleteNoWait(EXCHANGE + i, false, false);
            }
            channel.queueDelete(EXCHANGE);
            channel.exchangeDelete(EXCHANGE);
        }
    }
}
