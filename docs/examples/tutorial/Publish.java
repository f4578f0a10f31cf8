import static com.rabbitmq.client.MessageProperties.PERSISTENT_BASIC;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Publishes one event for each customer, with the customer as the routing key. */
public class Publish {
    public static void main(String[] args) throws Exception {
        if (args.length < 3) {
            System.err.println("usage: Publish.java EXCHANGE EVENT CUSTOMER...");
            System.exit(1);
        }
        String exchange = args[0];
        byte[] event = args[1].getBytes(UTF_8);
        List<String> customers = List.of(args).subList(2, args.length);

        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(System.getenv().getOrDefault("AMQP_URI", "amqp://localhost"));
        try (Connection connection = factory.newConnection()) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            // A mandatory message that reaches no queue is returned before its confirm.
            List<String> unroutable = new CopyOnWriteArrayList<>();
            channel.addReturnListener(returned -> unroutable.add(returned.getRoutingKey()));
            for (String customer : customers) {
                channel.basicPublish(exchange, customer, /* mandatory= */ true, PERSISTENT_BASIC, event);
            }
            channel.waitForConfirmsOrDie();
            if (!unroutable.isEmpty()) {
                throw new IOException("no queue for " + unroutable);
            }
            System.out.println(customers.size() + " confirmed");
        }
    }
}
