package io.jumpmq.cluster;

import static io.jumpmq.broker.queue.port.KeyOperations.Action.PAUSE;
import static io.jumpmq.broker.queue.port.KeyOperations.Action.RESUME;
import static io.jumpmq.cluster.RingClient.RING;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Queue b joins queue a on an ordered ring without a timeout, while a has messages that wait for a retry or an
 * operator.
 */
class ParkedKeysOnRingsTest extends SimulatedRing {
    private static final Map<String, Object> ELASTIC = Map.of("x-elastic", true);
    private static final int DELAY_MILLIS = 3_000;
    private static final String STAYING = keyOfBucket(0);
    private static final String MOVING = keyOfBucket(1);

    private static String keyOfBucket(int bucket) {
        return IntStream.range(0, 100)
                .mapToObj(number -> "k" + number)
                .filter(key -> bucketOf(key) == bucket)
                .findFirst()
                .orElseThrow();
    }

    private static int bucketOf(String key) {
        return HashAlgorithm.JUMP.bucket(HashAlgorithm.JUMP.hash(key.getBytes(UTF_8)), 2);
    }

    static List<Map<String, Object>> retryingKinds() {
        return kinds().stream()
                .filter(kind -> kind.containsKey("x-elastic") || kind.containsKey("x-queue-type"))
                .toList();
    }

    private void publish(String key, String body) {
        publisher.publish(key, body);
        run(100);
    }

    @ParameterizedTest
    @MethodSource("retryingKinds")
    void aMovedKeyWaitsForItsDelayedRetry(Map<String, Object> kind) throws IOException {
        Map<String, Object> arguments = new HashMap<>(kind);
        arguments.putAll(Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", DELAY_MILLIS));
        declare(0, arguments, Map.of());
        publish(MOVING, "old");
        RingClient a = consume("a");
        RingClient b = consume("b");
        a.requeue();
        run(100);

        bind("b");
        publish(MOVING, "new");
        run(DELAY_MILLIS / 2);
        assertThat(a.held()).isEmpty();
        assertThat(b.held()).isEmpty();

        run(DELAY_MILLIS);
        ack(a, "old");
        ack(b, "new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMovedKeyWaitsForItsPausedMessage(boolean isPagedOut) throws IOException {
        declare(0, ELASTIC, Map.of());
        act("a", PAUSE, MOVING);
        act("a", PAUSE, STAYING);
        publish(STAYING, "stays");
        publish(MOVING, "old");
        if (isPagedOut) {
            node.pageOut();
        }
        RingClient a = consume("a");
        RingClient b = consume("b");

        bind("b");
        publish(MOVING, "new");
        run(1_000);
        assertThat(b.held()).isEmpty();
        assertThat(events(QueueEvent.PausesLeft.class)).containsExactly(new QueueEvent.PausesLeft(RING, 2, 1));

        act("a", RESUME, MOVING);
        ack(a, "old");
        ack(b, "new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPausedKeyThatDoesNotMoveDoesNotDelayTheNewQueue(boolean crashes) throws IOException {
        declare(0, ELASTIC, Map.of());
        act("a", PAUSE, STAYING);
        publish(STAYING, "stays");
        publish(MOVING, "old");
        bind("b");
        publish(MOVING, "new");
        if (crashes) {
            crash();
        }
        RingClient a = consume("a");
        RingClient b = consume("b");
        assertThat(b.held()).isEmpty();

        ack(a, "old");

        ack(b, "new");
        assertThat(events(QueueEvent.PausesLeft.class)).isEmpty();
        assertThat(node.vhost().ringWaits().lostOrders(RING)).isEmpty();
    }

    @Test
    void aMovedKeyWaitsForItsPausedMessageAlthoughItsQueueKnowsItWithItsTenant() throws IOException {
        String key = IntStream.range(0, 100)
                .mapToObj(number -> "k" + number)
                .filter(plain -> bucketOf(plain) == 1 && bucketOf("/" + plain) == 0)
                .findFirst()
                .orElseThrow();
        declare(0, Map.of("x-elastic", true, "x-tenant-header", "account"), Map.of());
        act("a", PAUSE, "/" + key);
        publish(key, "old");
        RingClient a = consume("a");
        RingClient b = consume("b");

        bind("b");
        publish(key, "new");
        run(1_000);
        assertThat(b.held()).isEmpty();
        assertThat(events(QueueEvent.PausesLeft.class)).containsExactly(new QueueEvent.PausesLeft(RING, 2, 1));

        act("a", RESUME, "/" + key);
        ack(a, "old");
        ack(b, "new");
    }

    @Test
    void aNewLeaderWarnsOfPausedKeysThatHaveMovedToAnotherQueue() throws IOException {
        declare(0, ELASTIC, Map.of());
        act("a", PAUSE, MOVING);
        act("a", PAUSE, STAYING);
        run(1_000);
        bind("b");

        crash();
        run(1_000);

        assertThat(events(QueueEvent.PausesLeft.class)).containsExactly(new QueueEvent.PausesLeft(RING, 2, 1));
    }

    @Test
    void aNewLeaderDoesNotWarnOfAPausedKeyThatMovedAwayAndBack() throws IOException {
        declare(0, ELASTIC, Map.of());
        moveTo("b");
        moveTo("a");
        run(1_000);
        act("a", PAUSE, MOVING);
        run(1_000);

        crash();
        run(1_000);

        assertThat(events(QueueEvent.PausesLeft.class)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum"})
    void deletingAQueueWarnsOfItsPausedKeys(String type) throws IOException {
        Map<String, Object> kind = Map.of("x-elastic", true, "x-queue-type", type);
        declare(0, kind, kind);
        bind("b");
        act("a", PAUSE, STAYING);

        delete("a");
        delete("b");

        assertThat(events(QueueEvent.PausesDeleted.class)).containsExactly(new QueueEvent.PausesDeleted(1));
    }

    @Test
    void aPausedKeyThatMovesAwayAndBackBlocksTheIntermediateQueue() throws IOException {
        declare(0, ELASTIC, Map.of());
        act("a", PAUSE, MOVING);
        publish(MOVING, "old");
        moveTo("b");
        publish(MOVING, "new");

        moveTo("a");
        run(1_000);

        assertThat(consume("b").held()).isEmpty();
    }

    @Test
    void aPausedKeyCountsAsMovedIfTheQueueHashesAnotherFieldThanTheRing() throws IOException {
        declare(0, Map.of("x-elastic", true, "x-hash-header", "tenant"), Map.of());
        act("a", PAUSE, "");
        publish(MOVING, "old");

        bind("b");
        publish(MOVING, "new");
        run(1_000);

        assertThat(consume("b").held()).isEmpty();
        assertThat(events(QueueEvent.PausesLeft.class)).hasSize(1);
    }
}
