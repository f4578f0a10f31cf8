package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.LostOrder.Cause;
import io.jumpmq.broker.queue.port.KeyOperations.Action;
import io.jumpmq.metrics.QueueEvent;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** For how long the message "new" in queue b waits for its key's old queue a. See {@code docs/internals/ring-waits.md}. */
class RingWaitRulesTest extends PartlyMovedRing {
    private static final Map<String, Object> ORDERED = Map.of("x-ordered", true);

    private RingClient ofB;

    /** The arguments of the ring and of the old queue. */
    static Stream<Arguments> requests() {
        return Stream.of(
                Arguments.of(ORDERED, NOTHING), Arguments.of(NOTHING, SINGLE_ACTIVE), Arguments.of(NOTHING, ELASTIC));
    }

    static Stream<Arguments> requestsAndNone() {
        return Stream.concat(requests(), Stream.of(Arguments.of(NOTHING, NOTHING)));
    }

    private void start(Map<String, Object> ofRing, Map<String, Object> ofA) throws IOException {
        declare(ofRing, ofA, NOTHING);
        ofB = consume("b", 1);
    }

    private void changeAndPublish() {
        changeRing();
        publish("a", "b", "new");
        run(200);
    }

    private void assertStillWaitsAfter(int seconds) {
        pass(seconds);
        assertThat(ofB.held()).isEmpty();
    }

    private void assertEndedInOrder() {
        assertThat(ofB.held()).containsExactly("new");
        assertThat(lostOrders()).isEmpty();
        assertThat(events(QueueEvent.WaitTimedOut.class)).isEmpty();
    }

    private void assertTimesOutAfter(int seconds) {
        assertStillWaitsAfter(Math.max(0, seconds - 3));
        pass(Math.min(seconds, 3) + 1);
        assertThat(ofB.held()).containsExactly("new");
        assertThat(lostOrders()).containsExactly(Cause.STALLED);
    }

    private void abandonWithBacklog() {
        consume("a", 1).close();
        publish("a", "b", "old");
    }

    // A queue without an order to keep.

