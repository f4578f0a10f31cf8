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
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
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

    /** Keys that fall into the first of three buckets. */
    private static final List<String> KEYS_OF_A = IntStream.range(0, 10 * KEYS)
            .mapToObj(i -> "key-" + i)
            .filter(key -> HashAlgorithm.JUMP.bucket(HashAlgorithm.JUMP.hash(key.getBytes(UTF_8)), 3) == 0)
            .limit(KEYS)
            .toList();

    /** The live heap after a full collection, in a line of the JVM's log. */
    private static final Pattern LIVE_HEAP = Pattern.compile("Pause Full.*->(\\d+)M\\(");

    /** The limit on the live heap. The bodies of a million messages take six times as much. */
    private static final int MAX_LIVE_MEGABYTES = 64;

    private static final Pattern CONTINUED = Pattern.compile("is retiring.*moving (\\d+) messages");

    private final List<NodeProcess> nodes = new ArrayList<>();
    private final List<Connection> connections = new ArrayList<>();

    // A message's key is derived from its number. The consumers' threads share these fields, guarded by this.
    private final BitSet received = new BitSet();
    private final int[] lastOfKey = new int[KEYS];
    private int overtaken;
    private int duplicates;

    private final AtomicInteger confirmed = new AtomicInteger();

    private Channel publisher;
    private volatile NodeProcess killed;

    @AfterEach
    void stop() throws InterruptedException {
        for (NodeProcess node : nodes) {
            node.kill();
        }
        connections.forEach(Connection::abort);
    }

    @Test
    @Tag("slow")
    void aBacklogMovesInOrderAlthoughItsLeaderIsKilled(@TempDir Path folder) throws Exception {
        start(folder);
        fill(20_000);
        retire();
    }

    @Test
    @Tag("sweep")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void aMillionMessagesMoveInASmallHeap(@TempDir Path folder) throws Exception {
        start(folder);
        ScheduledExecutorService collector = Executors.newSingleThreadScheduledExecutor();
        try {
            fill(1_000_000);
            collectGarbage();
            var unused = collector.scheduleWithFixedDelay(this::collectGarbage, 2, 2, TimeUnit.SECONDS);
            retire();
        } finally {
            collector.shutdownNow();
        }
        for (NodeProcess node : nodes) {
            List<Integer> megabytes = LIVE_HEAP
                    .matcher(Files.readString(folder.resolve(node.name + ".gc")))
                    .results()
                    .map(found -> Integer.valueOf(found.group(1)))
                    .toList();
            System.out.println(node.name + ", live heap in MB: " + megabytes);
            assertThat(megabytes).isNotEmpty().allMatch(live -> live <= MAX_LIVE_MEGABYTES);
        }
    }

    private void collectGarbage() {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        try {
            for (NodeProcess node :
                    nodes.stream().filter(node -> node != killed).toList()) {
                new ProcessBuilder(jcmd, node.pid(), "GC.run")
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start()
                        .waitFor();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void fill(int backlog) throws Exception {
        NodeProcess survivor = nodes.get(0);
        NodeProcess leader = nodes.get(1);
        publisher = connect(survivor).createChannel();
        publisher.exchangeDeclare("orders", "x-consistent-hash", true);
        publisher.confirmSelect();
        bind(leader, "a");
        bind(survivor, "b");
        bind(nodes.get(2), "c");
        survivor.awaitBindings("orders", 3);
        publishWhile(publisher, () -> confirmed.get() < backlog);
        assertThat(survivor.get("queues/%2F/a").path("messages").asInt()).isEqualTo(backlog);
    }

    private void retire() throws Exception {
        NodeProcess survivor = nodes.get(0);
        int backlog = confirmed.get();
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
        NodeProcess.await(
                "a tenth has moved",
                () -> survivor.get(RETIREMENTS).at("/0/moved").asInt() >= backlog / 10);
        killed = nodes.get(1);
        killed.kill();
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
        Matcher continued = CONTINUED.matcher(survivor.log() + nodes.get(2).log());
        assertThat(continued.find()).as("another leader has continued").isTrue();
        System.out.println("left for the next leader: " + continued.group(1));
        assertThat(Integer.parseInt(continued.group(1))).isPositive();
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

    /**
     * Publishes while the condition holds. A nack fails the test: the publisher's node survives, and resends to the
     * next leader by itself.
     */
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

    /** Waits until this many messages have arrived. It fails only if there is no progress for a long time. */
    private void awaitReceived(int count) {
        for (int next = firstMissing(); next < count; next = firstMissing()) {
            int missing = next;
            try {
                NodeProcess.await("message " + missing + " has arrived", () -> firstMissing() > missing);
            } catch (AssertionError timeout) {
                throw new AssertionError(describeProgress(), timeout);
            }
        }
    }

    /** Shows whether a missing message is lost, waits in a queue, or has reached a consumer that has stopped. */
    private String describeProgress() {
        List<String> lines = new ArrayList<>();
        synchronized (this) {
            lines.add("%d confirmed, %d received, %d duplicates; the first missing is %d, and the last received %d"
                    .formatted(
                            confirmed.get(),
                            received.cardinality(),
                            duplicates,
                            firstMissing(),
                            received.length() - 1));
        }
        for (String path : List.of("queues/%2F/a", "queues/%2F/b", "queues/%2F/c", "consumers")) {
            lines.add(path + ": " + nodes.get(0).get(path));
        }
        lines.add("dropped: " + nodes.get(0).get("overview").path("message_drops"));
        return String.join("\n", lines);
    }
}
