import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DeliverCallback;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/** Consumes from the elastic queue "jobs" until it is stopped. The event "broken" always fails. */
public class Work {
    public static void main(String[] args) throws Exception {
        if (args.length < 1 || args.length > 2) {
            System.err.println("usage: Work.java NAME [MILLISECONDS_PER_MESSAGE]");
            System.exit(1);
        }
        String name = args[0];
        long workNanos = args.length == 2 ? MILLISECONDS.toNanos(Long.parseLong(args[1])) : 0;

        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(System.getenv().getOrDefault("AMQP_URI", "amqp://localhost").split(",")[0]);
        Channel channel = factory.newConnection().createChannel();
        channel.exchangeDeclare("jobs", "fanout", /* durable= */ true);
        channel.queueDeclare("jobs", /* durable= */ true, false, false, Map.of("x-queue-type", "elastic", "x-tenant-word", 1));
        channel.queueBind("jobs", "jobs", "");
        channel.basicQos(20);

        DeliverCallback process = (consumerTag, delivery) -> {
            LockSupport.parkNanos(workNanos);
            String key = delivery.getEnvelope().getRoutingKey();
            String event = new String(delivery.getBody(), UTF_8);
            long tag = delivery.getEnvelope().getDeliveryTag();
            if (event.equals("broken")) {
                System.out.println(name + ": " + key + " failed");
                channel.basicReject(tag, /* requeue= */ true);
            } else {
                System.out.println(name + ": " + key + " " + event);
                channel.basicAck(tag, false); // Only now is the key's next message delivered.
            }
        };
        channel.basicConsume("jobs", /* autoAck= */ false, Map.of("x-member-id", name), process, consumerTag -> {});
        System.out.println(name + " is ready");
    }
}
