import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DeliverCallback;
import java.util.Map;

/** Consumes from the elastic queue "jobs" until it is stopped. The event "broken" always fails. */
public class Work {
    private static final Map<String, Object> QUEUE_ARGUMENTS = Map.ofEntries(
            Map.entry("x-elastic", true),
            Map.entry("x-delayed-retry-type", "all"),
            Map.entry("x-delayed-retry-min", 500),
            Map.entry("x-delivery-limit", 2),
            Map.entry("x-on-delivery-limit", "pause"));

    public static void main(String[] args) throws Exception {
        if (args.length != 1) {
            System.err.println("usage: Work.java NAME");
            System.exit(1);
        }
        String name = args[0];

        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(System.getenv().getOrDefault("AMQP_URI", "amqp://localhost"));
        Channel channel = factory.newConnection().createChannel();
        channel.exchangeDeclare("jobs", "fanout", /* durable= */ true);
        channel.queueDeclare("jobs", /* durable= */ true, false, false, QUEUE_ARGUMENTS);
        channel.queueBind("jobs", "jobs", "");
        channel.basicQos(20);

        DeliverCallback process = (consumerTag, delivery) -> {
            String customer = delivery.getEnvelope().getRoutingKey();
            String event = new String(delivery.getBody(), UTF_8);
            long tag = delivery.getEnvelope().getDeliveryTag();
            if (event.equals("broken")) {
                System.out.println(name + ": " + customer + " failed");
                channel.basicReject(tag, /* requeue= */ true);
            } else {
                System.out.println(name + ": " + customer + " " + event);
                channel.basicAck(tag, false); // Only now is the key's next message delivered.
            }
        };
        channel.basicConsume("jobs", /* autoAck= */ false, Map.of("x-member-id", name), process, consumerTag -> {});
        System.out.println(name + " is ready");
    }
}
