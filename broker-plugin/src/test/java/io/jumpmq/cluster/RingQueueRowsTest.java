package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.management.api.status.ListedProblem;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which rows a plain queue gets, by its place on a ring. {@link RingStatusStory} covers what its consumers do. */
class RingQueueRowsTest extends SimulatedRing {
    private void review(int seconds) {
        for (int i = 0; i < seconds; i += 2) {
            node.broker().queues().reviewConsumers();
            run(2_000);
        }
    }

    private QueueLeader leader(String queue) {
        return node.broker()
                .queues()
                .localQueue(node.vhost().queue(queue).site().id());
    }

    private List<String> rows(String name) {
        return ListedProblem.of(node.vhost(), node.vhost().queue(name), leader(name), node.nowMillis()).stream()
                .map(row -> row.kind() + " " + row.severity())
                .toList();
    }

    private void publish(int count) {
        for (int i = 0; i < count; i++) {
            publisher.publish("secret", "m");
        }
        run(100);
    }

    @Test
    void aQueueOnNoRingHasNoRowAndNoStuckKey() throws IOException {
        declare(0, Map.of(), Map.of());
        consume("b");
        publisher.publish("", "b", "first", 0);
        publisher.publish("", "b", "second", 0);

        review(70);

        assertThat(rows("b")).isEmpty();
        assertThat(leader("b").keys().figures().stuckKeys()).isZero();
    }

    /** Returns a client that has cancelled with two deliveries, while a third message and another consumer wait. */
    private RingClient cancelWithBacklog(String queue, Map<String, Object> arguments) throws IOException {
        declare(0, arguments, arguments);
        RingClient first = connect().consume(queue, 2);
        run(100);
        consume(queue);
        List.of("1", "2", "3").forEach(body -> publisher.publish("", queue, body, 0));
        run(100);
        first.cancel();
        return first;
    }

    /** Queue a is on the ring, and b is on none. */
    @ParameterizedTest
    @CsvSource({"a, hanging critical", "b, hanging warning"})
    void aCancelledConsumerThatSettlesNothingIsListedWithinAMinuteUntilItsClientStops(String queue, String row)
            throws IOException {
        RingClient first = cancelWithBacklog(queue, Map.of("x-single-active-consumer", true));
        review(52);
        assertThat(rows(queue)).isEmpty();

        review(8);
        assertThat(rows(queue)).containsExactly(row);
        QueueRecord record = node.vhost().queue(queue);
        assertThat(ListedProblem.textForMonitor(node.vhost(), record, leader(queue), node.nowMillis()))
                .contains("waits for a cancelled one, which has not settled 2 messages");

        first.close();
        RingClient next = clients.get(clients.size() - 1);
        run(100);
        List.of("1", "2", "3").forEach(body -> ack(next, body));
        review(4);
        assertThat(rows(queue)).isEmpty();
    }

