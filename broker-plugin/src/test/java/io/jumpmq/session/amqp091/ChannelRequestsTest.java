package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.EncodedProperties;
import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.security.Permission;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Publishes to {@code amq.delivery}, as a client sees them. */
class ChannelRequestsTest {
    private static final Map<String, Object> ELASTIC = Map.of("x-queue-type", "elastic", "x-consumer-timeout", 10_000);

    private final SteppedBroker broker = new SteppedBroker();
    private final Map<Long, Object> receiptsByTag = new HashMap<>();
    private SteppedClient client = connect();

    private SteppedClient connect() {
        SteppedClient connected = broker.connect(ConnectionSettings.DEFAULT);
        connected.receive(ByteBufUtil.getBytes(SteppedClient.opening()));
        connected.written().clear();
        return connected;
    }

    /** Declares a queue with one message for each key, and consumes from it. */
    private void consume(Map<String, Object> arguments, String... keys) {
        send(new Method.QueueDeclare("q", false, true, false, false, false, FieldTable.of(arguments)));
        send(new Method.QueueBind("q", "amq.fanout", "", false, FieldTable.EMPTY));
        for (String key : keys) {
            publish("amq.fanout", key, Map.of());
        }
        send(new Method.BasicQos(0, 2_000, false));
        FieldTable receipts = FieldTable.of(Map.of("x-receipts", true));
        assertThat(send(new Method.BasicConsume("q", "", false, false, false, false, receipts)))
                .hasSize(1 + keys.length);
    }

    private List<String> send(Method method) {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.method(out, 1, method);
        client.receive(ByteBufUtil.getBytes(out));
        return heard();
    }

    private List<String> publish(String exchange, String key, Map<String, Object> headers) {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.method(out, 1, new Method.BasicPublish(exchange, key, true, false));
        FrameWriter.content(
                out, 1, PropertiesCodec.encode(MessageProperties.NONE.with(FieldTable.of(headers))), new byte[0], 0);
        client.receive(ByteBufUtil.getBytes(out));
        return heard();
    }

    private List<String> request(String verb, long tag, Object millis) {
        return publish("amq.delivery", verb, Map.of("receipt", receiptsByTag.get(tag), "ms", millis));
    }

    private List<String> ack(long tag) {
        return send(new Method.BasicAck(tag, false));
    }

    private List<String> after(long millis) {
        for (long left = millis; left > 0; left -= 500) {
            broker.advance(500);
        }
        return heard();
    }

    private List<String> heard() {
        List<String> heard = new ArrayList<>();
        FrameReader reader = new FrameReader(0);
        Method last = null;
        while (reader.next(client.written())) {
            ByteBuf payload = client.written().slice(reader.payloadIndex(), reader.payloadLength());
            if (reader.type() == FrameReader.METHOD) {
                last = Method.read(payload);
                heard.add(describe(last));
            } else if (reader.type() == FrameReader.HEADER && last instanceof Method.BasicDeliver delivery) {
                FieldTable headers = EncodedProperties.headers(ByteBufUtil.getBytes(payload.skipBytes(12)));
                receiptsByTag.put(delivery.deliveryTag(), headers.get("x-receipt"));
            }
        }
        return heard;
    }

    private static String describe(Method method) {
        if (method instanceof Method.ChannelClose close) {
            return close.replyText();
        } else if (method instanceof Method.BasicReturn returned) {
            return returned.replyText();
        }
        return method instanceof Method.BasicDeliver delivery ? delivery.routingKey() : method.dottedName();
    }

    private long messages() {
        QueueFigures figures = broker.vhost().requireQueue("q").port().figures();
        return (long) figures.ready() + figures.unacknowledged();
    }

    private void administer(Command command) {
        var done = broker.broker().commands().administer(List.of(command));
        broker.settle();
        assertThat(done).isCompleted();
    }

    // Extending.

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum", "elastic"})
    void anExtensionReplacesTheTimeoutAlsoOfThePrefetchedDeliveries(String type) {
        consume(Map.of("x-queue-type", type, "x-consumer-timeout", 10_000), "long", "prefetched");
        after(9_000);
        assertThat(request("extend", 1, 60_000)).isEmpty();
        assertThat(after(59_000)).isEmpty();
        ack(1);
        assertThat(after(9_000)).isEmpty();
        assertThat(after(2_000)).singleElement().asString().contains("timed out");
    }

