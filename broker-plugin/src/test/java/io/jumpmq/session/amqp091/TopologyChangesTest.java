package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.security.TopicPermission;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A client that pipelines declarations and bindings gets the same results as if it sent them one by one. */
class TopologyChangesTest {
    private final SlowCatalogLog log = new SlowCatalogLog();
    private final SteppedBroker broker = new SteppedBroker(log);
    private final SteppedClient client = broker.connect(ConnectionSettings.DEFAULT);

    @BeforeEach
    void open() {
        ByteBuf out = SteppedClient.opening();
        FrameWriter.method(out, 2, new Method.ChannelOpen());
        client.receive(ByteBufUtil.getBytes(out));
        answers();
    }

    private void send(int channel, Method... methods) {
        ByteBuf out = Unpooled.buffer();
        for (Method method : methods) {
            FrameWriter.method(out, channel, method);
        }
        client.receive(ByteBufUtil.getBytes(out));
    }

    private void commit() {
        log.commit();
        broker.settle();
    }

    /** The methods received since the last call, with their channels. */
    private List<String> answers() {
        List<String> all = new ArrayList<>();
        ByteBuf in = client.written();
        FrameReader reader = new FrameReader(0);
        while (reader.next(in)) {
            Method method = Method.read(in.slice(reader.payloadIndex(), reader.payloadLength()));
            String what = method instanceof Method.QueueDeclareOk ok ? " " + ok.queue() : "";
            all.add(reader.channel() + " " + method.dottedName() + what);
        }
        return all;
    }

    private static Method declare(String queue) {
        return declare(queue, false);
    }

    private static Method declare(String queue, boolean durable) {
        return new Method.QueueDeclare(queue, false, durable, false, false, false, FieldTable.EMPTY);
    }

    private static Method exchange(String name, String type) {
        return new Method.ExchangeDeclare(name, type, false, false, false, false, false, FieldTable.EMPTY);
    }

    private static Method bind(String queue, String exchange, String key) {
        return new Method.QueueBind(queue, exchange, key, false, FieldTable.EMPTY);
    }

    private boolean isThere(String queue) {
        return broker.vhost().queue(queue) != null;
    }

    @Test
    void commandsThatArriveWhileABatchAwaitsTheCatalogFormTheNextBatch() {
        send(1, exchange("e", "direct"), declare("a"), bind("", "e", "key"));
        assertThat(log.waiting()).containsExactly(3);
        send(1, declare("b"));
        send(2, declare("c"));
        assertThat(log.waiting()).as("one request at a time").containsExactly(3);
        commit();
        assertThat(answers()).containsExactly("1 exchange.declare-ok", "1 queue.declare-ok a", "1 queue.bind-ok");
        assertThat(log.waiting()).containsExactly(2);
        commit();
        assertThat(answers()).containsExactly("1 queue.declare-ok b", "2 queue.declare-ok c");
        assertThat(log.waiting()).isEmpty();
    }

    @Test
    void aRefusalDiscardsLaterCommandsOnlyOnItsChannel() {
        send(1, declare("first"));
        send(1, declare("a"), declare("a", true), declare("b"));
        send(2, declare("c"));
        send(1, declare("d"));
        commit();
        assertThat(log.waiting()).containsExactly(5);
        commit();
        assertThat(answers()).containsExactly("1 queue.declare-ok first", "1 queue.declare-ok a", "1 channel.close");
        assertThat(log.waiting())
                .as("what the closed channel wanted is forgotten")
                .containsExactly(1);
        commit();
        assertThat(answers()).containsExactly("2 queue.declare-ok c");
        assertThat(isThere("c")).isTrue();
        assertThat(isThere("b") || isThere("d")).isFalse();
    }

    @Test
    void anErrorFollowsTheAnswersToEarlierCommands() {
        send(1, declare("a"), declare("amq.mine"), declare("b"));
        assertThat(answers()).isEmpty();
        commit();
        assertThat(answers()).containsExactly("1 queue.declare-ok a", "1 channel.close");
        assertThat(log.waiting()).isEmpty();
    }

    @Test
    void otherMethodsWaitForEarlierDeclarations() {
        send(1, declare("a"), new Method.QueueDeclare("a", true, false, false, false, false, FieldTable.EMPTY));
        send(2, new Method.BasicQos(0, 1, false));
        assertThat(answers()).isEmpty();
        commit();
        assertThat(answers()).containsExactly("1 queue.declare-ok a", "1 queue.declare-ok a", "2 basic.qos-ok");
    }

    @Test
    void theRestOfAPartlyCommittedBatchIsSubmittedAgain() {
        send(1, declare("a"), declare("b"), declare("c"));
        broker.broker().commands().loop().run(() -> log.commit(1));
        broker.settle();
        assertThat(log.waiting()).containsExactly(2);
        commit();
        assertThat(answers()).containsExactly("1 queue.declare-ok a", "1 queue.declare-ok b", "1 queue.declare-ok c");
    }

    @Test
    void theDeclarationOfAnExistingQueueIsAnsweredInOrder() {
        send(1, declare("a"), declare("b"));
        commit();
        answers();
        send(1, declare("a"), declare("new"), declare("b"), declare("newer"));
        commit();
        assertThat(answers())
                .containsExactly(
                        "1 queue.declare-ok a",
                        "1 queue.declare-ok new",
                        "1 queue.declare-ok b",
                        "1 queue.declare-ok newer");
    }

    @Test
    void aCatalogBatchHasAtMostAThousandCommands() {
        ByteBuf out = Unpooled.buffer();
        for (int i = 0; i < 2_500; i++) {
            FrameWriter.method(out, 1, declare("q" + i));
        }
        client.receive(ByteBufUtil.getBytes(out));
        assertThat(log.waiting()).containsExactly(1_000);
        commit();
        assertThat(log.waiting()).containsExactly(1_000);
        commit();
        commit();
        assertThat(answers()).hasSize(2_500).endsWith("1 queue.declare-ok q2499");
    }

    @Test
    void noFurtherCommandsReachTheCatalogAfterTheClientDisconnects() {
        send(1, declare("a"));
        send(1, declare("b"));
        client.hangUp();
        assertThat(log.waiting()).as("a, and that the connection is gone").containsExactly(1, 1);
        commit();
        commit();
        assertThat(log.waiting()).isEmpty();
        assertThat(isThere("b")).isFalse();
    }

    /**
     * The binding's permission check waits until the exchange is declared. Otherwise the check would not know that it
     * is a topic exchange, and would let a forbidden binding key pass.
     */
    @Test
    void aBindingWaitsForItsExchangeIfTopicPermissionsMayApply() {
        TopicPermission mine = TopicPermission.of("guest", "/", "mine", "mine");
        broker.broker().catalog().apply(new Change.TopicPermissionSet("/", "guest", "e", mine));
        send(1, declare("q"), exchange("e", "topic"), bind("q", "e", "yours"));
        commit();
        assertThat(answers()).containsExactly("1 queue.declare-ok q", "1 exchange.declare-ok", "1 channel.close");
    }
}
