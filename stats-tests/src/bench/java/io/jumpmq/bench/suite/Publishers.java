package io.jumpmq.bench.suite;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;

/**
 * A publishing connection to each node, for persistent, confirmed messages of 1 kB. A key always takes the same connection,
 * which keeps it in order.
 */
final class Publishers implements AutoCloseable {
    static final String TENANT_HEADER = "tenant";

    private static final int BODY_BYTES = 1024;
    private static final long CONFIRM_TIMEOUT_MILLIS = 60_000;

    private final String exchange;
    private final List<Channel> channels = new ArrayList<>();

    Publishers(Broker broker, String exchange) throws IOException, TimeoutException {
        this.exchange = exchange;
        for (int number = 1; number <= broker.size(); number++) {
            Channel channel = broker.node(number).connect().createChannel();
            channel.confirmSelect();
            channels.add(channel);
        }
    }

    /** The number with which a message was sent. */
    static int number(byte[] body) {
        return ByteBuffer.wrap(body).getInt();
    }

    void send(String tenant, String key, int number) throws IOException {
        AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                .deliveryMode(2)
                .headers(Map.of(TENANT_HEADER, tenant))
                .build();
        byte[] body = ByteBuffer.allocate(BODY_BYTES).putInt(number).array();
        channels.get(Math.floorMod(key.hashCode(), channels.size())).basicPublish(exchange, key, properties, body);
    }

    /** Throws unless the broker confirms every message that was sent. */
    void awaitConfirms() throws IOException, InterruptedException, TimeoutException {
        for (Channel channel : channels) {
            channel.waitForConfirmsOrDie(CONFIRM_TIMEOUT_MILLIS);
        }
    }

    @Override
    public void close() {
        channels.forEach(channel -> channel.getConnection().abort());
    }
}
