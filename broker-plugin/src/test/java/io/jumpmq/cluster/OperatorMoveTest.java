package io.jumpmq.cluster;

import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Move;
import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator moves messages from the queue a through an exchange. */
class OperatorMoveTest extends BacklogScenario {
    private static final Map<String, Object> ELASTIC = Map.of("x-queue-type", "elastic");
    private static final Map<String, Object> DEDUPLICATING = Map.of("x-deduplication-window", 60_000);

    private void start(Map<String, Object> ofA, Map<String, Object> ofB) throws IOException {
        declare(0, ofA, ofB);
        publishAll("x1", "y1", "x2");
    }

    private CompletableFuture<Move.Outcome> move(String key, int count) {
        return move("", key, count);
    }

    private CompletableFuture<Move.Outcome> move(String exchange, String key, int count) {
        Move move =
                new Move(node.vhost(), node.vhost().requireExchange(exchange), key, count, "guest", message -> null);
        CompletableFuture<Move.Outcome> done =
                new OperatorChannel(node.broker()).move(node.vhost().queue("a"), leader(), move);
        run(200);
        return done;
    }

    @Test
    void eachMoveTakesUpToItsCountInOrder() throws IOException {
        start(Map.of(), Map.of());

        assertThat(move("b", 2)).isCompletedWithValue(new Move.Outcome(2, null));
        assertThat(move("b", 2)).isCompletedWithValue(new Move.Outcome(1, null));

        assertThat(drain("b")).containsExactly("x1", "y1", "x2");
        assertThat(drain("a")).isEmpty();
    }

    @Test
    void aRefusedMessageEndsTheMoveAndKeepsItsPlace() throws IOException {
        start(Map.of(), Map.of("x-max-length", 1, "x-overflow", "reject-publish"));

        assertThat(move("b", 10)).isCompletedWithValue(new Move.Outcome(1, "queue 'b' is full"));

        assertThat(drain("a")).containsExactly("y1", "x2");
    }

    @Test
    void aMessageWithoutAQueueStays() throws IOException {
        start(Map.of(), Map.of());

        assertThat(move("missing", 10)).isCompletedWithValue(Move.Outcome.UNROUTABLE);

        assertThat(drain("a")).containsExactly("x1", "y1", "x2");
    }

    @Test
    void itReportsTheMessagesThatTheQueueWithholds() throws IOException {
        start(ELASTIC, Map.of());
        act("a", KeyOperations.Action.PAUSE, "x");

        Move.Outcome outcome = move("b", 10).getNow(null);

        assertThat(drain("b")).containsExactly("y1");
        assertThat(outcome.stopped()).startsWith("the queue withholds its remaining messages (2)");
    }

    @Test
    void aLeaderThatIsDeclaredDownEndsItAfterTheMessagesInFlight() throws IOException {
        start(Map.of(), Map.of());
        node.stallDisk(500);
        CompletableFuture<Move.Outcome> move = move("b", 10);

        declareDown();
        run(500);

        assertThat(move).isCompletedWithValue(new Move.Outcome(1, Move.Outcome.LEADER_CHANGING.stopped()));
        assertThat(figures("a").ready()).isEqualTo(2);
    }

    @Test
    void aLeaderThatResignsAsksForTheMoveToBeRepeated() throws IOException {
        start(Map.of(), Map.of());
        node.stallDisk(500);
        CompletableFuture<Move.Outcome> move = move("b", 10);

        onLoop(loop -> leader().resign());
        run(500);

        assertThat(move).isCompletedWithValue(new Move.Outcome(1, Move.Outcome.LEADER_CHANGING.stopped()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "later"})
    void aMovedMessageIsNotDiscardedByAQueueThatRemembersItsId(String exchange) throws IOException {
        declare(0, Map.of(), DEDUPLICATING);
        FieldTable fanout = FieldTable.of(Map.of("x-delayed-type", "fanout"));
        command(new Command.DeclareExchange(
                VHOST,
                "later",
                "x-delayed-message",
                true,
                false,
                false,
                fanout,
                node.broker().operator()));
        command(RingCatalogCommands.bind(node, "later", DestinationKind.QUEUE, "b", ""));
        for (String queue : List.of("a", "b")) {
            publisher.publishWithHeaders("", queue, "m", Map.of("x-deduplication-header", "id", "x-delay", 10));
        }
        assertThat(drain("b")).containsExactly("m");

        assertThat(move(exchange, "b", 10)).isCompletedWithValue(new Move.Outcome(1, null));

        assertThat(drain("b")).containsExactly("m");
    }

    @Test
    void aMessageKeepsItsKeyInAnElasticQueueUnlessTheKeyWasAQueuesName() throws IOException {
        start(Map.of(), ELASTIC);
        publisher.publish("", "a", "by name", 0);
        act("b", KeyOperations.Action.PAUSE, "x");
        act("b", KeyOperations.Action.PAUSE, "b");

        assertThat(move("b", 10)).isCompletedWithValue(new Move.Outcome(4, null));

        assertThat(drain("b")).containsExactly("y1");
    }
}
