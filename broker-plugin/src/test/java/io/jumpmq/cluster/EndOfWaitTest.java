package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.queue.port.DeleteRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The TTL and the deletion of queue b lose no message because it has waited for a long job of queue a. */
class EndOfWaitTest extends PartlyMovedRing {
    private static final Map<String, Object> TTL = Map.of("x-message-ttl", 2_000);

    private RingClient ofA;
    private int published;

    private void startWait(Map<String, Object> ofB) throws IOException {
        declare(NOTHING, SINGLE_ACTIVE, ofB);
        ofA = consume("a", 1);
        publish("a", "b", "long job");
        changeRing();
    }

    /** Publishes two messages in each second. Every other one has a key that has not moved. */
    private void publishFor(int seconds, Runnable everyQuarterSecond) {
        for (int quarter = 0; quarter < 4 * seconds; quarter++) {
            if (quarter % 2 == 0) {
                publisher.publish(keys(published % 2 == 0 ? "a" : "b", "b", 1).get(0), "m" + published++);
            }
            run(250);
            everyQuarterSecond.run();
        }
    }

    private static Runnable working(RingClient worker, List<String> processed) {
        return () -> {
            if (!worker.held().isEmpty()) {
                processed.add(worker.ack());
            }
        };
    }

    private void assertAllArrived(List<String> processed) {
        assertThat(processed)
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, published)
                        .mapToObj(number -> "m" + number)
                        .toList());
        assertThat(lostOrders()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void nothingExpiresWhileAWorkerCatchesUpAndTheTtlAppliesAfterwards(Map<String, Object> kind) throws IOException {
        startWait(with(kind, TTL));
        List<String> processed = new ArrayList<>();
        Runnable worker = working(consume("b", 1), processed);
        publishFor(40, worker);

        ack(ofA, "long job");
        publishFor(30, worker);

        assertAllArrived(processed);
        publish("b", "b", "running");
        publish("b", "b", "expires");
        run(2_100);
        assertThat(ready("b")).isZero();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void nothingExpiresIfTheWorkerIsRestartingAsTheWaitEnds(Map<String, Object> kind) throws IOException {
        startWait(with(kind, TTL));
        List<String> processed = new ArrayList<>();
        RingClient first = consume("b", 1);
        publishFor(40, working(first, processed));
        first.close();
        run(100);

        ack(ofA, "long job");
        run(500);
        publishFor(30, working(consume("b", 1), processed));

        assertAllArrived(processed);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void nothingExpiresIfTheWorkerRestartsWhileItsBufferHasTheBacklog(Map<String, Object> kind) throws IOException {
        startWait(with(kind, TTL));
        RingClient first = consume("b", 1);
        publish("a", "b", "waits");
        run(10_000);
        ack(ofA, "long job");
        publish("b", "b", "behind it");
        run(3_000);

        first.close();
        run(100);

        RingClient second = consume("b", 1);
        List.of("waits", "behind it").forEach(body -> ack(second, body));
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aQueueThatNoClientHasUsedDuringTheWaitGetsNoExtension(Map<String, Object> kind) throws IOException {
        startWait(with(kind, TTL));
        connect().get("b");
        pass(11);
        publishFor(40, () -> {});

        ack(ofA, "long job");
        run(2_500);

        assertThat(ready("b")).isZero();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aRestartKeepsTheExtension(Map<String, Object> kind) throws IOException {
        startWait(with(kind, TTL));
        List<String> processed = new ArrayList<>();
        publishFor(40, working(consume("b", 1), processed));
        ack(ofA, "long job");
        run(1_000);

        crash();
        publishFor(30, working(consume("b", 1), processed));

        assertAllArrived(processed.stream().distinct().toList());
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void theTimeBeforeARestartCountsTowardsTheExtension(Map<String, Object> kind) throws IOException {
        startWait(with(kind, TTL));
        List<String> processed = new ArrayList<>();
        publishFor(40, working(consume("b", 1), processed));
        run(1_000);

        crash();
        Runnable worker = working(consume("b", 1), processed);
        ack(consume("a", 1), "long job");
        publishFor(30, worker);

        assertAllArrived(processed.stream().distinct().toList());
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void theExtensionEndsAlthoughTheQueueNeverBecomesEmpty(Map<String, Object> kind) throws IOException {
        startWait(with(kind, TTL));
        consume("b", 1);
        publishFor(3, () -> {});
        ack(ofA, "long job");

        publishFor(10, () -> {});
        assertThat(ready("b")).isGreaterThan(6);
        publishFor(55, () -> {});
        assertThat(ready("b")).isBetween(3, 4);
    }

    @Test
    void aMessageWithATtlOfZeroIsKeptBehindThoseThatHaveWaited() throws IOException {
        declare(Map.of("x-ordered", true), SINGLE_ACTIVE, Map.of("x-message-ttl", 0));
        ofA = consume("a", 1);
        RingClient ofB = consume("b", 1);
        publish("a", "b", "long job");
        changeRing();
        publish("a", "b", "first");
        publish("a", "b", "second");
        run(5_000);
        ack(ofA, "long job");

        publish("b", "b", "behind them");

        List.of("first", "second", "behind them").forEach(body -> ack(ofB, body));
    }

    private void hideAMessage() {
        publish("a", "b", "hidden");
        RingClient poller = connect();
        poller.get("b");
        run(100);
        assertThat(poller.held()).isEmpty();
    }

    private boolean deletesB() {
        connect().delete("b");
        run(200);
        return node.vhost().queue("b") == null;
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aQueueThatOnlyLooksEmptyIsNotDeletedUntilAClientHasFoundItsMessages(Map<String, Object> kind)
            throws IOException {
        startWait(kind);
        hideAMessage();
        publish("a", "b", "second");
        publish("a", "b", "third");

        assertThat(deletesB()).isFalse();
        ack(ofA, "long job");
        assertThat(deletesB()).isFalse();

        ack(consume("b", 1), "hidden");
        assertThat(deletesB()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aRestartDuringTheWaitDoesNotAllowTheDeletion(Map<String, Object> kind) throws IOException {
        startWait(kind);
        hideAMessage();

        crash();

        assertThat(deletesB()).isFalse();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aRestartAfterTheWaitDoesNotAllowTheDeletionUntilAClientHasFoundTheMessages(Map<String, Object> kind)
            throws IOException {
        startWait(kind);
        hideAMessage();
        publish("a", "b", "second");
        ack(ofA, "long job");
        run(1_000);

        crash();

        assertThat(deletesB()).isFalse();
        ack(consume("b", 1), "hidden");
        assertThat(deletesB()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void afterARestartAQueueWithOnlyLaterMessagesIsDeleted(Map<String, Object> kind) throws IOException {
        startWait(kind);
        hideAMessage();
        ack(ofA, "long job");
        ack(consume("b", 1), "hidden");
        publish("a", "b", "later");
        run(1_000);

        crash();

        assertThat(deletesB()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void afterARestartAQueueThatNoClientHasUsedIsDeleted(Map<String, Object> kind) throws IOException {
        startWait(kind);
        publish("a", "b", "hidden");

        crash();

        assertThat(deletesB()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aPurgeAllowsTheDeletion(Map<String, Object> kind) throws IOException {
        startWait(kind);
        hideAMessage();

        connect().purge("b");
        run(100);

        assertThat(deletesB()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aConsumerThatGetsNothingProtectsTheMessagesAlsoAfterItHasLeft(Map<String, Object> kind) throws IOException {
        startWait(kind);
        RingClient idle = consume("b", 1);
        publish("a", "b", "hidden");
        assertThat(deletesB()).isFalse();

        idle.close();
        run(100);
        ack(ofA, "long job");

        assertThat(deletesB()).isFalse();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aWorkerThatCancelsAndThenFinishesItsBufferDoesNotAllowTheDeletion(Map<String, Object> kind)
            throws IOException {
        startWait(kind);
        RingClient worker = consume("b", 10);
        publish("b", "b", "buffered");
        publish("a", "b", "hidden");
        publish("a", "b", "second");

        worker.cancel();
        run(100);
        ack(worker, "buffered");

        assertThat(deletesB()).isFalse();
        ack(ofA, "long job");
        ack(consume("b", 1), "hidden");
        assertThat(deletesB()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aClientThatFindsNothingAndThenFinishesWhatItHasFetchedDoesNotAllowTheDeletion(Map<String, Object> kind)
            throws IOException {
        startWait(kind);
        publish("b", "b", "fetched");
        RingClient worker = connect();
        worker.get("b");
        run(100);
        hideAMessage();

        ack(worker, "fetched");

        assertThat(deletesB()).isFalse();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void messagesThatReachAConsumersBufferAsTheWaitEndsAreProtected(Map<String, Object> kind) throws IOException {
        startWait(kind);
        RingClient idle = consume("b", 10);
        publish("a", "b", "hidden");

        ack(ofA, "long job");
        assertThat(idle.held()).containsExactly("hidden");
        assertThat(deletesB()).isFalse();

        idle.close();
        run(100);
        assertThat(deletesB()).isFalse();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aPurgeAllowsTheDeletionAlthoughAConsumerHoldsAMessage(Map<String, Object> kind) throws IOException {
        startWait(kind);
        consume("b", 10);
        publish("a", "b", "hidden");
        ack(ofA, "long job");

        connect().purge("b");
        run(100);

        assertThat(deletesB()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aQueueAtWhichNoClientHasLookedDuringTheWaitIsDeleted(Map<String, Object> kind) throws IOException {
        startWait(kind);
        connect().get("b");
        run(100);
        publish("a", "b", "hidden");

        assertThat(deletesB()).isTrue();
    }

    @Test
    void anOperatorCanDeleteItBecauseTheListsShowItsMessages() throws IOException {
        startWait(NOTHING);
        hideAMessage();

        var answer = new OperatorChannel(node.broker()).delete(node.vhost().queue("b"), DeleteRequest.by("guest"));
        run(200);

        assertThat(answer).isCompletedWithValue(1);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aQueueWhoseBacklogIsVisibleIsDeleted(Map<String, Object> kind) throws IOException {
        startWait(kind);
        consume("b", 1);
        publish("a", "b", "hidden");
        publish("b", "b", "running");
        publish("b", "b", "visible");

        assertThat(deletesB()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void anUnboundQueueThatOnlyLookedEmptyDoesNotExpire(Map<String, Object> kind) throws IOException {
        startWait(with(kind, Map.of("x-expires", 20_000)));
        hideAMessage();
        command(RingCatalogCommands.setWeights(List.of("b"), queue -> 0));

        pass(30);
        ack(ofA, "long job");
        pass(30);

        ack(consume("b", 1), "hidden");
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aQueueThatIsStillBoundExpiresSoThatItsKeysMove(Map<String, Object> kind) throws IOException {
        startWait(with(kind, Map.of("x-expires", 20_000)));
        hideAMessage();

        pass(30);

        assertThat(node.vhost().queue("b")).isNull();
    }
}