    @Test
    void eachSettlementGivesACancelledConsumerMoreTime() throws IOException {
        RingClient first = cancelWithBacklog("b", Map.of("x-single-active-consumer", true));
        review(50);

        first.ack();

        review(50);
        assertThat(rows("b")).isEmpty();
        review(10);
        assertThat(rows("b")).containsExactly("hanging warning");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b"})
    void aCancelledConsumerMayTakeTheExpectedWait(String queue) throws IOException {
        cancelWithBacklog(queue, Map.of("x-single-active-consumer", true, "x-expected-wait", 120_000));

        review(110);

        assertThat(rows(queue)).isEmpty();
    }

    @Test
    void anEmptyQueueIsNotReviewed() throws IOException {
        start(Map.of());
        review(4);
        ack(consume("a"), "old");

        review(8);

        assertThat(node.broker().queues().reviewConsumers()).isEmpty();
    }

    @Test
    void anIdleQueueWithoutConsumersIsRarelyReviewedUntilOneArrives() throws IOException {
        declare(0, Map.of(), Map.of());
        publish(10);
        review(4);

        int reviews = 0;
        for (int seconds = 0; seconds < 40; seconds += 2) {
            reviews += node.broker().queues().reviewConsumers().size();
            run(2_000);
        }
        assertThat(reviews).isEqualTo(2);
        review(10);
        assertThat(leader("a").ringStatus())
                .as("its message is late within a minute")
                .isNotNull();

        consume("a");
        review(4);
        assertThat(node.broker().queues().reviewConsumers()).hasSize(1);
        assertThat(rows("a")).containsExactly("behind warning");
    }

    @Test
    void aBacklogIsAWarningUntilItShrinks() throws IOException {
        declare(0, Map.of(), Map.of());
        RingClient consumer = consume("a");
        publish(10);
        review(34);
        assertThat(rows("a")).containsExactly("behind warning");

        consumer.ack();
        review(4);

        assertThat(rows("a")).containsExactly("behind info");
    }

    @Test
    void onlyAUserWhoMayReadTheQueueSeesItsKeys() throws IOException {
        declare(0, Map.of(), Map.of());
        RingClient consumer = consume("a");
        publish(50);
        review(34);
        consumer.ack();
        review(4);
        assertKeyIsOnlyShownToReaders("The key 'secret' is hot");

        review(80); // Twice the time of the job that has completed.

        assertThat(rows("a")).containsExactly("hanging critical");
        assertKeyIsOnlyShownToReaders("has not acknowledged a message of the key 'secret'");
    }

    private void assertKeyIsOnlyShownToReaders(String cause) {
        QueueRecord queue = node.vhost().queue("a");
        assertThat(ListedProblem.of(node.vhost(), queue, leader("a"), node.nowMillis())
                        .get(0)
                        .cause())
                .contains(cause);
        assertThat(ListedProblem.textForMonitor(node.vhost(), queue, leader("a"), node.nowMillis()))
                .contains("severity")
                .doesNotContain("secret", "736563726574");
    }

    @Test
    void aQueueThatTheRingWaitsForHangsAndTheWaitingOneIsNotBehind() throws IOException {
        declare(0, Map.of(), Map.of());
        consume("a");
        consume("b");
        publish(2);
        moveTo("b");
        publish(2);

        review(60);

        assertThat(rows("a")).containsExactly("hanging critical");
        assertThat(rows("b")).containsExactly("ring_wait info");
    }

    /** The queue leaves before its hang is listed, or afterwards. */
    @ParameterizedTest
    @ValueSource(ints = {10, 60})
    void aHangIsListedUntilItEndsAlthoughTheQueueHasLeftItsRing(int secondsOnRing) throws IOException {
        boot();
        command(RingCatalogCommands.declareExchange(node, RING, "x-consistent-hash"));
        QUEUES.forEach(queue -> command(RingCatalogCommands.declareQueue(node, queue, Map.of())));
        moveTo("a");
        RingClient hung = consume("a");
        consume("b");
        publish(3);
        review(secondsOnRing);
        moveTo("b");

        review(60);
        assertThat(node.vhost().ringWaits().all()).as("the wait has timed out").isEmpty();
        assertThat(rows("a")).containsExactly("hanging critical");

        hung.ack();
        review(4);
        assertThat(rows("a")).as("no weight can help its backlog").isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void waitingMessagesAreOnlyInformationWhileTheOldQueueMakesProgress(Map<String, Object> kind) throws IOException {
        int backlog = 12;
        boot();
        command(RingCatalogCommands.declareExchange(node, RING, "x-consistent-hash"));
        QUEUES.forEach(queue -> command(RingCatalogCommands.declareQueue(node, queue, kind)));
        moveTo("a");
        RingClient old = consume("a");
        RingClient next = consume("b");
        publish(backlog);
        moveTo("b");
        publish(3);

        for (int i = 0; i < backlog; i++) {
            review(10);
            assertThat(next.held()).isEmpty();
            assertThat(rows("b")).as("after %d jobs", i).containsExactly("ring_wait info");
            ack(old, "m");
        }

        for (int i = 0; i < 3; i++) {
            review(4);
            assertThat(rows("b")).as("the time of the wait is no lag").allMatch(row -> row.endsWith(" info"));
            ack(next, "m");
        }
    }

    @Test
    void aHangIsListedInARetiringQueue() throws IOException {
        declare(0, Map.of(), Map.of());
        bind("b");
        publisher.publish("", "a", "first", 0);
        publisher.publish("", "a", "second", 0);
        consume("a");
        command(RingCatalogCommands.retire("a"));

        review(60);

        assertThat(rows("a")).contains("hanging warning").doesNotContain("behind warning");
    }

    private List<String> boundRows(String name) {
        return ListedProblem.ofBound(
                        node.vhost(),
                        node.vhost().exchange(RING),
                        node.vhost().queue(name),
                        leader(name),
                        node.nowMillis())
                .stream()
                .map(row -> row.kind() + " " + row.severity())
                .toList();
    }

    private void expect(long millis) {
        Map<String, Object> definition = Map.of("expected-wait", millis);
        command(new Command.SetPolicy("/", Policy.of("waits", "", Policy.Target.QUEUES, 0, definition, false)));
    }

    @ParameterizedTest
    @CsvSource({
        "false, true, hanging critical",
        "true, true, hanging critical",
        "false, false, abandoned critical",
        "true, false, abandoned critical"
    })
    void aPolicyEndsARowUntilItsTimeHasPassed(boolean isElastic, boolean hasConsumer, String row) throws IOException {
        declare(0, Map.of("x-elastic", isElastic), Map.of());
        if (hasConsumer) {
            consume("a");
        }
        publish(10);
        review(70);
        assertThat(boundRows("a")).containsExactly(row);

        expect(200_000);
        for (int seconds = 70; seconds < 190; seconds += 4) {
            review(4);
            assertThat(boundRows("a")).isEmpty();
        }

        review(20);
        assertThat(boundRows("a")).containsExactly(row);
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, true", "false, false", "true, false"})
    void aLostConsumerIsReportedAfterTheExpectedWaitAlthoughMessagesExpire(boolean isElastic, boolean hadConsumer)
            throws IOException {
        declare(0, Map.of("x-elastic", isElastic, "x-message-ttl", 30_000, "x-expected-wait", 60_000), Map.of());
        if (hadConsumer) {
            consume("a").close();
        }
        review(100); // The time without a backlog does not count.

        for (int seconds = 0; seconds < 100; seconds += 10) {
            publish(1);
            review(10);
            if (seconds < 50) {
                assertThat(boundRows("a")).isEmpty();
            }
        }

        assertThat(boundRows("a")).isEqualTo(hadConsumer ? List.of("abandoned critical") : List.of());
    }

    @ParameterizedTest
    @CsvSource({"x-max-length, false", "x-message-ttl, false", "x-max-length, true"})
    void aBoundedQueueBesideAServedOneNeedsNoConsumer(String bound, boolean isElastic) throws IOException {
        declare(0, Map.of(), Map.of());
        var operator = node.broker().operator();
        command(new Command.DeclareExchange("/", "shard", "fanout", true, false, false, FieldTable.EMPTY, operator));
        command(new Command.DeclareExchange(
                "/", "events", "x-consistent-hash", true, false, false, FieldTable.EMPTY, operator));
        command(new Command.Bind("/", "events", DestinationKind.EXCHANGE, "shard", "1", FieldTable.EMPTY, operator));
        for (String name : List.of("work", "copy")) {
            FieldTable arguments = FieldTable.of(Map.of(bound, 900_000, "x-elastic", isElastic));
            command(new Command.DeclareQueue("/", name, true, false, false, arguments, operator));
            command(new Command.Bind("/", "shard", DestinationKind.QUEUE, name, "", FieldTable.EMPTY, operator));
        }
        publisher.publish("shard", "k", "m", 0);
        review(60);
        assertThat(rows("copy")).as("no queue is served").containsExactly("no_consumers critical");

        consume("work");
        review(22);

        assertThat(rows("copy")).isEmpty();
    }

    @Test
    void aQueueAtItsRateIsLimited() throws IOException {
        declare(0, Map.of("x-delivery-rate", "1/m"), Map.of());
        RingClient consumer = consume("a");
        publish(10);
        consumer.ack();

        review(40);

        assertThat(rows("a")).containsExactly("limited info");
    }
}
