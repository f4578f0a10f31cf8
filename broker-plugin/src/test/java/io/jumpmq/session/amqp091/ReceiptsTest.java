package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.EncodedProperties;
import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.broker.request.RefusedRequests;
import io.jumpmq.broker.request.RequestResult;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests that name their delivery by a receipt, as clients see them. */
class ReceiptsTest {
    private static final Map<String, Object> ELASTIC = Map.of("x-queue-type", "elastic", "x-consumer-timeout", 10_000);
    private static final String CONFIRMED = "basic.ack";
    private static final int MAX_PAYLOAD = FrameWriter.payloadMax(ConnectionSettings.DEFAULT.frameMaxBytes());

    private final SteppedBroker broker = new SteppedBroker();
    private final Peer worker = new Peer();
    private final Peer sender = new Peer();

    /** A connection with two channels. The second is in confirm mode, and publishes. */
    private final class Peer {
        final SteppedClient client = broker.connect(ConnectionSettings.DEFAULT);

        /** The headers of its deliveries. */
        final List<FieldTable> headers = new ArrayList<>();

        long lastConfirmed;

        Peer() {
            client.receive(ByteBufUtil.getBytes(SteppedClient.opening()));
            client.written().clear();
            send(2, new Method.ChannelOpen());
            send(2, new Method.ConfirmSelect(false));
        }

        List<String> send(int channel, Method method) {
            ByteBuf out = Unpooled.buffer();
            FrameWriter.method(out, channel, method);
            return send(out);
        }

        List<String> send(ByteBuf frames) {
            client.receive(ByteBufUtil.getBytes(frames));
            return heard();
        }

        List<String> publish(String exchange, String key, Map<String, Object> with) {
            return send(publishing(2, exchange, key, with));
        }

        List<String> request(String verb, Object receipt, Object millis) {
            return publish("amq.delivery", verb, Map.of("receipt", receipt, "ms", millis));
        }

        List<String> consume(boolean noAck, Map<String, Object> arguments) {
            send(1, new Method.BasicQos(0, 100, false));
            return send(1, new Method.BasicConsume("q", "", false, noAck, false, false, FieldTable.of(arguments)));
        }

        String receipt(int delivery) {
            return headers.get(delivery).text("x-receipt");
        }

        List<String> heard() {
            List<String> heard = new ArrayList<>();
            FrameReader reader = new FrameReader(0);
            Method last = null;
            while (reader.next(client.written())) {
                ByteBuf payload = client.written().slice(reader.payloadIndex(), reader.payloadLength());
                if (reader.type() == FrameReader.METHOD) {
                    last = Method.read(payload);
                    heard.add(describe(last));
                    if (last instanceof Method.BasicAck ack) {
                        lastConfirmed = Math.max(lastConfirmed, ack.deliveryTag());
                    }
                } else if (reader.type() == FrameReader.HEADER && !(last instanceof Method.BasicReturn)) {
                    assertThat(reader.payloadLength()).isLessThanOrEqualTo(MAX_PAYLOAD);
                    headers.add(EncodedProperties.headers(ByteBufUtil.getBytes(payload.skipBytes(12))));
                }
            }
            return heard;
        }
    }

    private static ByteBuf publishing(int channel, String exchange, String key, Map<String, Object> headers) {
        return publishing(channel, exchange, key, encoded(headers));
    }

    private static ByteBuf publishing(int channel, String exchange, String key, byte[] properties) {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.method(out, channel, new Method.BasicPublish(exchange, key, true, false));
        FrameWriter.content(out, channel, properties, new byte[0], 0);
        return out;
    }

    private static byte[] encoded(Map<String, Object> headers) {
        return PropertiesCodec.encode(MessageProperties.NONE.with(FieldTable.of(headers)));
    }

    /** Headers that leave this many bytes of their frame free. */
    private static Map<String, Object> leaving(int freeBytes) {
        int usedBytes = FrameWriter.headerLength(encoded(Map.of("pad", ""))) - FrameReader.OVERHEAD;
        return Map.of("pad", "x".repeat(MAX_PAYLOAD - usedBytes - freeBytes));
    }

    private static String describe(Method method) {
        if (method instanceof Method.ChannelClose close) {
            return close.replyText();
        } else if (method instanceof Method.BasicReturn returned) {
            return returned.replyText();
        }
        return method instanceof Method.BasicDeliver delivery ? delivery.routingKey() : method.dottedName();
    }

    private void declare(Map<String, Object> arguments, String... keys) {
        sender.send(1, new Method.QueueDeclare("q", false, true, false, false, false, FieldTable.of(arguments)));
        sender.send(1, new Method.QueueBind("q", "amq.fanout", "", false, FieldTable.EMPTY));
        for (String key : keys) {
            sender.publish("amq.fanout", key, Map.of());
        }
    }

