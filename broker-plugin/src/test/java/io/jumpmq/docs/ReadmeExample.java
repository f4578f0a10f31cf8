package io.jumpmq.docs;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import java.util.Map;

/** The README's Java examples as real code, so that tests can compile and run them. */
final class ReadmeExample {
    private ReadmeExample() {}

    static void spread(Channel channel) throws Exception {
        // README
        channel.exchangeDeclare("orders", "x-consistent-hash");
        channel.queueBind("q1", "orders", "1");
        channel.queueBind("q2", "orders", "3");
        // End.
    }

    static void declareElastic(Channel channel) throws Exception {
        // README
        channel.queueDeclare("jobs", true, false, false, Map.of("x-queue-type", "elastic"));
        channel.queueBind("jobs", "amq.topic", "jobs.#");
        // End.
    }

    static void embed(ConnectionFactory connectionFactory, Use use) throws Exception {
        // README
        try (JumpMq broker = JumpMq.builder().port(0).start()) {
            connectionFactory.setUri(broker.uri());
            // End.
            try (Connection connection = connectionFactory.newConnection()) {
                use.of(connection);
            }
        }
    }

    /** The code that the README abbreviates as "…". */
    interface Use {
        void of(Connection connection) throws Exception;
    }
}
