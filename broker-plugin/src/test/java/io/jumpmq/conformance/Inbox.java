package io.jumpmq.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.Envelope;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A consumer that keeps its deliveries until a test asks for them. */
final class Inbox extends DefaultConsumer {

    private final BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> cancellations = new LinkedBlockingQueue<>();

    Inbox(Channel channel) {
        super(channel);
    }

    /** Starts a consumer with manual acknowledgements. */
    static Inbox of(Channel channel, String queue) throws IOException {
        return of(channel, queue, Map.of());
    }

    /** Starts a consumer with manual acknowledgements. */
    static Inbox of(Channel channel, String queue, Map<String, Object> arguments) throws IOException {
        Inbox inbox = new Inbox(channel);
        channel.basicConsume(queue, false, arguments, inbox);
        return inbox;
    }

    /** Starts a consumer with automatic acknowledgements. */
    static Inbox automatic(Channel channel, String queue) throws IOException {
        Inbox inbox = new Inbox(channel);
        channel.basicConsume(queue, true, inbox);
        return inbox;
    }

    @Override
    public void handleDelivery(String tag, Envelope envelope, AMQP.BasicProperties properties, byte[] body) {
        deliveries.add(new Delivery(envelope, properties, body));
    }

    @Override
    public void handleCancel(String tag) {
        cancellations.add(tag);
    }

    /** Waits for the next delivery, and fails if none arrives. */
    Delivery next() throws InterruptedException {
        Delivery delivery = deliveries.poll(Timeouts.SECONDS, TimeUnit.SECONDS);
        assertThat(delivery).as("a delivery").isNotNull();
        return Objects.requireNonNull(delivery);
    }

    String nextText() throws InterruptedException {
        return BrokerUnderTest.text(next().getBody());
    }

    List<String> nextTexts(int count) throws InterruptedException {
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            texts.add(nextText());
        }
        return texts;
    }

    /** The number of deliveries that the test has not taken yet. */
    int size() {
        return deliveries.size();
    }

    /** Waits for the broker to cancel a consumer, and returns its tag. */
    String cancelled() throws InterruptedException {
        String tag = cancellations.poll(Timeouts.SECONDS, TimeUnit.SECONDS);
        assertThat(tag).as("a cancellation").isNotNull();
        return Objects.requireNonNull(tag);
    }
}
