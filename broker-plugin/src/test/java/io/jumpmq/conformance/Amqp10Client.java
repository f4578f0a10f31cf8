package io.jumpmq.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.amqp.Connection;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.Message;
import com.rabbitmq.client.amqp.Publisher;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import io.jumpmq.testing.Timeouts;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Gives each test a connection of RabbitMQ's AMQP 1.0 client to the broker of {@link BrokerUnderTest}. */
final class Amqp10Client implements BeforeEachCallback, AfterEachCallback {
    static final int PATIENCE_SECONDS = Timeouts.SECONDS;

    private @Nullable Environment environment;
    private @Nullable Connection connection;

    @Override
    public void beforeEach(ExtensionContext context) {
        ConnectionFactory factory = BrokerUnderTest.factory();
        Environment opened = new AmqpEnvironmentBuilder()
                .connectionSettings()
                .host(factory.getHost())
                .port(factory.getPort())
                .username("guest")
                .password("guest")
                .environmentBuilder()
                .build();
        environment = opened;
        connection = opened.connectionBuilder().build();
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Objects.requireNonNull(environment).close();
    }

    Connection connection() {
        return Objects.requireNonNull(connection);
    }

    static Message message(Publisher publisher, String body) {
        return publisher.message(body.getBytes(UTF_8));
    }

    /** Publishes a message, and returns its outcome. */
    static Publisher.Status publish(Publisher publisher, Message message) throws Exception {
        CompletableFuture<Publisher.Status> status = new CompletableFuture<>();
        publisher.publish(message, context -> status.complete(context.status()));
        return status.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }
}
