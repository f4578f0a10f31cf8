package io.jumpmq.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConfirmListener;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.ShutdownSignalException;
import com.rabbitmq.client.impl.DefaultExceptionHandler;
import io.jumpmq.app.JumpMq;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Gives each test a connection and a channel to a broker that all tests share. What a test declares is deleted after
 * it.
 */
final class BrokerUnderTest implements BeforeEachCallback, AfterEachCallback {

    /** The shared broker, which stops with the process. Starting one for each test would take most of the time. */
    private static final class Embedded {
        static final JumpMq BROKER = JumpMq.builder().host("127.0.0.1").port(0).start();
    }

    /** One connection that cleans up after every test, because opening one for each would cost more than the tests. */
    private static final class Janitor {
        static final Connection CONNECTION = open();

        private static Connection open() {
            try {
                return factory().newConnection("janitor");
            } catch (IOException | TimeoutException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    private final List<Connection> connections = new ArrayList<>();
    private final List<String> queues = new ArrayList<>();
    private final List<String> exchanges = new ArrayList<>();
    private @Nullable Channel channel;

    /**
     * Connections to the other nodes of a cluster. A test's queues are declared through these connections in turn, so
     * that their leaders are not on the node of the test's own connection.
     */
    private final List<Connection> elsewhere = new ArrayList<>();

    private int turn;

    static String uri() {
        return TestedBroker.isGiven() ? TestedBroker.uri() : Embedded.BROKER.uri();
    }

    static boolean isJumpMq() {
        return !TestedBroker.isRabbitMq();
    }

    static boolean isRabbitMq() {
        return TestedBroker.isRabbitMq();
    }

    /** A factory for guest on "/". In a cluster, each factory connects to the next node. */
    static ConnectionFactory factory() {
        ConnectionFactory factory = new ConnectionFactory();
        String uri = uri();
        try {
            factory.setUri(uri);
        } catch (Exception e) {
            throw new IllegalStateException("-Dbroker.uri is no URI: " + uri, e);
        }
        factory.setVirtualHost("/");
        factory.setAutomaticRecoveryEnabled(false);
        factory.setExceptionHandler(new DefaultExceptionHandler() {
            @Override
            public void handleUnexpectedConnectionDriverException(Connection connection, Throwable exception) {
                // Ignore the exception instead of logging it: many of these tests make the broker close a connection.
            }
        });
        return factory;
    }

    /** A name that no other test has. */
    static String unique(String what) {
        return what + "-" + UUID.randomUUID();
    }

    static ConditionFactory await() {
        return Awaitility.await().pollDelay(0, TimeUnit.MILLISECONDS).pollInterval(5, TimeUnit.MILLISECONDS);
    }

    @Override
    public void beforeEach(ExtensionContext context) throws Exception {
        channel = connect().createChannel();
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        for (Connection connection : connections) {
            connection.abort();
        }
        connections.clear();
        elsewhere.clear();
        if (!queues.isEmpty() || !exchanges.isEmpty()) {
            try (Channel janitor = Objects.requireNonNull(Janitor.CONNECTION.createChannel())) {
                for (String queue : queues) {
                    janitor.queueDelete(queue);
                }
                for (String exchange : exchanges) {
                    janitor.exchangeDelete(exchange);
                }
            }
            queues.clear();
            exchanges.clear();
        }
    }

    Connection connect() throws IOException, TimeoutException {
        return connect(factory());
    }

    Connection connect(ConnectionFactory factory) throws IOException, TimeoutException {
        Connection connection = factory.newConnection();
        connections.add(connection);
        return connection;
    }

    /** The first connection's first channel. */
    Channel channel() {
        return Objects.requireNonNull(channel);
    }

    /** Another channel of the first connection. */
    Channel anotherChannel() throws IOException {
        return Objects.requireNonNull(channel().getConnection().createChannel());
    }

    /** An unused name; the queue is deleted after the test. */
    String newQueueName() {
        String name = unique("q");
        queues.add(name);
        return name;
    }

    /** An unused name; the exchange is deleted after the test. */
    String newExchangeName() {
        String name = unique("x");
        exchanges.add(name);
        return name;
    }

    /**
     * Declares a queue that is deleted with the test's first connection. In a cluster, it is led by a node other than
     * that connection's.
     */
    String queue() throws IOException {
        return queue(Map.of());
    }

    /** Like {@link #queue()}, with arguments. */
    String queue(Map<String, Object> arguments) throws IOException {
        return TestedBroker.isCluster() ? sharedQueue(arguments) : ownQueue(arguments);
    }

    /** Declares a queue that is exclusive to the first connection. */
    String ownQueue() throws IOException {
        return ownQueue(Map.of());
    }

    /** Like {@link #ownQueue()}, with arguments. */
    String ownQueue(Map<String, Object> arguments) throws IOException {
        return channel()
                .queueDeclare(unique("q"), false, true, false, arguments)
                .getQueue();
    }

    private Channel elsewhere() throws IOException {
        while (elsewhere.size() < TestedBroker.NODES - 1) {
            ConnectionFactory next = factory();
            if (next.getPort() != channel().getConnection().getPort()) {
                try {
                    elsewhere.add(connect(next));
                } catch (TimeoutException e) {
                    throw new IOException(e);
                }
            }
        }
        return Objects.requireNonNull(elsewhere.get(turn++ % elsewhere.size()).createChannel());
    }

    /**
     * Declares a queue that every connection may use. In a cluster, it is led by a node other than that of the test's
     * first connection.
     */
    String sharedQueue(Map<String, Object> arguments) throws IOException {
        return (TestedBroker.isCluster() ? elsewhere() : channel())
                .queueDeclare(newQueueName(), false, false, false, arguments)
                .getQueue();
    }

    String exchange(String type) throws IOException {
        return exchange(type, Map.of());
    }

    String exchange(String type, Map<String, Object> arguments) throws IOException {
        String name = newExchangeName();
        channel().exchangeDeclare(name, type, false, false, arguments);
        return name;
    }

    /** Declares a queue and binds it. */
    String bound(String exchange, String key) throws IOException {
        String queue = queue();
        channel().queueBind(queue, exchange, key);
        return queue;
    }

    void publish(String queue, String... bodies) throws IOException {
        for (String body : bodies) {
            channel().basicPublish("", queue, null, body.getBytes(UTF_8));
        }
    }

    /**
     * Publishes with confirms, and returns true for an ack and false for a nack. The client's own {@code
     * waitForConfirms} may report a nack as an ack, because it checks the pending confirms and their outcome in two
     * steps.
     */
    boolean confirmed(String exchange, String key, String body) throws Exception {
        channel().confirmSelect();
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        ConfirmListener listener = channel()
                .addConfirmListener(
                        (tag, multiple) -> answer.complete(true), (tag, multiple) -> answer.complete(false));
        try {
            channel().basicPublish(exchange, key, null, bytes(body));
            return answer.get(Timeouts.SECONDS, TimeUnit.SECONDS);
        } finally {
            channel().removeConfirmListener(listener);
        }
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    static String text(byte[] body) {
        return new String(body, UTF_8);
    }

    /** Waits for the queue's next message, acknowledges it, and returns it. */
    GetResponse next(String queue) {
        return next(channel(), queue, true);
    }

    /**
     * Waits for the queue's next message, and returns it. If {@code acknowledged} is true, it is fetched with no-ack.
     */
    static GetResponse next(Channel channel, String queue, boolean acknowledged) {
        return await().until(() -> channel.basicGet(queue, acknowledged), Objects::nonNull);
    }

    /** Takes one message without acknowledging it. */
    static long take(Channel channel, String queue) {
        return next(channel, queue, false).getEnvelope().getDeliveryTag();
    }

    /** Takes the messages that are in the queue now, and returns their bodies. */
    List<String> drain(String queue) throws IOException {
        List<String> bodies = new ArrayList<>();
        GetResponse response = channel().basicGet(queue, true);
        while (response != null) {
            bodies.add(text(response.getBody()));
            response = channel().basicGet(queue, true);
        }
        return bodies;
    }

    /** Waits for this many messages, takes them, and returns their bodies. */
    List<String> drain(String queue, int count) {
        List<String> bodies = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            bodies.add(text(next(queue).getBody()));
        }
        return bodies;
    }

    /**
     * Waits until this many messages are ready. RabbitMQ may answer before it has processed earlier publishes, so use
     * {@link #drain} to count messages that were just published.
     */
    void awaitReady(String queue, int expected) {
        await().untilAsserted(
                        () -> assertThat(channel().queueDeclarePassive(queue).getMessageCount())
                                .isEqualTo(expected));
    }

    boolean queueExists(String queue) throws Exception {
        try (Channel probe = anotherChannel()) {
            probe.queueDeclarePassive(queue);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    boolean exchangeExists(String exchange) throws Exception {
        try (Channel probe = anotherChannel()) {
            probe.exchangeDeclarePassive(exchange);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    @FunctionalInterface
    interface Mistake {
        void on(Channel channel) throws Exception;
    }

    /**
     * Makes an invalid request on a new channel of the first connection, and returns the scope, code and text of the
     * broker's error.
     */
    String reply(Mistake mistake) throws Exception {
        return reply(anotherChannel(), mistake);
    }

    /** Makes an invalid request on this channel, and returns the scope, code and text of the broker's error. */
    static String reply(Channel channel, Mistake mistake) throws Exception {
        CompletableFuture<String> reply = new CompletableFuture<>();
        channel.addShutdownListener(signal -> reply.complete(describe(signal)));
        try {
            mistake.on(channel);
        } catch (IOException | AlreadyClosedException e) {
            // The shutdown listener records the reason.
        }
        return reply.get(Timeouts.SECONDS, TimeUnit.SECONDS);
    }

    private static String describe(ShutdownSignalException signal) {
        Object reason = signal.getReason();
        if (reason instanceof AMQP.Channel.Close close) {
            return "channel " + close.getReplyCode() + " " + close.getReplyText();
        } else if (reason instanceof AMQP.Connection.Close close) {
            return "connection " + close.getReplyCode() + " " + close.getReplyText();
        }
        return signal.toString();
    }

    @FunctionalInterface
    interface Action {
        void run() throws Exception;
    }

    /** Runs an action that must fail, and returns the scope, code and text of the broker's error. */
    static String replyTo(Action mistake) {
        try {
            mistake.run();
        } catch (Exception e) {
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                if (cause instanceof ShutdownSignalException signal) {
                    return describe(signal);
                }
            }
            throw new AssertionError("the broker did not say why", e);
        }
        throw new AssertionError("the broker let it pass");
    }
}
