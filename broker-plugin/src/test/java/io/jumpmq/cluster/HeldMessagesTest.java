package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.metrics.QueueEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * TTL and length limits during and after a ring wait, in which queue b holds its messages until "old" in queue a is
 * settled.
 */
class HeldMessagesTest extends SimulatedRing {
    private static final int TTL_MILLIS = 3_000;
    private static final List<String> HELD =
            IntStream.range(10, 20).mapToObj(number -> "m" + number).toList();

    /** What happens to the queue around the end of its wait. */
    enum Event {
        NOTHING,
        PAGE_OUT,
        CRASH_WHILE_HELD,
        CRASH_AFTER_RELEASE
    }

    static Stream<Arguments> kindsAndEvents() {
        return kinds().stream().flatMap(kind -> Stream.of(Event.values()).map(event -> Arguments.of(kind, event)));
    }

    static Stream<Arguments> limits() {
        List<Map<String, Object>> limits = List.of(
                Map.of("x-max-length", 3),
                Map.of("x-max-length-bytes", 9),
                Map.of("x-max-length", 3, "x-overflow", "reject-publish"));
        return kindsAndEvents()
                .flatMap(one -> limits.stream().map(limit -> Arguments.of(one.get()[0], one.get()[1], limit)));
    }

    private void startWait(Map<String, Object> kind, Map<String, Object> limit) throws IOException {
        Map<String, Object> arguments = new HashMap<>(kind);
        arguments.putAll(limit);
        declare(0, Map.of(), arguments);
        publish("old");
        moveTo("b");
    }

    private void endWait(Event event) throws IOException {
        if (event == Event.PAGE_OUT) {
            node.pageOut();
        } else if (event == Event.CRASH_WHILE_HELD) {
            crash();
        }
        run(100);
        ack(consume("a"), "old");
        if (event == Event.CRASH_AFTER_RELEASE) {
            run(1_000);
            crash();
        }
    }

    private int ready() {
        return node.vhost().queue("b").port().figures().ready();
    }

    private List<String> processAll(RingClient consumer) {
        List<String> processed = new ArrayList<>();
        while (!consumer.held().isEmpty()) {
            processed.add(consumer.ack());
            run(20);
        }
        return processed;
    }

    @ParameterizedTest
    @MethodSource("kindsAndEvents")
    void theQueueTtlStartsWhenTheRingWaitEnds(Map<String, Object> kind, Event event) throws IOException {
        startWait(kind, Map.of("x-message-ttl", TTL_MILLIS));
        HELD.forEach(this::publish);
        run(2 * TTL_MILLIS);

        endWait(event);
        run(event == Event.CRASH_AFTER_RELEASE ? TTL_MILLIS - 1_500 : TTL_MILLIS - 500);
        assertThat(ready()).isEqualTo(HELD.size());

        run(600);
        assertThat(ready()).isZero();
    }

    @ParameterizedTest
    @MethodSource("kindsAndEvents")
    void aPerMessageTtlStartsWhenTheRingWaitEnds(Map<String, Object> kind, Event event) throws IOException {
        startWait(kind, Map.of());
        HELD.forEach(body -> publisher.publishWithTtl("key", body, TTL_MILLIS));
        run(2 * TTL_MILLIS);

        endWait(event);

        assertThat(processAll(consume("b"))).isEqualTo(HELD);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aMessageWithATtlOfZeroIsDeliveredWhenTheRingWaitEnds(Map<String, Object> kind) throws IOException {
        startWait(kind, Map.of("x-message-ttl", 0));
        RingClient consumer = consume("b");
        publish("new");

        endWait(Event.NOTHING);

        assertThat(consumer.held()).containsExactly("new");
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void messagesFromBeforeTheRingChangeStillExpire(Map<String, Object> kind) throws IOException {
        declare(0, kind, kind);
        publisher.publishWithTtl("key", "old", TTL_MILLIS);
        run(100);
        moveTo("b");
        publish("new");
        moveTo("a");
        publisher.publishWithTtl("key", "newest", 100);

        run(TTL_MILLIS + 500);

        RingClient consumer = consume("a");
        ack(consume("b"), "new");
        ack(consumer, "newest");
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("limits")
    void noHeldMessageIsDroppedOrRefusedForLength(Map<String, Object> kind, Event event, Map<String, Object> limit)
            throws IOException {
        startWait(kind, limit);
        HELD.forEach(this::publish);
        assertThat(events(QueueEvent.GateFull.class)).hasSize(1);

        endWait(event);
        publish("new");

        RingClient consumer = consume("b");
        assertThat(processAll(consumer)).startsWith(HELD.toArray(String[]::new)).endsWith("new");
        consumer.close();
        HELD.forEach(this::publish);
        assertThat(ready()).as("the limit applies again").isEqualTo(3);
        crash();
        HELD.forEach(this::publish);
        assertThat(ready()).as("also after a restart").isEqualTo(3);
    }

    @Test
    void aQueueWithoutConsumersShrinksToItsLengthLimitAfterTheRingWait() throws IOException {
        startWait(Map.of(), Map.of("x-max-length", 3));
        HELD.forEach(this::publish);
        endWait(Event.NOTHING);

        HELD.forEach(this::publish);
        HELD.forEach(this::publish);

        assertThat(ready()).isEqualTo(3);
    }

    @Test
    void aQueueThatFillsDuringARingWaitBlocksNoPublisher() throws IOException {
        startWait(Map.of(), Map.of("x-max-length", 3));
        RingClient consumer = connect().consume("b", 0);
        for (int published = 0; published < 100; published++) {
            publish("x".repeat(100_000));
            assertThat(publisher.mustWait()).isFalse();
        }
        assertThat(consumer.held()).isEmpty();

        endWait(Event.NOTHING);

        run(1_000);
        assertThat(consumer.held()).hasSize(100);
        assertThat(consumer.redelivered).isEmpty();
    }
}
