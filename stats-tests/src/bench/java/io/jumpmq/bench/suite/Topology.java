package io.jumpmq.bench.suite;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeoutException;

/**
 * A durable exchange with its durable queues.
 *
 * @param type the exchange's type: {@code direct} or {@code fanout} for one queue, or that of a ring
 */
record Topology(String exchange, String type, int queues) {
    /** A direct exchange for one queue, and a ring for more. */
    Topology(String exchange, int queues) {
        this(exchange, queues == 1 ? "direct" : "x-consistent-hash", queues);
    }

    Topology(int queues) {
        this("load", queues);
    }

    String queue(int number) {
        return exchange + "-" + number;
    }

    /** The command-line options that make PerfTest or {@code jumpmq perf} use this exchange and its queues. */
    String options() {
        return "-p -e " + exchange + " --queue-pattern " + exchange + "-%d --queue-pattern-from 1 --queue-pattern-to "
                + queues + (type.equals("direct") ? " -k " + queue(1) : " -K");
    }

    /** Declares the queues through each node in turn, which spreads their leaders. */
    void declare(Broker broker, Map<String, Object> arguments) throws IOException, TimeoutException {
        for (int node = 1; node <= broker.size(); node++) {
            try (Connection connection = broker.node(node).connect()) {
                Channel channel = connection.createChannel();
                channel.exchangeDeclare(exchange, type, true);
                for (int number = node; number <= queues; number += broker.size()) {
                    channel.queueDeclare(queue(number), true, false, false, arguments);
                    channel.queueBind(queue(number), exchange, queues == 1 ? queue(1) : "1");
                }
            }
        }
    }

    /**
     * Declares classic queues on one node in a shuffled order, without binding them. JumpMQ gives both queues and connections to
     * its event loops in turn. In the order of their consumers, either all queues or none would share a loop with their consumer,
     * depending on the number of earlier connections, and the first case is twice as fast as the second.
     */
    void declareShuffled(Broker broker) throws IOException, TimeoutException {
        List<String> names = names();
        Collections.shuffle(names, new Random(1));
        try (Connection connection = broker.node(1).connect()) {
            Channel channel = connection.createChannel();
            for (String queue : names) {
                channel.queueDeclare(queue, true, false, false, Map.of());
            }
        }
    }

    List<String> names() {
        List<String> names = new ArrayList<>();
        for (int number = 1; number <= queues; number++) {
            names.add(queue(number));
        }
        return names;
    }

    /** The messages that wait in the queues. */
    long depth(Broker broker) throws IOException, TimeoutException {
        try (Connection connection = broker.node(1).connect()) {
            Channel channel = connection.createChannel();
            long sum = 0;
            for (String queue : names()) {
                sum += channel.messageCount(queue);
            }
            return sum;
        }
    }

    void purge(Broker broker) throws IOException, TimeoutException {
        try (Connection connection = broker.node(1).connect()) {
            Channel channel = connection.createChannel();
            for (String queue : names()) {
                channel.queuePurge(queue);
            }
        }
    }

    void delete(Broker broker) throws IOException, TimeoutException {
        try (Connection connection = broker.node(1).connect()) {
            Channel channel = connection.createChannel();
            channel.exchangeDelete(exchange);
            for (String queue : names()) {
                channel.queueDelete(queue);
            }
        }
    }
}
