package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Publishes to a ring through one node, and records which messages the broker has confirmed. */
final class RecordingPublisher {
    private static final long PAUSE_NANOS = 5_000_000;

    private final String name;
    private final Connection connection;
    private final Channel channel;
    private final Thread thread;
    private final ConcurrentNavigableMap<Long, String> outstanding = new ConcurrentSkipListMap<>();
    private final Set<String> confirmed = ConcurrentHashMap.newKeySet();
    private final Set<String> refused = ConcurrentHashMap.newKeySet();
    private volatile boolean stopped;

    /** Starts publishing. */
    RecordingPublisher(NodeProcess node, String exchange) throws Exception {
        name = node.name;
        connection = node.connect();
        channel = connection.createChannel();
        channel.confirmSelect();
        channel.addConfirmListener(
                (tag, multiple) -> settle(tag, multiple, confirmed), (tag, multiple) -> settle(tag, multiple, refused));
        thread = new Thread(() -> publish(exchange), "ledger of " + name);
        thread.start();
    }

    private void settle(long tag, boolean multiple, Set<String> to) {
        Collection<String> settled = multiple
                ? outstanding.headMap(tag, true).values()
                : outstanding.subMap(tag, true, tag, true).values();
        to.addAll(settled);
        settled.clear();
    }

    private void publish(String exchange) {
        for (int i = 0; !stopped; i++) {
            String message = name + "-" + i;
            outstanding.put(channel.getNextPublishSeqNo(), message);
            try {
                channel.basicPublish(exchange, "key-" + i, MessageProperties.PERSISTENT_BASIC, message.getBytes(UTF_8));
            } catch (IOException | AlreadyClosedException e) {
                return; // The message stays outstanding, which fails stop().
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    /** Stops publishing, and waits for the last confirms. */
    void stop() throws Exception {
        stopped = true;
        thread.join();
        NodeProcess.await("all that " + name + " was given is answered", outstanding::isEmpty);
        connection.close();
    }

    /** Waits until the broker has ended the connection. The messages without an answer may or may not have arrived. */
    void awaitDisconnect() throws InterruptedException {
        NodeProcess.await(name + " has disconnected its client", () -> !connection.isOpen());
        thread.join();
        refused.addAll(outstanding.values());
    }

    /** Waits until the broker has confirmed more messages. */
    void awaitConfirms() {
        int before = confirmed.size();
        NodeProcess.await(name + " confirms", () -> confirmed.size() > before + 20);
    }

    /**
     * Consumes from the queues until every confirmed message has arrived. Fails if one is missing, or if a message
     * arrives that was neither confirmed nor nacked.
     */
    static void check(Collection<RecordingPublisher> ledgers, NodeProcess node, List<String> queues) throws Exception {
        Set<String> promised = new HashSet<>();
        Set<String> refused = new HashSet<>();
        for (RecordingPublisher ledger : ledgers) {
            promised.addAll(ledger.confirmed);
            refused.addAll(ledger.refused);
        }
        Set<String> found = ConcurrentHashMap.newKeySet();
        try (Connection connection = node.connect()) {
            Reachable.await(connection, queues);
            Channel channel = connection.createChannel();
            for (String queue : queues) {
                channel.basicConsume(
                        queue, true, (tag, delivery) -> found.add(new String(delivery.getBody(), UTF_8)), tag -> {});
            }
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(Timeouts.SECONDS);
            while (!found.containsAll(promised) && System.nanoTime() < deadline) {
                TimeUnit.MILLISECONDS.sleep(100);
            }
        }
        System.out.printf(
                "%,d messages confirmed, %,d refused, %,d found%n", promised.size(), refused.size(), found.size());
        Set<String> lost = new HashSet<>(promised);
        lost.removeAll(found);
        assertThat(lost).as("confirmed and lost").isEmpty();
        found.removeAll(promised);
        assertThat(refused).as("whose outcome nobody knew").containsAll(found);
    }
}
