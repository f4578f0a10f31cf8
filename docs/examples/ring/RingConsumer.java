import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.*;
import java.util.Map;
import java.util.concurrent.*;
import javax.net.ssl.SSLContext;

/**
 * Adds a queue to the ring "payments", and handles its messages in order until the queue is deleted. A second process for the
 * same queue stands by.
 */
public class RingConsumer {
    /** Your code. It must tolerate a repeated message. If it throws, the message is retried, and the whole queue waits. */
    static void handle(String queue, String key, byte[] body) throws Exception {
        System.out.println(queue + " handled " + key + " " + new String(body, UTF_8));
    }

    static void join(Channel channel, String queue) throws Exception {
        Map<String, Object> arguments = Map.of("x-queue-type", "quorum", "x-single-active-consumer", true);
        channel.exchangeDeclare("payments", "x-consistent-hash", true);
        channel.queueDeclare(queue, true, false, false, arguments);
        channel.queueBind(queue, "payments", "100"); // The binding key is the weight.
    }

    static void consume(Channel channel, String queue) throws Exception {
        BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
        channel.basicQos(20);
        channel.basicConsume(
                queue, /* autoAck= */ false, (tag, delivery) -> deliveries.add(delivery), cancelled -> channel.abort());
        while (channel.isOpen()) {
            Delivery delivery = deliveries.poll(1, TimeUnit.SECONDS);
            if (delivery != null) {
                handle(queue, delivery.getEnvelope().getRoutingKey(), delivery.getBody());
                channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
            }
        }
    }

    /** An unreachable queue has the same reply code as a deleted one, so this reads the text. */
    static boolean isDeleted(Exception e) {
        return e.getCause() instanceof ShutdownSignalException signal
                && signal.getReason() instanceof AMQP.Channel.Close close
                && close.getReplyText().startsWith("NOT_FOUND - no queue");
    }

    public static void main(String[] args) throws Exception {
        if (args.length != 1) {
            System.err.println("usage: RingConsumer.java QUEUE");
            System.exit(1);
        }
        String[] uris =
                System.getenv().getOrDefault("AMQP_URI", "amqp://localhost").split(",");
        ConnectionFactory factory = new ConnectionFactory();
        if (uris[0].startsWith("amqps:")) {
            factory.useSslProtocol(SSLContext.getDefault());
            factory.enableHostnameVerification();
        }
        // The loop below reconnects, and also after a cancel or a failed handler.
        factory.setAutomaticRecoveryEnabled(false);
        factory.setChannelRpcTimeout(30_000);
        boolean hasJoined = false;
        for (int attempt = 0; ; attempt++) {
            factory.setUri(uris[attempt % uris.length]);
            // Closing the connection returns the unacknowledged messages to the queue, in their order.
            try (Connection connection = factory.newConnection(args[0] + " consumer")) {
                Channel channel = connection.createChannel();
                // Join only once, so that a reconnect does not bring back a queue that an operator has removed.
                if (!hasJoined) {
                    join(channel, args[0]);
                    hasJoined = true;
                }
                consume(channel, args[0]);
            } catch (Exception e) {
                if (hasJoined && isDeleted(e)) {
                    System.err.println(args[0] + " was deleted, so this consumer ends");
                    return;
                }
                System.err.println(e + "; connecting again in 1 s");
            }
            Thread.sleep(1000);
        }
    }
}