    @Test
    void theNextDeliveryTimesOutPromptlyIfAnExtendedJobEndsEarly() {
        consume(ELASTIC, "long", "prefetched");
        request("extend", 1, 600_000);
        after(15_000);
        ack(1);
        assertThat(after(9_000)).isEmpty();
        assertThat(after(2_000)).singleElement().asString().contains("timed out");
    }

    /** Declares an elastic queue whose key is a header, and consumes from it. A concurrency of 0 is not stated. */
    private void subscribe(String queue, int concurrency) {
        FieldTable arguments = FieldTable.of(ELASTIC).with("x-hash-header", "key");
        send(new Method.QueueDeclare(queue, false, true, false, false, false, arguments));
        FieldTable stated = concurrency == 0 ? FieldTable.EMPTY : FieldTable.of(Map.of("x-concurrency", concurrency));
        send(new Method.BasicConsume(queue, "", false, false, false, false, stated));
    }

    private void deliver(String queue, String key) {
        assertThat(publish("", queue, Map.of("key", key))).containsExactly(queue);
    }

    @ParameterizedTest
    @CsvSource({"10, 10", "10, 0", "0, 10"})
    void anExtensionDoesNotSuspendTheTimeoutOfADeliveryWithAnotherHandler(int ofLong, int ofShort) {
        subscribe("long", ofLong);
        subscribe("short", ofShort);
        deliver("long", "a");
        request("extend", 1, 3_600_000);
        deliver("short", "a");
        assertThat(after(9_000)).isEmpty();
        assertThat(after(2_000)).singleElement().asString().contains("timed out");
    }

    @Test
    void consumersThatStateNoConcurrencyShareOneHandler() {
        subscribe("long", 0);
        subscribe("short", 0);
        deliver("long", "a");
        request("extend", 1, 3_600_000);
        deliver("short", "a");
        assertThat(after(60_000)).isEmpty();
        ack(1);
        assertThat(after(9_000)).isEmpty();
        assertThat(after(2_000)).singleElement().asString().contains("timed out");
    }

    @Test
    void aDeliveryWaitsOnlyWhileExtendedOnesOccupyAllHandlersOfItsConsumer() {
        subscribe("q", 2);
        int warmUp = 40; // Quick jobs raise the delivery window above the concurrency.
        for (int tag = 1; tag <= warmUp; tag++) {
            deliver("q", "quick");
            ack(tag);
        }
        List.of("a", "b", "c").forEach(key -> deliver("q", key));
        request("extend", warmUp + 1, 3_600_000);
        request("extend", warmUp + 2, 3_600_000);
        assertThat(after(60_000)).isEmpty();
        ack(warmUp + 2);
        assertThat(after(9_000)).isEmpty();
        request("extend", warmUp + 1, 3_600_000);
        assertThat(after(2_000)).singleElement().asString().contains("timed out");
    }

    @Test
    void aDeliveryTimesOutWhenItsExtensionEndsWhichAnOperatorPolicyBounds() {
        administer(new Command.SetPolicy(
                SteppedBroker.VHOST,
                Policy.of("p", "q", Policy.Target.QUEUES, 0, Map.of("consumer-timeout", 20_000), true)));
        consume(ELASTIC, "long");
        request("extend", 1, "600000");
        assertThat(after(19_000)).isEmpty();
        assertThat(after(2_000)).singleElement().asString().contains("timed out", "20000 ms");
    }

    @Test
    void anExtensionDoesNotShieldAnEarlierDeliveryThatHangs() {
        consume(ELASTIC, "hangs", "long");
        request("extend", 2, 600_000);
        assertThat(after(13_000)).containsExactly("hangs");
        assertThat(request("extend", 1, 600_000)).containsExactly("NO_ROUTE - the delivery has timed out");
    }

    // Postponing and backing off.

    @ParameterizedTest
    @ValueSource(strings = {"postpone", "back-off"})
    void laterSettlementsOfItsTagAreIgnored(String verb) {
        consume(ELASTIC, "a", "b", "c");
        send(new Method.ConfirmSelect(false));
        assertThat(request(verb, 2L, 5_000.0)).containsExactly("basic.ack");
        assertThat(ack(2)).isEmpty();
        assertThat(send(new Method.BasicReject(2, false))).isEmpty();
        assertThat(send(new Method.BasicAck(2, true))).isEmpty();
        ack(3);
        assertThat(messages()).isOne();
        assertThat(request(verb, 2, 60_000))
                .containsExactly("NO_ROUTE - the delivery was already settled", "basic.ack");
        assertThat(after(4_500)).isEmpty();
        assertThat(after(500)).containsExactly("b");
        assertThat(ack(1)).containsExactly("PRECONDITION_FAILED - unknown delivery tag 1");
    }

