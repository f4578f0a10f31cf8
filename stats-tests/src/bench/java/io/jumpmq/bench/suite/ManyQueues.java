package io.jumpmq.bench.suite;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConfirmCallback;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.bench.report.Figure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;

/** A benchmark that imports thousands of queues, all bound to one ring, into a new cluster of three nodes. */
record ManyQueues(String type, int count) implements Trial.Script {
    static final String RING = "ring";

    private static final String QUORUM = "quorum";
    private static final int UNCONFIRMED = 2_000;
    private static final int RESEND_MILLIS = 100;

    static void measure(Recorder recorder) throws InterruptedException {
        List<ManyQueues> all = new ArrayList<>();
        Settings.quorumQueues().forEach(count -> all.add(new ManyQueues(QUORUM, count)));
        Settings.classicQueues().forEach(count -> all.add(new ManyQueues("classic", count)));
        for (ManyQueues each : all) {
            String title = String.format("%,d %s queues", each.count, each.type);
            Trial.compare(title, Broker.Layout.CLUSTER, each, recorder);
        }
    }

    @Override
    public void run(Trial trial) throws Exception {
        Broker broker = trial.broker;
        Node first = broker.node(1);
        List<String> queues = new Topology(RING, count).names();
        String definitions = definitions(type, queues);
        Replicas.awaitNodes(broker);
        try {
            trial.time(Figure.IMPORT, () -> {
                first.post("/api/definitions", definitions);
                publishToAll(first, queues);
            });
            trial.idle(Settings.idle());
            trial.time(Figure.PUBLISH_TO_ALL, () -> publishToAll(first, queues));
        } finally {
            trial.put(Figure.DECLARED_DOWN, (double) broker.timesDeclaredDown());
        }
        if (type.equals(QUORUM)) {
            broker.node(3).kill();
            trial.time(Figure.FAILOVER, () -> publishToAll(first, queues));
        }
    }

    static String definitions(String type, List<String> names) {
        Map<String, String> arguments = Map.of("x-queue-type", type, "x-queue-leader-locator", "balanced");
        List<Map<String, Object>> queues = new ArrayList<>();
        List<Map<String, Object>> bindings = new ArrayList<>();
        for (String name : names) {
            queues.add(Map.of("vhost", "/", "name", name, "durable", true, "arguments", arguments));
            bindings.add(Map.of(
                    "vhost",
                    "/",
                    "source",
                    RING,
                    "destination",
                    name,
                    "destination_type",
                    "queue",
                    "routing_key",
                    "1"));
        }
        Map<String, Object> ring = Map.of("vhost", "/", "name", RING, "type", "x-consistent-hash", "durable", true);
        return new Gson().toJson(Map.of("exchanges", List.of(ring), "queues", queues, "bindings", bindings));
    }

    /** Publishes a persistent message to each queue, and returns when all are confirmed. */
    static void publishToAll(Node node, List<String> queues) throws Exception {
        try (Connection connection = node.connect()) {
            List<String> left = publish(connection.createChannel(), queues);
            while (!left.isEmpty()) {
                Thread.sleep(RESEND_MILLIS);
                left = publish(connection.createChannel(), left);
            }
        }
    }

    /** Publishes one message to each queue, and returns the queues whose message was nacked or returned. */
    private static List<String> publish(Channel channel, List<String> queues) throws Exception {
        NavigableMap<Long, String> unconfirmed = new ConcurrentSkipListMap<>();
        Queue<String> refused = new ConcurrentLinkedQueue<>();
        Semaphore window = new Semaphore(UNCONFIRMED);
        ConfirmCallback answered = (tag, multiple) -> {
            Map<Long, String> messages = unconfirmed.subMap(multiple ? 0 : tag, true, tag, true);
            int count = messages.size();
            messages.clear();
            window.release(count);
        };
        channel.addConfirmListener(answered, (tag, multiple) -> {
            refused.addAll(
                    unconfirmed.subMap(multiple ? 0 : tag, true, tag, true).values());
            answered.handle(tag, multiple);
        });
        channel.addReturnListener(returned -> refused.add(returned.getRoutingKey()));
        channel.addShutdownListener(cause -> window.release(UNCONFIRMED));
        channel.confirmSelect();
        for (String queue : queues) {
            window.acquire();
            unconfirmed.put(channel.getNextPublishSeqNo(), queue);
            channel.basicPublish("", queue, true, MessageProperties.PERSISTENT_BASIC, queue.getBytes(UTF_8));
        }
        window.acquire(UNCONFIRMED);
        if (!channel.isOpen()) {
            throw new IOException("the broker closed the publisher's channel", channel.getCloseReason());
        }
        channel.close();
        return refused.stream().distinct().toList();
    }
}
