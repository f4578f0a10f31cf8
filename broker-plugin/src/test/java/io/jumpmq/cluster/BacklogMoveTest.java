package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.transfer.Transfer;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The queue a retires from an unordered ring, and its messages move to b. */
class BacklogMoveTest extends BacklogScenario {
    private static final Map<String, Object> FULL = Map.of("x-max-length", 0, "x-overflow", "reject-publish");

    private void start(Map<String, Object> ofA, Map<String, Object> ofB) throws IOException {
        boot();
        command(RingCatalogCommands.declareExchange(node, RING, "x-consistent-hash"));
        QUEUES.forEach(queue -> command(RingCatalogCommands.declareQueue(
                node, queue, queue.equals("a") ? ofA : queue.equals("b") ? ofB : Map.of())));
        bind("a");
        publishAll("k1", "k2", "k3");
        bind("b");
    }

    private void retire() {
        command(RingCatalogCommands.retire("a"));
        run(300);
    }

    private void limitB(int maxLength) {
        Map<String, Object> limit = Map.of("max-length", maxLength, "overflow", "reject-publish");
        command(new Command.SetPolicy(VHOST, Policy.of("p", "^b$", Policy.Target.QUEUES, 0, limit, false)));
    }

    /** Starts a move whose messages stay in flight for this long, because the disk delays their confirms. */
    private void retireWithSlowConfirms(long millis) {
        limitB(0);
        retire();
        limitB(100);
        node.stallDisk(millis);
        run(200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theBacklogMovesInOrderWithoutWaitingForTimers(boolean isPagedOut) throws IOException {
        start(Map.of(), Map.of());
        if (isPagedOut) {
            node.pageOut();
        }

        command(RingCatalogCommands.retire("a"));
        run(50);

        assertThat(drain("b")).containsExactly("k1", "k2", "k3");
        assertThat(figures("a").unacknowledged()).isZero();
        assertThat(progress().moved()).isEqualTo(3);
        assertThat(retiredMessages()).isEqualTo(3);
    }

    @Test
    void noMessageOvertakesOneThatAClientHolds() throws IOException {
        start(Map.of(), Map.of());
        RingClient consumer = consume("a");
        retire();
        assertThat(obstacle()).contains("not acknowledged");

        consumer.requeue();
        run(100);

        assertThat(drain("b")).containsExactly("k1", "k2", "k3");
    }

    @Test
    void aRefusedMessageIsSentAgainUntilItsQueueHasRoom() throws IOException {
        start(Map.of(), Map.of());
        limitB(1);
        retire();
        assertThat(obstacle()).startsWith("queue 'b' is full");

        limitB(3);
        run(300);

        assertThat(drain("b")).containsExactly("k1", "k2", "k3");
    }

    @Test
    void anAlarmDelaysTheMove() throws IOException {
        start(Map.of(), Map.of());
        node.broker().memory().limit(0);
        retire();
        assertThat(obstacle()).startsWith("a resource alarm blocks publishers");

        node.broker().memory().limit(1 << 24);
        run(300);

        assertThat(drain("b")).containsExactly("k1", "k2", "k3");
    }

    @Test
    void anOperatorsPauseDelaysTheMove() throws IOException {
        start(Map.of(), Map.of());
        onLoop(loop -> leader().pauseDeliveries(loop, 1_000, reply -> {}));
        retire();
        assertThat(figures("b").ready()).isZero();

        run(1_000);

        assertThat(drain("b")).containsExactly("k1", "k2", "k3");
    }

    @Test
    void theMoveContinuesAfterALeaderTransferThatDidNotHappen() throws IOException {
        start(Map.of(), Map.of());
        onLoop(loop -> leader().pauseDeadLetters());
        retire();
        assertThat(figures("b").ready()).isZero();

        run(400);

        assertThat(drain("b")).containsExactly("k1", "k2", "k3");
    }

    @Test
    void aNodeThatShutsDownSendsNoMoreAndWaitsForTheConfirms() throws IOException {
        start(Map.of(), Map.of());
        retireWithSlowConfirms(1_000);

        CompletableFuture<?> stopped = node.broker().queues().stopForwarding();
        run(100);
        assertThat(stopped).isNotDone();
        run(1_000);

        assertThat(stopped).isDone();
        assertThat(drain("b")).containsExactly("k1");
        assertThat(obstacle()).isEqualTo("another queue is not accepting messages");
    }

    @Test
    void aLeaderThatTheClusterRegardsAsDownSendsNothing() throws IOException {
        start(Map.of(), Map.of());
        declareDown();

        retire();

        assertThat(figures("b").ready()).isZero();
    }

    @Test
    void aCancelledMoveReturnsItsMessagesToTheQueuesConsumers() throws IOException {
        start(Map.of(), FULL);
        retire();

        command(new Command.CancelRetirement(VHOST, RING, "a"));
        run(300);

        assertThat(drain("a")).containsExactly("k1", "k2", "k3");
    }

    @Test
    void aPurgeDropsAndCountsTheMessagesThatTheMoveHolds() throws IOException {
        start(Map.of(), FULL);
        retire();

        assertThat(purge()).isEqualTo(3);

        assertThat(figures("a").unacknowledged()).isZero();
        assertThat(purgedMessages()).isEqualTo(3);
    }

    @Test
    void aPurgeDropsAMessageInFlightIfItsQueueRefusesIt() throws IOException {
        start(Map.of(), FULL);
        Loop ofB = node.broker().queues().loopOf(node.vhost().queue("b"));
        assertThat(ofB).isNotSameAs(node.broker().queues().loopOf(node.vhost().queue("a")));
        retire();
        node.pause(ofB, true);
        run(200);
        assertThat(purge()).isEqualTo(2);

        node.pause(ofB, false);
        run(100);

        assertThat(drain("a")).isEmpty();
        assertThat(purgedMessages()).isEqualTo(3);
    }

    @Test
    void aMessageKeepsItsRemainingTtl() throws IOException {
        start(Map.of("x-message-ttl", 1_000), Map.of());
        run(400);
        retire();
        assertThat(figures("b").ready()).isEqualTo(3);

        run(300);

        assertThat(figures("b").ready()).isZero();
    }

    @Test
    void aPublisherCannotSetTheRemainingTtl() throws IOException {
        start(Map.of(), Map.of());
        publisher.publishWithHeaders("", "a", "forged", Map.of("x-jumpmq-ttl", 0));
        retire();
        assertThat(drain("b")).contains("forged");
    }

    @Test
    void aMessageThatExpiresWhileItsNewQueueIsFullIsDeadLettered() throws IOException {
        start(Map.of("x-message-ttl", 1_000, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "e"), FULL);
        retire();

        run(1_000);

        assertThat(drain("e")).containsExactly("k1", "k2", "k3");
    }

    @Test
    void aMessageThatMovesBackToItsFirstQueueIsNotDroppedAsADuplicate() throws IOException {
        Map<String, Object> deduplicating = Map.of("x-deduplication-window", 3_600_000);
        start(deduplicating, deduplicating);
        publisher.publishWithHeaders("", "a", "with an id", Map.of("x-deduplication-header", "id"));
        retire();
        run(3_000);

        bind("a");
        command(RingCatalogCommands.retire("b"));
        run(300);

        assertThat(drain("a")).containsExactly("k1", "k2", "k3", "with an id");
    }

    @Test
    void aLargeMessageDoesNotMakeTheNextOneWaitForATimer() throws IOException {
        start(Map.of(), Map.of());
        publisher.publish("", "a", "x".repeat(Transfer.WINDOW_BYTES), 0);
        publisher.publish("", "a", "small", 0);
        run(100);

        command(RingCatalogCommands.retire("a"));
        run(50);

        assertThat(figures("b").ready()).isEqualTo(5);
    }

    @Test
    void aSecondRetirementCountsOnlyItsOwnMessages() throws IOException {
        start(Map.of(), Map.of());
        retire();
        run(3_000);
        bind("a");
        publisher.publish("", "a", "later", 0);

        retire();

        assertThat(progress().moved()).isOne();
    }

    @Test
    void whileTheRingIsEmptyTheQueuesOwnConsumersGetItsMessages() throws IOException {
        start(Map.of(), FULL);
        retire();

        delete("b");

        assertThat(obstacle()).isEqualTo("the ring has no queue; bind one");
        assertThat(drain("a")).containsExactly("k1", "k2", "k3");
    }

    @Test
    void aRetiringQueueCanBePurgedWhileTheRingIsEmpty() throws IOException {
        start(Map.of(), FULL);
        retire();
        delete("b");
        run(500);

        assertThat(purge()).isEqualTo(3);
    }

    @Test
    void aQueueThatIsDeletedDuringItsMoveSendsNoMore() throws IOException {
        start(Map.of(), Map.of());
        limitB(1);
        retire();

        onLoop(loop -> leader().delete(loop, DeleteRequest.by("guest"), reply -> {}));
        limitB(3);
        run(500);

        assertThat(drain("b")).containsExactly("k1");
    }
}
