package io.jumpmq.bench.suite;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.bench.report.Figure;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Kills the leader of a quorum queue, while a publisher on another node waits for each confirm. Measures the longest
 * time between two confirms, and fails if a confirmed message is missing afterwards.
 *
 * @param leader the number of the node that leads the queue, which must not be 2
 * @param publisher the number of the publisher's node
 */
record Failover(int leader, int publisher) implements Workload {
    private static final int CONFIRMS = 300;
    private static final int CONFIRMS_BEFORE_KILL = 250;
    private static final long LIMIT_MILLIS = 60_000;

    @Override
    public Map<Figure, Double> run(Broker broker) throws Exception {
        Replicas.awaitNodes(broker);
        String queue = "failover-" + UUID.randomUUID();
        try (Connection connection = broker.node(leader).connect()) {
            connection.createChannel().queueDeclare(queue, true, false, false, Replicas.QUORUM);
        }
        String actual = Replicas.awaitLeader(broker, queue);
        if (!actual.contains("n" + leader)) {
            throw new IOException("the queue's leader is " + actual + ", not the node that declared it");
        }

        Set<String> confirmed = new HashSet<>();
        long longestPause = 0;
        CompletableFuture<Void> killed = new CompletableFuture<>();
        try (Connection connection = broker.node(publisher).connect()) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            long previous = System.nanoTime();
            while (confirmed.size() < CONFIRMS || !killed.isDone()) {
                if (confirmed.size() == CONFIRMS_BEFORE_KILL) {
                    killed = CompletableFuture.runAsync(broker.node(leader)::kill);
                }
                confirmed.add(publishUntilConfirmed(channel, queue));
                long now = System.nanoTime();
                if (confirmed.size() > CONFIRMS_BEFORE_KILL) {
                    longestPause = Math.max(longestPause, now - previous);
                }
                previous = now;
            }
        }
        expect(broker.node(2), queue, confirmed);
        return Map.of(Figure.PAUSE, longestPause / 1e6);
    }

    /** Publishes until a message is confirmed, and returns that message's body. */
    private static String publishUntilConfirmed(Channel channel, String queue) throws Exception {
        long start = System.nanoTime();
        while (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start) < LIMIT_MILLIS) {
            Thread.sleep(10);
            String body = Long.toString(channel.getNextPublishSeqNo());
            channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, body.getBytes(UTF_8));
            if (channel.waitForConfirms(LIMIT_MILLIS)) {
                return body;
            }
        }
        throw new IOException("the broker nacked every message for " + LIMIT_MILLIS + " ms");
    }

    private static void expect(Node node, String queue, Set<String> bodies) throws Exception {
        Set<String> missing = new HashSet<>(bodies);
        try (Connection connection = node.connect()) {
            Channel channel = connection.createChannel();
            while (!missing.isEmpty()) {
                GetResponse message = channel.basicGet(queue, true);
                if (message == null) {
                    throw new IOException("confirmed messages are missing: " + missing);
                }
                missing.remove(new String(message.getBody(), UTF_8));
            }
        }
    }
}
