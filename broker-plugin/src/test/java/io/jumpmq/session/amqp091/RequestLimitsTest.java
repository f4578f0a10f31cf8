package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.security.TopicPermission;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requests whose work is a product of two sizes run in slices, or are refused. */
@Tag("slow")
class RequestLimitsTest {
    private static final Map<String, Object> NONE = Map.of();
    private static final int EXCHANGES = 500;

    private final BatchClient client = new BatchClient();

    /** Each key of a message to {@code x0} is looked up in every exchange, and the message ends in the queue {@code q}. */
    private void declareChain() {
        for (int i = 0; i < EXCHANGES; i++) {
            client.exchange(
                    "x" + i, "direct", Map.of("alternate-exchange", i + 1 < EXCHANGES ? "x" + (i + 1) : "last"));
        }
        client.exchange("last", "fanout", NONE)
                .queue("q", NONE)
                .bind("q", "last", "", NONE)
                .send();
    }

    private static Map<String, Object> copies(int keys, String prefix) {
        return Map.of("CC", IntStream.range(0, keys).mapToObj(i -> prefix + i).toList());
    }

    @Test
    void aMessageWhoseRoutingTakesTooManyStepsClosesItsChannel() {
        declareChain();

        client.publish("x0", "", copies(500, "k"))
                .publish("x0", "", copies(5_000, "k"))
                .send();

        assertThat(client.ready("q")).isOne();
        assertThat(client.errors()).singleElement().asString().contains("channel 1", "more than 1000000 steps");
        assertThat(client.connection.isClosed()).isFalse();
    }

    @Test
    void manyCostlyMessagesAreDecodedInSeveralTurns() {
        declareChain();
        for (int i = 0; i < 20; i++) {
            client.publish("x0", "", copies(500, "k"));
        }

        client.connection.receiveUnsettled(client.take());

        assertThat(client.connection.machine().hasYielded()).isTrue();
        assertThat(client.connection.unreadBytes()).isPositive();
        client.broker.settle();
        assertThat(client.ready("q")).isEqualTo(20);
    }

    @Test
    void theCostlyMessagesOfAClientThatHasLeftStillArrive() {
        declareChain();
        for (int i = 0; i < 20; i++) {
            client.publish("x0", "", copies(500, "k"));
        }

        client.connection.receiveUnsettled(client.take());
        client.connection.hangUp();
        client.broker.advance(1_000);

        assertThat(client.ready("q")).isEqualTo(20);
    }

    @Test
    void deadLettersWhoseRoutingTakesTooManyStepsWaitUntilTheyCanBeRouted() {
        declareChain();
        client.queue("dying", Map.of("x-dead-letter-exchange", "x0", "x-message-ttl", 0));
        for (int i = 0; i < 5; i++) {
            client.publish("", "dying", copies(5_000, "k"));
        }
        client.send().broker.advance(5_000);
        assertThat(client.ready("q")).isZero();

        client.bind("q", "x0", "dying", NONE).send().broker.advance(2_000);

        assertThat(client.ready("q")).isEqualTo(5);
    }

