import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DeliverCallback;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/** Consumes from the named queues, or else from the elastic queue "jobs", until it is stopped. The event "broken" always fails. */
public class Work {
    static void declareJobs(Channel channel) throws Exception {
        channel.exchangeDeclare("jobs", "fanout", /* durable= */ true);
        channel.queueDeclare(
                "jobs", /* durable= */ true, false, false, Map.of("x-queue-type", "elastic", "x-tenant-word", 1));
        channel.queueBind("jobs", "jobs", "");
    }

    public static void main(String[] args) throws Exception {
        if (args.length < 1) {
            System.err.println("usage: Work.java NAME [MILLISECONDS_PER_MESSAGE [QUEUE...]]");
            System.exit(1);
        }
        String name = args[0];
        long workNanos = args.length > 1 ? MILLISECONDS.toNanos(Long.parseLong(args[1])) : 0;

        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(
                System.getenv().getOrDefault("AMQP_URI", "amqp://localhost").split(",")[0]);
        Channel channel = factory.newConnection(name).createChannel();
        List<String> queues = List.of(args).subList(Math.min(2, args.length), args.length);
        channel.basicQos(20);

        DeliverCallback process = (consumerTag, delivery) -> {
            LockSupport.parkNanos(workNanos);
            String key = delivery.getEnvelope().getRoutingKey();
            String from = queues.isEmpty() ? "" : " (" + consumerTag + ")";
            String event = new String(delivery.getBody(), UTF_8);
            long tag = delivery.getEnvelope().getDeliveryTag();
            if (event.equals("broken")) {
                System.out.println(name + ": " + key + " failed");
                channel.basicReject(tag, /* requeue= */ true);
            } else {
                System.out.println(name + ": " + key + " " + event + from);
                channel.basicAck(tag, false); // Only now does an elastic queue deliver the key's next message.
            }
        };
        if (queues.isEmpty()) {
            declareJobs(channel);
            channel.basicConsume("jobs", /* autoAck= */ false, Map.of("x-member-id", name), process, consumerTag -> {});
        }
        for (String queue : queues) {
            channel.basicConsume(queue, /* autoAck= */ false, /* consumerTag= */ queue, process, consumerTag -> {});
        }
        System.out.println(name + " is ready");
    }
}
