package io.jumpmq.docs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.app.JumpMq;
import java.util.Map;

/** The Java examples of the README and of the guides that it leads to, as real code, so that tests can compile and run them. */
final class ReadmeExample {
    private ReadmeExample() {}

    static void declareElastic(Channel channel) throws Exception {
        // In README.md
        channel.queueDeclare("jobs", true, false, false, Map.of("x-queue-type", "elastic", "x-tenant-word", 1));
        channel.exchangeDeclare("jobs", "fanout", true);
        channel.queueBind("jobs", "jobs", "");
        channel.basicPublish("jobs", "acme.order-17", MessageProperties.PERSISTENT_BASIC, "created".getBytes(UTF_8));
        // End.
    }

    static void embed(ConnectionFactory connectionFactory, Use use) throws Exception {
        // In docs/integrate/embedding.md
        try (JumpMq broker = JumpMq.builder().port(0).start()) {
            // End.
            connectionFactory.setUri(broker.uri());
            try (Connection connection = connectionFactory.newConnection()) {
                use.of(connection);
            }
        }
    }

    /** The code that uses the embedded broker. */
    interface Use {
        void of(Connection connection) throws Exception;
    }
}
