package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.LostOrder;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A ring's queues delay their messages by a TTL, and then pass them to queue "out". Someone has once looked at a. */
class WaitQueuesOnRingTest extends PartlyMovedRing {
    private static final long TTL_MILLIS = 20_000;
    private static final Map<String, Object> DELAY =
            Map.of("x-message-ttl", TTL_MILLIS, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "out");

    /** By the times at which the messages were published, which are their bodies. */
    private final Map<Long, Long> delays = new HashMap<>();

    private RingClient ofOut;
    private int published;

    private void start(Map<String, Object> ofRing, Map<String, Object> ofOld, Map<String, Object> ofB)
            throws IOException {
        declare(ofRing, with(ofOld, DELAY), with(ofB, DELAY));
        command(RingCatalogCommands.declareQueue(node, "out", NOTHING));
        ofOut = consume("out", 0);
        connect().get("a");
        publishFor(12);
    }

    private void publishFor(int seconds) {
        String key = keys("a", "b", 1).get(0);
        for (int step = 0; step < 50 * seconds; step++) {
            publisher.publish(key, Long.toString(node.nowMillis()));
            published++;
            collectFor(20);
        }
    }

    private void collectFor(long millis) {
        for (long passed = 0; passed < millis; passed += 20) {
            run(20);
            while (!ofOut.held().isEmpty()) {
                long publishedMillis = Long.parseLong(ofOut.ack());
                delays.put(publishedMillis, node.nowMillis() - publishedMillis);
            }
        }
    }

    private void assertAllArriveOnTime() {
        collectFor(TTL_MILLIS + 1_000);
        assertThat(delays.values())
                .hasSize(published)
                .allMatch(delay -> delay >= TTL_MILLIS && delay < TTL_MILLIS + 500);
        assertThat(lostOrders()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aRingChangeNeitherLengthensTheDelayNorLosesOrder(Map<String, Object> kind) throws IOException {
        start(NOTHING, kind, kind);
        connect().get("b");
        run(20);

        changeRing();
        publishFor(25);

        assertAllArriveOnTime();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void norDoesARestartDuringTheWait(Map<String, Object> kind) throws IOException {
        start(NOTHING, kind, kind);
        changeRing();
        publishFor(5);
        run(1_000);

        crash();
        ofOut = consume("out", 0);

        assertAllArriveOnTime();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aMessageThatStaysInTheOldQueueDoesNotLengthenTheDelayEither(Map<String, Object> kind) throws IOException {
        start(NOTHING, NOTHING, kind);
        connect().consume("a", 1);
        run(100);

        changeRing();
        publishFor(1);
        collectFor(TTL_MILLIS + 2_000);

        assertThat(ready("b")).isZero();
        assertThat(lostOrders()).containsExactly(LostOrder.Cause.LIMIT);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void theTtlStartsAgainIfTheRingAsksForOrder(Map<String, Object> kind) throws IOException {
        start(Map.of("x-ordered", true), NOTHING, kind);

        changeRing();
        publishFor(1);
        collectFor(TTL_MILLIS + 10_000);

        assertThat(ready("b")).isEqualTo(50);
    }
}
