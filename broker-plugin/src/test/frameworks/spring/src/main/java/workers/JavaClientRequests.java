package workers;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A worker with only the Java client, whose automatic recovery is on. It sends requests on its consumer's channel. */
public class JavaClientRequests {
    public static void main(String[] arguments) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(System.getenv("BROKER"));
        Channel channel = factory.newConnection().createChannel();
        channel.queueDeclare("jobs", true, false, false, Map.of("x-queue-type", "elastic", "x-tenant-word", 1));
        channel.basicQos(8);
        ExecutorService handlers = Executors.newFixedThreadPool(8);
        channel.basicConsume("jobs", false, (tag, delivery) -> handlers.submit(() -> handle(channel, delivery)), tag -> {});
    }

    private static Void handle(Channel channel, Delivery delivery) throws IOException {
        long tag = delivery.getEnvelope().getDeliveryTag();
        Map<String, Object> headers = delivery.getProperties().getHeaders();
        try {
            Handler.work(new String(delivery.getBody(), StandardCharsets.UTF_8), headers, (verb, ms) -> {
                var request = new AMQP.BasicProperties.Builder().headers(Map.of("receipt", headers.get("x-receipt"), "ms", ms));
                channel.basicPublish("amq.delivery", verb, request.build(), null);
            });
            channel.basicAck(tag, false);
        } catch (RuntimeException e) {
            channel.basicNack(tag, false, true);
        }
        return null;
    }
}