    @Test
    void aChannelThatNeverSettlesItsPostponedTagsStillIgnoresTheOldest() {
        consume(
                Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 1_000),
                IntStream.range(0, 1_500).mapToObj(i -> "k" + i).toArray(String[]::new));
        IntStream.rangeClosed(1, 1_500).forEach(tag -> request("postpone", tag, 60_000));
        assertThat(ack(1)).isEmpty();
        assertThat(after(30_000)).isEmpty();
        assertThat(messages()).isEqualTo(1_500);
    }

    @Test
    void aRequestNeedsNoWritePermissionAndNoAlarmBlocksIt() {
        consume(ELASTIC, "a");
        administer(new Command.SetPermission(SteppedBroker.VHOST, "guest", Permission.of("^$", "^$", ".*")));
        broker.broker().memory().limit(0);
        after(2_000);
        assertThat(request("postpone", 1, 1_000)).isEmpty();
        assertThat(after(1_000)).containsExactly("a");
    }

    @Test
    void inATransactionARequestTakesEffectAtTheCommitAheadOfTheLaterAcknowledgement() {
        consume(ELASTIC, "a", "b");
        send(new Method.TxSelect());
        request("postpone", 1, 1_000);
        send(new Method.TxRollback());
        assertThat(after(2_000)).isEmpty();

        request("postpone", 1, 3_000);
        ack(1);
        ack(2);
        request("postpone", 2, 3_000);
        assertThat(after(4_000)).isEmpty();
        assertThat(send(new Method.TxCommit()))
                .containsExactly("NO_ROUTE - the delivery was already settled", "tx.commit-ok");
        assertThat(messages()).isOne();
        assertThat(after(2_500)).isEmpty();
        assertThat(after(500)).containsExactly("a");
    }

    @Test
    void anExtensionWithoutACommitHasNoEffect() {
        consume(ELASTIC, "a");
        send(new Method.TxSelect());
        request("extend", 1, 600_000);
        assertThat(after(12_000)).singleElement().asString().contains("timed out");
    }

    // Refusals.

    @ParameterizedTest
    @CsvSource({
        "later, 5, routing key",
        "postpone, -5, 'ms'",
        "back-off, soon, 'ms'",
        "extend, 0, above 0",
        "postpone, 1E999999999, 'ms'"
    })
    void aBadRequestClosesTheChannelAndRequeuesItsDeliveries(String verb, String millis, String cause) {
        consume(ELASTIC, "a");
        assertThat(request(verb, 1, millis))
                .singleElement()
                .asString()
                .startsWith("PRECONDITION_FAILED")
                .contains(cause);
        assertThat(broker.vhost().requireQueue("q").port().figures().ready()).isOne();
    }

    @Test
    void aQueueWithoutDelayedRetryRefusesAPostponement() {
        consume(Map.of("x-queue-type", "quorum"), "a");
        assertThat(request("postpone", 1, 5)).singleElement().asString().contains("need delayed retry");
    }

    @Test
    void theExchangeExistsButTakesNoBindingsAndIsNotListed() {
        consume(ELASTIC);
        assertThat(send(new Method.ExchangeDeclare(
                        "amq.delivery", "direct", true, true, false, false, false, FieldTable.EMPTY)))
                .containsExactly("exchange.declare-ok");
        assertThat(broker.vhost().exchanges())
                .noneMatch(exchange -> exchange.name().equals("amq.delivery"));
        assertThat(send(new Method.QueueBind("q", "amq.delivery", "extend", false, FieldTable.EMPTY)))
                .containsExactly("ACCESS_REFUSED - exchange 'amq.delivery' takes no bindings");
        client = connect();
        assertThat(send(new Method.ExchangeBind("amq.delivery", "amq.fanout", "", false, FieldTable.EMPTY)))
                .containsExactly("ACCESS_REFUSED - exchange 'amq.delivery' takes no bindings");
    }
}