    @Test
    void noKeyWaitsForAQueueWithSeveralConsumers() throws IOException {
        start(NOTHING, NOTHING);
        consume("a", 1);
        consume("a", 1);
        publish("a", "b", "old");

        changeAndPublish();

        assertEndedInOrder();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noKeyWaitsForAQueueThatHasNeverHadAConsumer(boolean restarts) throws IOException {
        start(NOTHING, NOTHING);
        command(RingCatalogCommands.setWeights(List.of("a"), queue -> 5));
        command(RingCatalogCommands.setWeights(List.of("a"), queue -> 4));
        publish("a", "b", "old");
        run(1_000);
        if (restarts) {
            crash();
            ofB = consume("b", 1);
        }

        changeAndPublish();

        assertEndedInOrder();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestartDoesNotMakeAQueueOneThatHasNeverHadAConsumer(boolean hadStoredThat) throws IOException {
        start(NOTHING, NOTHING);
        if (hadStoredThat) {
            command(RingCatalogCommands.setWeights(List.of("a"), queue -> 5));
            command(RingCatalogCommands.setWeights(List.of("a"), queue -> 4));
            run(1_000);
        }
        consume("a", 1).close();
        run(1_000);
        crash();
        ofB = consume("b", 1);
        publish("a", "b", "old");

        changeAndPublish();

        assertStillWaitsAfter(5);
        ack(consume("a", 1), "old");
        assertEndedInOrder();
    }

    @Test
    void aClientThatPollsIsAConsumerWhoseOrderIsKept() throws IOException {
        start(NOTHING, NOTHING);
        RingClient poller = connect();
        poller.get("a");
        publish("a", "b", "old");

        changeAndPublish();

        assertStillWaitsAfter(10);
        poller.get("a");
        run(100);
        ack(poller, "old");
        assertEndedInOrder();
    }

    @Test
    void longJobsOfSeveralConsumersAreNoLossOfOrder() throws IOException {
        start(NOTHING, NOTHING);
        consume("a", 1);
        consume("a", 1);
        publish("a", "b", "old");
        pass(40);

        changeAndPublish();

        assertEndedInOrder();
    }

    @Test
    void deletingAQueueWithSeveralConsumersRecordsNoLoss() throws IOException {
        start(NOTHING, NOTHING);
        consume("a", 1);
        consume("a", 1);
        publish("a", "b", "old");

        connect().delete("a");
        run(500);

        assertThat(node.vhost().queue("a")).isNull();
        assertThat(lostOrders()).isEmpty();
        assertThat(events(QueueEvent.DeliveriesOvertaken.class)).isEmpty();
    }

    // A queue with a consumer, whose order was asked for.

    @ParameterizedTest
    @MethodSource("requests")
    void aRunningJobHoldsTheWaitHoweverLongItTakes(Map<String, Object> ofRing, Map<String, Object> queue)
            throws IOException {
        start(ofRing, queue);
        RingClient ofA = consume("a", 1);
        publish("a", "a", "job of a key that stays");
        publish("a", "b", "old");
        pass(40);
        changeAndPublish();

        assertStillWaitsAfter(40);
        ack(ofA, "job of a key that stays");
        assertStillWaitsAfter(40);
        ofA.close();
        assertStillWaitsAfter(10);
        RingClient successor = consume("a", 1);
        assertStillWaitsAfter(40);

        ack(successor, "old");
        assertEndedInOrder();
    }

    @ParameterizedTest
    @MethodSource("requests")
    void aJobOfAnotherQueueThatUsesUpASharedPrefetchLimitHoldsTheWait(
            Map<String, Object> ofRing, Map<String, Object> queue) throws IOException {
        start(ofRing, queue);
        RingClient worker = connect().consumeAll(List.of("a", "c"), 1);
        run(100);
        publish("c", "c", "job");
        publish("a", "b", "old");
        changeAndPublish();

        for (int second = 0; second < 40; second++) {
            worker.tick();
            assertStillWaitsAfter(1);
        }
        ack(worker, "job");
        ack(worker, "old");

        assertEndedInOrder();
    }

    @ParameterizedTest
    @MethodSource("requestsAndNone")
    void aBacklogThatHasReturnedTwiceHoldsTheWaitWhileAWorkerGetsThroughIt(
            Map<String, Object> ofRing, Map<String, Object> queue) throws IOException {
        start(ofRing, with(queue, queue.equals(ELASTIC) ? Map.of("x-bucket-prefetch", 10) : NOTHING));
        List<String> backlog = List.of("1", "2", "3");
        backlog.forEach(body -> publish("a", "b", body));
        for (int restart = 0; restart < 2; restart++) {
            consume("a", 10).close();
            pass(5);
        }
        RingClient ofA = consume("a", 10);
        changeAndPublish();

        for (String body : backlog) {
            assertStillWaitsAfter(20);
            assertThat(ofA.ack()).isEqualTo(body);
        }
        run(500);

        assertEndedInOrder();
    }

    @ParameterizedTest
    @MethodSource("requests")
    void aQueueThatWasAskedForOrderIsAwaitedBeforeItsFirstConsumer(
            Map<String, Object> ofRing, Map<String, Object> queue) throws IOException {
        start(ofRing, queue);
        publish("a", "b", "old");

        changeAndPublish();

        assertTimesOutAfter(30);
    }

    @ParameterizedTest
    @MethodSource("requestsAndNone")
    void aMessageThatKeepsFailingDelaysOthersFor30Seconds(Map<String, Object> ofRing, Map<String, Object> queue)
            throws IOException {
        start(ofRing, queue);
        RingClient ofA = consume("a", 1);
        publish("a", "b", "poison");
        changeAndPublish();

        int seconds = 0;
        for (; ofB.held().isEmpty() && seconds < 60; seconds++) {
            if (!ofA.held().isEmpty()) {
                ofA.requeue();
            }
            pass(1);
        }

        assertThat(seconds).isBetween(29, 32);
        assertThat(lostOrders()).containsExactly(Cause.STALLED);
    }

    @Test
    void aPausedKeyDelaysOthersFor30Seconds() throws IOException {
        start(NOTHING, ELASTIC);
        consume("a", 1);
        act("a", Action.PAUSE, keys("a", "b", 1).get(0));
        publish("a", "b", "paused");

        changeAndPublish();

        assertTimesOutAfter(30);
    }

    @ParameterizedTest
    @MethodSource("requestsAndNone")
    void countdownsThatEndOneByOneDelayOthersFor30SecondsInAll(Map<String, Object> ofRing, Map<String, Object> queue)
            throws IOException {
        start(ofRing, with(queue, queue.equals(ELASTIC) ? Map.of("x-bucket-prefetch", 10) : NOTHING));
        RingClient ofA = consume("a", 10);
        for (int i = 0; i < 5; i++) {
            publish("a", "b", "countdown");
        }
        publish("a", "b", "job");
        assertThat(ofA.ackNewest()).isEqualTo("job");
        changeAndPublish();

        assertStillWaitsAfter(10);
        ofA.ack();
        assertStillWaitsAfter(10);
        ofA.ack();

        assertTimesOutAfter(10);
    }

    @ParameterizedTest
    @MethodSource("requestsAndNone")
    void anUnsettledMessageOfAKeyThatStaysDelaysNothing(Map<String, Object> ofRing, Map<String, Object> queue)
            throws IOException {
        start(ofRing, queue);
        consume("a", 10);
        publish("a", "a", "countdown");

        changeAndPublish();

        assertEndedInOrder();
    }

    @Test
    void aDelayedRetryOfAKeyThatStaysDelaysNothing() throws IOException {
        start(NOTHING, Map.of("x-queue-type", "quorum", "x-delayed-retry-type", "all", "x-delayed-retry-min", 60_000));
        RingClient ofA = consume("a", 10);
        publish("a", "a", "failing");
        ofA.requeue();
        run(100);
        assertThat(ready("a")).isEqualTo(1);

        changeAndPublish();

        assertEndedInOrder();
    }

    @Test
    void anExplicitTimeoutEndsTheWaitForARunningJobAndCountsOnlyFromTheChange() throws IOException {
        start(with(ORDERED, Map.of("x-ordered-timeout", 10_000)), SINGLE_ACTIVE);
        consume("a", 1);
        publish("a", "b", "old");
        pass(20);

        changeAndPublish();

        assertTimesOutAfter(10);
    }

    // Otherwise.

    @Test
    void eachSettlementRestartsThe30Seconds() throws IOException {
        start(NOTHING, NOTHING);
        RingClient ofA = consume("a", 1);
        Stream.of("1", "2", "3").forEach(body -> publish("a", "b", body));
        changeAndPublish();

        assertStillWaitsAfter(25);
        ack(ofA, "1");
        assertStillWaitsAfter(25);
        ack(ofA, "2");

        assertTimesOutAfter(30);
    }

    @Test
    void theTimeForWhichABatchWasHeldBeforeTheChangeCounts() throws IOException {
        start(NOTHING, NOTHING);
        consume("a", 100);
        publish("a", "b", "in a batch");
        pass(20);

        changeAndPublish();

        assertTimesOutAfter(10);
    }

    @Test
    void anIdleTimeBeforeTheChangeDoesNotCount() throws IOException {
        start(NOTHING, NOTHING);
        consume("a", 100);
        pass(60);
        publish("a", "b", "old");

        changeAndPublish();

        assertTimesOutAfter(30);
    }

    @ParameterizedTest
    @MethodSource("requestsAndNone")
    void aQueueThatHasLongBeenDeadDelaysNothing(Map<String, Object> ofRing, Map<String, Object> queue)
            throws IOException {
        start(ofRing, queue);
        abandonWithBacklog();
        pass(35);

        changeAndPublish();

        assertThat(ofB.held()).containsExactly("new");
        assertThat(lostOrders()).containsExactly(Cause.STALLED);
    }

    @Test
    void messagesThatExpireInADeadQueueAreNoProgress() throws IOException {
        start(NOTHING, Map.of("x-message-ttl", 50_000));
        abandonWithBacklog();
        for (int i = 0; i < 12; i++) {
            pass(5);
            publish("a", "b", "old");
        }

        changeAndPublish();

        assertThat(ofB.held()).containsExactly("new");
    }

    @ParameterizedTest
    @MethodSource("requestsAndNone")
    void stoppingAllWorkersForAChangeKeepsTheOrder(Map<String, Object> ofRing, Map<String, Object> queue)
            throws IOException {
        start(ofRing, queue);
        ofB.close();
        abandonWithBacklog();
        pass(40);
        changeAndPublish();
        pass(40);

        ofB = consume("b", 1);
        assertStillWaitsAfter(25);
        ack(consume("a", 1), "old");

        assertEndedInOrder();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b"})
    void aRetirementIsNoClientOfTheRing(String retiring) throws IOException {
        start(NOTHING, NOTHING);
        ofB.close();
        abandonWithBacklog();
        changeAndPublish();

        command(RingCatalogCommands.retire(retiring));
        pass(40);

        assertThat(lostOrders()).isEmpty();
    }

    @Test
    void theTimeCountsWhileAClientPollsTheRing() throws IOException {
        start(NOTHING, NOTHING);
        ofB.close();
        abandonWithBacklog();
        changeAndPublish();
        RingClient poller = connect();

        int seconds = 0;
        for (; poller.held().isEmpty() && seconds < 60; seconds += 2) {
            poller.get("b");
            pass(2);
        }

        assertThat(seconds).isBetween(30, 34);
    }
}