    @Test
    void deadLettersWithLargeHeadersLeaveInSeveralTurns() {
        client.queue("dead", NONE)
                .queue("dying", Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
        for (int i = 0; i < 10; i++) {
            client.publish("", "dying", Map.of("trace", "x".repeat(60_000)));
            client.add(new Method.BasicGet("dying", false));
        }
        client.send();
        QueuePort dead = client.broker.vhost().requireQueue("dead").port();

        client.connection.receiveUnsettled(
                client.add(new Method.BasicNack(10, true, false)).take());

        long arrived = 0;
        do {
            assertThat(dead.figures().ready() - arrived)
                    .as("dead letters of one turn")
                    .isLessThanOrEqualTo(2);
            arrived = dead.figures().ready();
        } while (client.broker.step());
        assertThat(arrived).isEqualTo(10);
    }

    @Test
    void aCostlyCommitRunsInSeveralTurns() {
        declareChain();
        client.add(new Method.TxSelect());
        for (int i = 0; i < 60; i++) {
            client.publish("x0", "", copies(500, "k"));
        }

        client.queue("new", NONE).bind("new", "x0", "new", NONE).send();
        client.connection.written().clear();

        client.connection.receiveUnsettled(client.add(new Method.TxCommit()).take());

        assertThat(client.broker.vhost().exchange("x0").counters().in())
                .as("messages sent in the first turn")
                .isBetween(1L, 10L);
        client.broker.settle();
        assertThat(client.ready("q")).isEqualTo(60);
        assertThat(client.errors()).isEmpty();
        assertThat(client.connection.written().isReadable()).as("commit-ok").isTrue();
    }

    @Test
    void aCommitWhoseLaterMessageCannotBeRoutedIsReportedAsPartial() {
        declareChain();
        client.bind("q", "x0", "direct", NONE).add(new Method.TxSelect());
        for (int i = 0; i < 10; i++) {
            client.publish("x0", "", copies(500, "k"));
        }
        client.publish("x0", "direct", copies(5_000, "k"));

        client.add(new Method.QueueUnbind("q", "x0", "direct", FieldTable.EMPTY))
                .add(new Method.QueueDelete("q", false, false, true))
                .queue("other", NONE)
                .bind("other", "last", "", NONE)
                .add(new Method.TxCommit())
                .send();

        assertThat(client.ready("other")).isBetween(1, 10);
        assertThat(client.connection.written().toString(ISO_8859_1)).contains("partial tx completion");
    }

    @Test
    void largeHeadersGoToThousandsOfQueues() {
        for (int i = 0; i < 5_000; i++) {
            client.queue("q" + i, NONE).bind("q" + i, "amq.fanout", "", NONE);
        }

        client.publish("amq.fanout", "", Map.of("h", "x".repeat(120_000))).send();

        assertThat(client.errors()).isEmpty();
        assertThat(client.ready("q4999")).isOne();
    }

    @Test
    void onlyTheLargestHeadersMayNotPassAThousandExchangesThatReadThem() {
        client.queue("q", NONE).bind("q", "amq.fanout", "", NONE);
        for (int i = 0; i < 1_000; i++) {
            client.exchange("h" + i, "headers", NONE)
                    .add(new Method.ExchangeBind("h" + i, "amq.fanout", "", true, FieldTable.EMPTY));
        }

        client.publish("amq.fanout", "", Map.of("h", "x".repeat(30_000)))
                .publish("amq.fanout", "", Map.of("h", "x".repeat(100_000)))
                .send();

        assertThat(client.ready("q")).isOne();
        assertThat(client.errors()).singleElement().asString().contains("headers", "more than 10000000 steps");
    }

    @Test
    void aTopicPermissionThatBacktracksIsNotTriedWithEveryCopy() {
        TopicPermission slow = TopicPermission.of("guest", SteppedBroker.VHOST, "^(.*.*.*z|a)", ".*");
        client.administer(new Command.SetTopicPermission(SteppedBroker.VHOST, "guest", "amq.topic", slow));
        client.queue("q", NONE).bind("q", "amq.topic", "#", NONE);

        client.publish("amq.topic", "a", copies(2, "a".repeat(60)))
                .publish("amq.topic", "a", copies(1_500, "a".repeat(60)))
                .send();

        assertThat(client.ready("q")).isOne();
        assertThat(client.errors()).singleElement().asString().contains("ACCESS_REFUSED");
    }

    @Test
    void aConsumerBeyondTheChannelsLimitClosesTheConnection() {
        BatchClient limited =
                new BatchClient(new ConnectionSettings(131_072, 10, 60, 1 << 20, 10_000, 30_000, 0, false, 2));
        limited.queue("q", NONE).consume("q", "a").consume("q", "b").send();
        assertThat(limited.errors()).isEmpty();

        limited.consume("q", "c").send();

        assertThat(limited.errors())
                .singleElement()
                .asString()
                .contains("NOT_ALLOWED - reached maximum (2) of consumers per channel");
    }
}