    private List<String> after(long millis) {
        broker.advance(millis);
        return worker.heard();
    }

    private List<RefusedRequests.Refusals> problems() {
        return broker.broker().refusedRequests().repeatedMistakes(broker.loop().nowMillis());
    }

    @ParameterizedTest
    @ValueSource(strings = {"postpone", "back-off"})
    void anotherConnectionDelaysADeliveryWhoseRequeueIsThenIgnored(String verb) {
        declare(ELASTIC, "a");
        worker.consume(false, Map.of());
        for (int round = 1; round <= 2; round++) {
            assertThat(sender.request(verb, worker.receipt(round - 1), 5_000)).containsExactly(CONFIRMED);
            assertThat(worker.send(1, new Method.BasicNack(round, false, true))).isEmpty();
            assertThat(after(4_000)).isEmpty();
            assertThat(after(2_000)).containsExactly("a");
            assertThat(worker.headers.get(round).get("x-postponed-count")).isEqualTo(round);
            assertThat(worker.headers.get(round).get("x-delivery-count")).isIn(null, 0L);
        }
        assertThat(worker.headers.get(0).has("x-postponed-count")).isFalse();
        sender.request("postpone", worker.receipt(2), 0);
        after(1_000);
        assertThat(worker.headers.get(3).has("x-postponed-until")).isFalse();
        assertThat(List.of(worker.receipt(0), worker.receipt(1), worker.receipt(2)))
                .doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 30, 60, 100, 150, 300, 600})
    void theBrokersHeadersNeverMakeADeliveryExceedItsFrame(int freeBytes) {
        declare(Map.of("x-queue-type", "elastic", "x-dead-letter-exchange", "amq.fanout"));
        sender.publish("amq.fanout", "a", leaving(freeBytes));
        worker.consume(false, Map.of());

        // The frame may have no room for a receipt, so the test derives it from that of the next delivery.
        sender.publish("amq.fanout", "b", Map.of());
        worker.send(1, new Method.BasicAck(2, false));
        Receipt next = Receipt.parse(worker.headers.remove(1).get("x-receipt"));
        sender.request("postpone", new Receipt(next.node(), next.holder(), 1).toString(), 1_000);
        worker.send(1, new Method.BasicNack(1, false, true));
        assertThat(after(2_000)).containsExactly("a");
        worker.send(1, new Method.BasicNack(3, false, true));
        assertThat(after(5_000)).containsExactly("a");
        assertThat(worker.send(1, new Method.BasicNack(4, false, false))).containsExactly("a");

        assertThat(worker.headers).hasSize(4).allMatch(headers -> headers.has("pad"));
        assertThat(worker.headers.get(1).has("x-postponed-count")).isEqualTo(freeBytes >= 100);
        assertThat(worker.headers.get(3).has("x-death")).isEqualTo(freeBytes >= 150);
        assertThat(worker.headers.get(3).has("x-receipt")).isEqualTo(freeBytes == 600);
    }

    @Test
    void aRequestIsRefusedIfItsReplyAddressWouldExceedTheFrame() {
        declare(Map.of());
        String pseudoQueue = "amq.rabbitmq.reply-to";
        sender.send(2, new Method.BasicConsume(pseudoQueue, "", false, true, false, false, FieldTable.EMPTY));
        byte[] properties = EncodedProperties.withReplyTo(encoded(leaving(30)), pseudoQueue);

        assertThat(sender.send(publishing(2, "amq.fanout", "a", properties)))
                .singleElement()
                .asString()
                .contains("PRECONDITION_FAILED", "frame_max");
    }

    @Test
    void aRequestOnAnotherChannelPrecedesTheNackThatFollowsItAtOnce() {
        declare(ELASTIC, "a");
        worker.consume(false, Map.of());
        ByteBuf frames = publishing(2, "amq.delivery", "postpone", Map.of("receipt", worker.receipt(0), "ms", 60_000));
        FrameWriter.method(frames, 1, new Method.BasicNack(1, true, true));
        assertThat(worker.send(frames)).containsExactly(CONFIRMED);
        assertThat(after(59_000)).isEmpty();
        assertThat(after(2_000)).containsExactly("a");
    }

    @Test
    void anotherConnectionExtendsADeliveryOfATransaction() {
        declare(ELASTIC, "a");
        worker.send(1, new Method.TxSelect());
        worker.consume(false, Map.of());
        assertThat(sender.request("extend", worker.receipt(0), 60_000)).containsExactly(CONFIRMED);
        assertThat(after(59_000)).isEmpty();
        assertThat(after(2_000)).singleElement().asString().contains("timed out");
    }

    /** Afterwards the worker still holds its deliveries, and each request that reaches the queue is returned. */
    private void deleteQueue() {
        sender.send(1, new Method.QueueDelete("q", false, false, false));
        worker.heard();
    }

    @Test
    void eachExtensionReachesTheQueueOnceThePreviousOneIsAnswered() {
        declare(ELASTIC, "a");
        worker.consume(false, Map.of());
        assertThat(sender.request("extend", worker.receipt(0), 60_000)).containsExactly(CONFIRMED);
        deleteQueue();

        for (int i = 0; i < 2; i++) {
            assertThat(sender.request("extend", worker.receipt(0), 60_000))
                    .containsExactly("NO_ROUTE - " + RequestResult.TAKEN_BACK.cause(), CONFIRMED);
        }
    }

    @ParameterizedTest
    @CsvSource({"extend, 0, 1", "extend, 1, 2", "postpone, 0, 2", "back-off, 0, 2"})
    void anUnansweredExtensionKeepsOnlyItsOwnRepeatFromTheQueue(String verb, int delivery, int reachingTheQueue) {
        declare(ELASTIC, "a", "b");
        worker.consume(false, Map.of());
        deleteQueue();

        assertThat(requestAtOnce(1_000, verb, delivery, 1_000))
                .filteredOn(heard -> heard.startsWith("NO_ROUTE - the queue"))
                .hasSize(reachingTheQueue);
    }

    /** Extends the first delivery, and sends a second request before the queue can answer. */
    private List<String> requestAtOnce(long firstMillis, String verb, int delivery, long millis) {
        return worker.send(Unpooled.wrappedBuffer(
                publishing(2, "amq.delivery", "extend", Map.of("receipt", worker.receipt(0), "ms", firstMillis)),
                publishing(2, "amq.delivery", verb, Map.of("receipt", worker.receipt(delivery), "ms", millis))));
    }

    @Test
    void aRepeatThatIsKeptFromTheQueueIsConfirmedAndStillReplacesTheTimeout() {
        declare(ELASTIC, "a");
        worker.consume(false, Map.of());

        assertThat(requestAtOnce(20_000, "extend", 0, 60_000)).containsOnly(CONFIRMED);
        assertThat(worker.lastConfirmed).isEqualTo(2);
        assertThat(after(59_000)).isEmpty();
        assertThat(after(2_000)).singleElement().asString().contains("timed out", "60000 ms");
    }

    @Test
    void aPostponementFreesItsPlaceUnderAGlobalPrefetchLimit() {
        declare(Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 1_000), "a", "b");
        worker.send(1, new Method.BasicQos(0, 1, true));
        FieldTable withReceipts = FieldTable.of(Map.of("x-receipts", true));
        assertThat(worker.send(1, new Method.BasicConsume("q", "", false, false, false, false, withReceipts)))
                .containsExactly("basic.consume-ok", "a");

        sender.request("postpone", worker.receipt(0), 60_000);

        assertThat(worker.heard()).containsExactly("b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"extend", "postpone"})
    void aRequestShowsThatTheWorkerHasPassedAnEarlierDelivery(String verb) {
        declare(ELASTIC, "hangs", "reached");
        worker.consume(false, Map.of());
        sender.request(verb, worker.receipt(1), 60_000);

        assertThat(after(13_000)).containsExactly("hangs");
    }

    @Test
    void inATransactionARequestTakesEffectAtTheCommit() {
        declare(ELASTIC, "a");
        worker.consume(false, Map.of());
        sender.send(1, new Method.TxSelect());
        sender.send(publishing(1, "amq.delivery", "postpone", Map.of("receipt", worker.receipt(0), "ms", 0)));
        assertThat(after(1_000)).isEmpty();
        assertThat(sender.send(1, new Method.TxCommit())).containsExactly("tx.commit-ok");
        assertThat(after(1_000)).containsExactly("a");
    }

    @Test
    void theReceiptOfAClosedChannelDoesNotNameItsSuccessorsDelivery() {
        declare(ELASTIC, "a");
        worker.consume(false, Map.of());
        worker.send(1, new Method.ChannelClose(200, "", 0, 0));
        worker.send(1, new Method.ChannelOpen());
        worker.consume(false, Map.of());
        after(5_000);

        for (int i = 0; i < 5; i++) {
            assertThat(worker.request("postpone", worker.receipt(0), 0))
                    .containsExactly("NO_ROUTE - " + RequestResult.UNKNOWN_RECEIPT.cause(), CONFIRMED);
        }
        assertThat(after(1_000)).isEmpty();
        assertThat(worker.headers).hasSize(2);
        assertThat(problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "1",
                "None",
                "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
                "________________________________________/__"
            })
    void anUnknownReceiptIsReturnedAndClosesNoChannel(String receipt) {
        declare(ELASTIC, "a");
        worker.consume(false, Map.of());
        List<String> heard = worker.request("postpone", receipt, 0);
        assertThat(heard).hasSize(2).endsWith(CONFIRMED);
        assertThat(heard.get(0)).startsWith("NO_ROUTE").contains("receipt");
        assertThat(after(1_000)).isEmpty();
    }

    @Test
    void aQueueWithoutDelayedRetryGivesReceiptsOnRequestAndNacksAPostponement() {
        declare(Map.of(), "a");
        worker.consume(false, Map.of("x-receipts", true));
        assertThat(sender.request("extend", worker.receipt(0), 1_000_000)).containsExactly(CONFIRMED);
        assertThat(worker.request("postpone", worker.receipt(0), 0))
                .containsExactly("NO_ROUTE - " + RequestResult.NO_DELAYED_RETRY.cause(), "basic.nack");
        assertThat(worker.send(1, new Method.BasicAck(1, false))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "classic, , false, false",
        "quorum, true, false, true",
        "elastic, , false, true",
        "elastic, false, false, false",
        "elastic, true, true, false"
    })
    void aCopiedReceiptNeverReachesAConsumer(String type, String wants, boolean noAck, boolean getsOne) {
        String copied = new Receipt(NodeId.of(1, 2), 3, 4).toString();
        declare(Map.of("x-queue-type", type));
        sender.publish("amq.fanout", "a", Map.of("x-receipt", copied, "own", "kept"));
        worker.consume(noAck, wants == null ? Map.of() : Map.of("x-receipts", wants));

        assertThat(worker.headers.get(0).text("own")).isEqualTo("kept");
        assertThat(new String(worker.headers.get(0).encoded(), UTF_8)).doesNotContain(copied);
        assertThat(Receipt.parse(worker.receipt(0)) != null).isEqualTo(getsOne);
    }

    @Test
    void anApplicationsOwnHeaderOfTheSameNameIsKeptIfReceiptsAreOff() {
        declare(ELASTIC);
        sender.publish("amq.fanout", "a", Map.of("x-receipt", "invoice-17"));
        worker.consume(false, Map.of("x-receipts", false));
        assertThat(worker.receipt(0)).isEqualTo("invoice-17");
    }

    @Test
    void basicGetHasAReceiptToo() {
        declare(ELASTIC, "a");
        worker.send(1, new Method.BasicGet("q", false));
        assertThat(sender.request("postpone", worker.receipt(0), 5_000)).containsExactly(CONFIRMED);
        assertThat(worker.send(1, new Method.BasicGet("q", false))).containsExactly("basic.get-empty");
    }

    @Test
    void aCountThatAPublisherHasCopiedStartsAgain() {
        declare(ELASTIC);
        sender.publish("amq.fanout", "a", Map.of("x-postponed-count", 9));
        worker.consume(false, Map.of());
        sender.request("postpone", worker.receipt(0), 0);
        after(1_000);
        assertThat(worker.headers)
                .extracting(headers -> headers.get("x-postponed-count"))
                .containsExactly(null, 1);
    }

    @Test
    void badValuesGetAnErrorAndLoseNothing() {
        declare(ELASTIC, "a");
        assertThat(new Peer().consume(false, Map.of("x-receipts", "please")))
                .singleElement()
                .asString()
                .contains("x-receipts", "true or false");
        worker.consume(false, Map.of());
        assertThat(sender.request("postpone", worker.receipt(0), "soon"))
                .singleElement()
                .asString()
                .startsWith("PRECONDITION_FAILED")
                .contains("'ms'");
        assertThat(new Peer().publish("amq.delivery", "postpone", Map.of("ms", 5)))
                .singleElement()
                .asString()
                .contains("x-receipt");
        assertThat(new Peer().request("postpone", worker.receipt(0), 0)).containsExactly(CONFIRMED);
        assertThat(after(1_000)).containsExactly("a");
    }

    @Test
    void postponingAfterTheSettlementBecomesAProblemButALateExtensionDoesNot() {
        declare(ELASTIC, "a");
        worker.consume(false, Map.of());
        worker.send(1, new Method.BasicAck(1, false));
        for (int i = 0; i < 3; i++) {
            assertThat(problems()).isEmpty();
            sender.request("extend", worker.receipt(0), 1);
            sender.request("postpone", worker.receipt(0), 1);
        }
        assertThat(problems())
                .singleElement()
                .satisfies(one -> assertThat(one.count()).isEqualTo(3));

        RefusedRequests refused = broker.broker().refusedRequests();
        assertThat(refused.takeUnlogged(broker.loop().nowMillis())).hasSize(2);
        sender.request("postpone", worker.receipt(0), 1);
        assertThat(refused.takeUnlogged(broker.loop().nowMillis())).isEmpty();
        after(RefusedRequests.QUIET_MILLIS);
        assertThat(refused.takeUnlogged(broker.loop().nowMillis()))
                .extracting(RefusedRequests.Refusals::count)
                .containsExactly(1L);
        assertThat(problems()).isEmpty();
    }
}
