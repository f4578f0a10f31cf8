package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A quorum queue retires from a ring of three node processes while a publisher runs, and its leader is killed. */
class RetirementIT {
    private static final String RETIREMENTS = "rings/%2F/orders/retirements";
    private static final List<String> SUCCESSORS = List.of("b", "c");
    private static final int KEYS = 1_000;
    private static final int BODY_BYTES = 400;
    private static final int BATCH = 500;

    /** Keys of the first of three buckets. */
    private static final List<String> KEYS_OF_A = IntStream.range(0, 10 * KEYS)
            .mapToObj(i -> "key-" + i)
            .filter(key -> HashAlgorithm.JUMP.bucket(HashAlgorithm.JUMP.hash(key.getBytes(UTF_8)), 3) == 0)
            .limit(KEYS)
            .toList();

    /** The heap after a collection, in a line of the JVM's log. */
    private static final Pattern HEAP = Pattern.compile("->(\\d+)M\\(");

    private final List<NodeProcess> nodes = new ArrayList<>();
    private final List<Connection> connections = new ArrayList<>();

    // A message's number gives its key. The consumers' threads share these under the lock of this.
    private final BitSet received = new BitSet();
    private final int[] lastOfKey = new int[KEYS];
    private int overtaken;
    private int duplicates;

    private final AtomicInteger confirmed = new AtomicInteger();

    @AfterEach
    void stop() throws InterruptedException {
        for (NodeProcess node : nodes) {
            node.kill();
        }
        connections.forEach(Connection::abort);
    }

    @Test
    void aBacklogMovesInOrderAlthoughItsLeaderIsKilled(@TempDir Path folder) throws Exception {
        retire(20_000, folder);
    }

    /** The bodies alone are three times as large as a node's heap. */
    @Test
    @Tag("sweep")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void aMillionMessagesMoveInASmallHeap(@TempDir Path folder) throws Exception {
        retire(1_000_000, folder);
    }

    private void retire(int backlog, Path folder) throws Exception {
        start(folder);
        NodeProcess survivor = nodes.get(0);
        NodeProcess leader = nodes.get(1);
        Channel publisher = connect(survivor).createChannel();
        publisher.exchangeDeclare("orders", "x-consistent-hash", true);
        publisher.confirmSelect();
        bind(leader, "a");
        bind(survivor, "b");
        bind(nodes.get(2), "c");
        survivor.awaitBindings("orders", 3);
        publishWhile(publisher, () -> confirmed.get() < backlog);
        assertThat(survivor.get("queues/%2F/a").path("messages").asInt()).isEqualTo(backlog);
        int[] collectionsBefore =
                nodes.stream().mapToInt(node -> heaps(node, folder).size()).toArray();
        for (String queue : SUCCESSORS) {
            Channel consumer = connect(survivor).createChannel();
            consumer.basicQos(BATCH);
            consumer.basicConsume(queue, false, (tag, delivery) -> receive(consumer, delivery), tag -> {});
        }

        long startNanos = System.nanoTime();
        AtomicBoolean isRetiring = new AtomicBoolean(true);
        CompletableFuture<Void> publishing = CompletableFuture.runAsync(() -> publishWhile(publisher, isRetiring::get));
        assertThat(survivor.status("POST", RETIREMENTS, "{\"queues\": [\"a\"]}"))
                .isEqualTo(200);
        awaitReceived(backlog / 4);
        leader.kill();
        awaitReceived(backlog);
        NodeProcess.await("the retirement has ended", () -> {
            JsonNode running = survivor.get(RETIREMENTS);
            return running.isArray() && running.isEmpty();
        });
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        isRetiring.set(false);
        publishing.join();
        awaitReceived(confirmed.get());

        System.out.printf(
                "%,d messages retired in %.1f s, beside %,d new ones; %,d duplicates%n",
                backlog, seconds, confirmed.get() - backlog, duplicates);
        assertThat(overtaken)
                .as("messages that came after a later one of their key")
                .isZero();
        assertThat(survivor.get("queues/%2F/a").path("messages").asInt(-1)).isZero();
        assertThat(survivor.log() + nodes.get(2).log()).contains("is retiring");
        for (int i = 0; i < nodes.size(); i++) {
            List<Integer> heaps = heaps(nodes.get(i), folder);
            System.out.printf(
                    "%s, most heap after a collection: %d MB while the backlog grew, %d MB while it moved%n",
                    nodes.get(i).name,
                    heaps.stream().limit(collectionsBefore[i]).reduce(0, Math::max),
                    heaps.stream().skip(collectionsBefore[i]).reduce(0, Math::max));
            assertThat(nodes.get(i).log()).doesNotContain("OutOfMemoryError");
        }
    }

    private void start(Path folder) throws IOException {
        for (String name : List.of("n1", "n2", "n3")) {
            nodes.add(new NodeProcess(
                    name, folder, "127.0.0.1", "-Xmx128m", "-Xlog:gc:file=" + folder.resolve(name + ".gc")));
        }
        nodes.get(0).start().awaitReady();
        nodes.get(1).join(nodes.get(0));
        nodes.get(2).join(nodes.get(0));
        nodes.forEach(NodeProcess::awaitReady);
        nodes.get(0).awaitVotes(3);
    }

    private Connection connect(NodeProcess node) throws Exception {
        connections.add(node.connect());
        return connections.get(connections.size() - 1);
    }

    private void bind(NodeProcess leader, String queue) throws Exception {
        Channel channel = connect(leader).createChannel();
        channel.queueDeclare(
                queue, true, false, false, Map.of("x-queue-type", "quorum", "x-queue-leader-locator", "client-local"));
        channel.queueBind(queue, "orders", "1");
    }

    /** A nack fails the test: the publisher's node survives, and resends to the next leader by itself. */
    private void publishWhile(Channel channel, BooleanSupplier condition) {
        try {
            while (condition.getAsBoolean()) {
                for (int number = confirmed.get(); number < confirmed.get() + BATCH; number++) {
                    byte[] body = ByteBuffer.allocate(BODY_BYTES).putInt(number).array();
                    channel.basicPublish(
                            "orders", KEYS_OF_A.get(number % KEYS), MessageProperties.PERSISTENT_BASIC, body);
                }
                channel.waitForConfirmsOrDie(TimeUnit.MINUTES.toMillis(1));
                confirmed.addAndGet(BATCH);
            }
        } catch (IOException | InterruptedException | TimeoutException e) {
            throw new AssertionError(e);
        }
    }

    private synchronized void receive(Channel consumer, Delivery delivery) throws IOException {
        int number = ByteBuffer.wrap(delivery.getBody()).getInt();
        if (received.get(number)) {
            duplicates++;
        } else {
            received.set(number);
            overtaken += number < lastOfKey[number % KEYS] ? 1 : 0;
            lastOfKey[number % KEYS] = number;
        }
        consumer.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
    }

    private synchronized int firstMissing() {
        return received.nextClearBit(0);
    }

    /** Fails only if there is no progress for a long time. */
    private void awaitReceived(int count) {
        while (firstMissing() < count) {
            int missing = firstMissing();
            NodeProcess.await("message " + missing + " has arrived", () -> firstMissing() > missing);
        }
    }

    private static List<Integer> heaps(NodeProcess node, Path folder) {
        try {
            return HEAP.matcher(Files.readString(folder.resolve(node.name + ".gc")))
                    .results()
                    .map(found -> Integer.valueOf(found.group(1)))
                    .toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
