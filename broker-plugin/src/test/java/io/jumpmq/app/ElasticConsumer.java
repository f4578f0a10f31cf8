package io.jumpmq.app;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.ShutdownSignalException;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.springframework.amqp.core.AcknowledgeMode;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.ChannelProxy;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.api.ChannelAwareMessageListener;

/** One consumer of {@link ElasticClientsIT}, with its own connection. */
final class ElasticConsumer {
    private static final int PREFETCH = 20;

    enum Library {
        JAVA,
        SPRING,
        PIKA,
        AMQPLIB,
        PROTON
    }

    final String name;
    final NodeProcess node;

    private final String queue;
    private final ProcessingLog log;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final AutoCloseable client;

    ElasticConsumer(Library library, int number, NodeProcess node, String queue, ProcessingLog log) throws Exception {
        this.name = library + "-" + number;
        this.node = node;
        this.queue = queue;
        this.log = log;
        this.client = switch (library) {
            case JAVA -> startJava();
            case SPRING -> startSpring();
            case PIKA -> startProcess("elastic_consumer.py", "pika");
            case PROTON -> startProcess("elastic_consumer.py", "proton");
            case AMQPLIB -> startProcess("elastic_consumer.js");
        };
    }

    /** Closes a client in this process cleanly, and kills a client in another process. */
    void stop() throws Exception {
        client.close();
    }

    /** Drops the connection without a close handshake. */
    void kill() throws Exception {
        for (Socket socket : sockets) {
            socket.close();
        }
        client.close();
    }

    private ConnectionFactory factory() {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(node.amqpPort());
        factory.setAutomaticRecoveryEnabled(false);
        factory.setSocketConfigurator(factory.getSocketConfigurator().andThen(sockets::add));
        return factory;
    }

    private AutoCloseable startJava() throws Exception {
        Channel channel = factory().newConnection().createChannel();
        channel.basicQos(PREFETCH);
        channel.basicConsume(
                queue,
                false,
                (tag, delivery) -> process(channel, delivery.getEnvelope().getDeliveryTag(), delivery.getBody()),
                tag -> {});
        return channel.getConnection()::abort;
    }

    /** Starts a Spring consumer. Its listener hands each delivery to a thread pool, which does not preserve order. */
    private AutoCloseable startSpring() {
        ExecutorService pool = Executors.newFixedThreadPool(4);
        CachingConnectionFactory factory = new CachingConnectionFactory(factory());
        SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(factory);
        container.setQueueNames(queue);
        container.setPrefetchCount(PREFETCH);
        container.setAcknowledgeMode(AcknowledgeMode.MANUAL);
        container.setReceiveTimeout(50);
        container.setShutdownTimeout(100);
        container.setMessageListener((ChannelAwareMessageListener) (message, proxy) -> {
            // Bypass Spring's channel proxy, which would reopen a closed channel.
            Channel channel = ((ChannelProxy) proxy).getTargetChannel();
            pool.execute(() -> process(channel, message.getMessageProperties().getDeliveryTag(), message.getBody()));
        });
        container.afterPropertiesSet();
        container.start();
        return () -> {
            container.stop();
            pool.shutdown();
            factory.destroy();
        };
    }

    private void process(Channel channel, long tag, byte[] body) {
        try {
            if (log.process(name, body)) {
                channel.basicAck(tag, false);
            } else {
                channel.basicNack(tag, false, true);
            }
        } catch (IOException | ShutdownSignalException e) {
            // The connection has ended, so the broker delivers the message again.
        }
    }

    private AutoCloseable startProcess(String script, String... options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.addAll(List.of(Integer.toString(node.amqpPort()), queue, name, log.file.toString()));
        return ClientScript.start(script, arguments);
    }
}
