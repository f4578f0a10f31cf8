package io.jumpmq.management;

import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.ShutdownSignalException;
import com.rabbitmq.client.amqp.AmqpException;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.Management;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import io.jumpmq.app.JumpMq;
import io.jumpmq.management.PermissionScene.Outcome;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;

/**
 * Runs the AMQP operations of {@code management/permissions.txt} in the virtual host v. An operation is a verb, its names,
 * and optionally its arguments as JSON. Each user's password is its name.
 */
final class AmqpOperations {
    private AmqpOperations() {}

    static Connection connect(JumpMq broker, String user) throws IOException, TimeoutException {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(broker.port());
        factory.setVirtualHost("v");
        factory.setUsername(user);
        factory.setPassword(user);
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection();
    }

    static Outcome attempt(JumpMq broker, String user, List<String> words) throws Exception {
        try (Connection connection = connect(broker, user)) {
            run(connection.createChannel(), words);
            return new Outcome(true, "");
        } catch (IOException | ShutdownSignalException e) {
            return new Outcome(false, e + " " + e.getCause());
        }
    }

    static void run(Channel channel, List<String> words) throws Exception {
        String first = words.get(1);
        Map<String, Object> arguments = arguments(words);
        switch (words.get(0)) {
            case "declare-queue" -> channel.queueDeclare(first, true, false, false, arguments);
            case "delete-queue" -> channel.queueDelete(first);
            case "purge" -> channel.queuePurge(first);
            case "declare-exchange" -> channel.exchangeDeclare(first, words.get(2), true, false, arguments);
            case "delete-exchange" -> channel.exchangeDelete(first);
            case "bind" -> channel.queueBind(words.get(2), first, words.get(3));
            case "unbind" -> channel.queueUnbind(words.get(2), first, words.get(3));
            case "bind-exchange" -> channel.exchangeBind(words.get(2), first, words.get(3));
            case "unbind-exchange" -> channel.exchangeUnbind(words.get(2), first, words.get(3));
            case "get" -> channel.basicGet(first, true);
            case "hold" -> channel.basicGet(first, false);
            case "consume" -> channel.basicConsume(first, true, new DefaultConsumer(channel));
            case "reject" -> {
                channel.basicReject(channel.basicGet(first, false).getEnvelope().getDeliveryTag(), true);
                channel.messageCount(first);
            }
            case "dead-letter" -> {
                channel.basicReject(channel.basicGet(first, false).getEnvelope().getDeliveryTag(), false);
                await().until(() -> channel.messageCount(words.get(2)) == 1);
            }
            case "publish" -> {
                channel.confirmSelect();
                AMQP.BasicProperties properties =
                        new AMQP.BasicProperties.Builder().headers(arguments).build();
                channel.basicPublish(first.replace("amq.default", ""), words.get(2), properties, new byte[1]);
                channel.waitForConfirmsOrDie(Timeouts.MILLIS);
            }
            default -> throw new IllegalArgumentException("unknown operation " + words);
        }
    }

    static Outcome attempt10(JumpMq broker, String user, List<String> words) {
        try (Environment environment = new AmqpEnvironmentBuilder().build();
                var connection = environment
                        .connectionBuilder()
                        .host("127.0.0.1")
                        .port(broker.port())
                        .virtualHost("v")
                        .username(user)
                        .password(user)
                        .recovery()
                        .activated(false)
                        .connectionBuilder()
                        .build()) {
            run10(connection, words);
            return new Outcome(true, "");
        } catch (AmqpException e) {
            return new Outcome(false, e + " " + e.getCause());
        }
    }

    private static void run10(com.rabbitmq.client.amqp.Connection connection, List<String> words) {
        String first = words.get(1);
        Management management = connection.management();
        switch (words.get(0)) {
            case "declare-queue" ->
                management.queue(first).arguments(arguments(words)).declare();
            case "delete-queue" -> management.queueDelete(first);
            case "purge" -> management.queuePurge(first);
            case "declare-exchange" ->
                management
                        .exchange(first)
                        .type(words.get(2))
                        .arguments(arguments(words))
                        .declare();
            case "delete-exchange" -> management.exchangeDelete(first);
            case "bind" ->
                management
                        .binding()
                        .sourceExchange(first)
                        .destinationQueue(words.get(2))
                        .key(words.get(3))
                        .bind();
            case "unbind" ->
                management
                        .unbind()
                        .sourceExchange(first)
                        .destinationQueue(words.get(2))
                        .key(words.get(3))
                        .unbind();
            case "publish" ->
                connection.publisherBuilder().exchange(first).key(words.get(2)).build();
            case "consume" ->
                connection
                        .consumerBuilder()
                        .queue(first)
                        .messageHandler((context, message) -> context.accept())
                        .build();
            default -> throw new IllegalArgumentException("unknown operation " + words);
        }
    }

    private static Map<String, Object> arguments(List<String> words) {
        String last = words.get(words.size() - 1);
        Map<String, Object> arguments = new HashMap<>();
        if (last.startsWith("{")) {
            Api.json(last)
                    .properties()
                    .forEach(field -> arguments.put(
                            field.getKey(),
                            field.getValue().isTextual()
                                    ? field.getValue().asText()
                                    : field.getValue().isBoolean()
                                            ? (Object) field.getValue().asBoolean()
                                            : (Object) field.getValue().asLong()));
        }
        return arguments;
    }
}
