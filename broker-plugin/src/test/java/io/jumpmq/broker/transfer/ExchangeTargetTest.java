package io.jumpmq.broker.transfer;

import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.ExchangeTarget;
import io.jumpmq.broker.Firehose;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.ring.RingState;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests what an {@link ExchangeTarget} adds to its {@link QueueTarget}. Each message's original key is "m". */
class ExchangeTargetTest extends TransferScenario {
    private ExchangeTarget target;
    private Transfer transfer;

    /** Transfers a message to an exchange, with a new routing key. */
    private void send(String exchange, String key) {
        target = new ExchangeTarget(
                new Firehose(node.broker(), loop, node.vhost(), "shovel", 1, "guest"),
                node.broker().backpressure().pacing(loop),
                /* isCopy= */ true,
                delivery -> new Message(
                        exchange,
                        key.getBytes(UTF_8),
                        delivery.message().header(),
                        delivery.message().body()));
        transfer = new Transfer(IDLE_SOURCE, target, Transfer.UNLIMITED, this);
        run(transfer::start);
        run(() -> transfer.offer(new Delivery(message("m"), 1, 1, 0, 0)));
    }

    private void bindTo(String exchange, String key) {
        command(new Command.Bind(
                VHOST,
                exchange,
                DestinationKind.QUEUE,
                "q",
                key,
                FieldTable.EMPTY,
                node.broker().operator()));
    }

    @ParameterizedTest
    @CsvSource({"false, 1", "true, 0"})
    void aMessageThatWaitsForAnAlarmIsSentAfterItUnlessTheTargetHasStopped(boolean stops, int arrived) {
        declare(Map.of());
        node.broker().memory().limit(0);
        send("", "q");
        if (stops) {
            run(target::stop);
        }

        run(() -> node.broker().memory().limit(1 << 26));

        assertThat(drain()).hasSize(arrived);
    }

    static Stream<Arguments> keys() {
        return Stream.of(
                Arguments.of(Map.of(), "q"),
                Arguments.of(Map.of("x-queue-type", "elastic"), "m"),
                Arguments.of(Map.of("x-queue-type", "elastic", "x-hash-header", "h"), "q"));
    }

    @ParameterizedTest
    @MethodSource("keys")
    void aMessageKeepsItsKeyOnlyInAQueueThatHashesIt(Map<String, Object> arguments, String key) {
        declare(arguments);
        send("", "q");
        assertThat(get(true).message().routingKeyText()).isEqualTo(key);
    }

    @Test
    void itCountsRoutedAndUnroutableMessagesAsAChannelDoes() {
        declare(Map.of());
        ChannelCounters counters = node.broker().counters().channels(loop, node.vhost());

        send("", "q");
        send("", "q");
        send("", "missing");

        assertThat(events).containsExactly(UNROUTABLE);
        assertThat(counters.published()).isEqualTo(3);
        assertThat(counters.messagesRouted()).isEqualTo(2);
        assertThat(counters.dropped() + counters.returned()).isOne();
    }

    @Test
    void aRingCountsAMessageOnceAlthoughItIsSentAgain() {
        declare(Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
        command(new Command.DeclareExchange(
                VHOST,
                "ring",
                "x-consistent-hash",
                true,
                false,
                false,
                FieldTable.EMPTY,
                node.broker().operator()));
        bindTo("ring", "1");
        RingState<RingMember> ring = Rings.require(node.vhost(), "ring").state();
        send("ring", "k");

        run(transfer::retry);
        run(transfer::retry);

        assertThat(events).hasSize(3);
        assertThat(ring.destinationOf(0).routed().total()).isOne();
    }

    @Test
    void theFirehoseTracesItsPublishes() {
        declare(Map.of());
        bindTo("amq.rabbitmq.trace", "publish.#");
        node.vhost().trace("node");

        send("amq.direct", "unbound");

        assertThat(get(true).message().routingKeyText()).isEqualTo("publish.amq.direct");
    }
}
