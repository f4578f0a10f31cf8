package io.jumpmq.app;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.springframework.amqp.rabbit.connection.AbstractConnectionFactory.AddressShuffleMode;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;

/**
 * A worker of {@link SpreadClientsIT}. It subscribes to all queues on one connection, and processes one message at a
 * time. It keeps its library's defaults: Spring prefetches 250 messages of each queue, and the others have no limit.
 */
final class RingWorker {
    enum Library {
        SPRING,
        AMQPLIB,
        PIKA
    }

    /** Also the name of its connection. */
    final String name;

    private final List<NodeProcess> nodes;
    private final List<String> queues;
    private final int jobMillis;
    private final ProcessingLog log;
    private final AutoCloseable client;

    /** Starts a worker that connects to the first of these nodes that is up, also after it has lost its connection. */
    RingWorker(
            Library library, int number, List<NodeProcess> nodes, List<String> queues, int jobMillis, ProcessingLog log)
            throws IOException {
        this.name = library + "-" + number;
        this.nodes = nodes;
        this.queues = queues;
        this.jobMillis = jobMillis;
        this.log = log;
        this.client = switch (library) {
            case SPRING -> startSpring();
            case AMQPLIB -> startScript("ring_worker.js");
            case PIKA -> startScript("ring_worker.py");
        };
    }

    /** Spring cancels its consumers and finishes its prefetched messages. The scripts just exit. */
    void stop() throws Exception {
        client.close();
    }

    private AutoCloseable startSpring() {
        CachingConnectionFactory factory = new CachingConnectionFactory();
        factory.setAddresses(addresses());
        factory.setAddressShuffleMode(AddressShuffleMode.NONE);
        factory.setConnectionNameStrategy(unused -> name);
        SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(factory);
        container.setQueueNames(queues.toArray(String[]::new));
        container.setMessageListener(message -> {
            LockSupport.parkNanos(MILLISECONDS.toNanos(jobMillis));
            log.accept(name, message.getBody(), message.getMessageProperties().isRedelivered());
        });
        container.afterPropertiesSet();
        container.start();
        return () -> {
            container.stop();
            factory.destroy();
        };
    }

    private AutoCloseable startScript(String script) throws IOException {
        return ClientScript.start(
                script,
                List.of(addresses(), String.join(",", queues), name, Integer.toString(jobMillis), log.file.toString()));
    }

    private String addresses() {
        return nodes.stream().map(node -> "127.0.0.1:" + node.amqpPort()).collect(joining(","));
    }
}
