package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.log.VolatileCatalogLog;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.broker.runtime.QueueRegistry;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a transaction in which a client receives a message (the original), publishes another (its replacement),
 * acknowledges the original, and commits.
 */
class TransactionModeTest {
    private final List<Publication> unanswered = new ArrayList<>();
    private final SteppedBroker broker = new SteppedBroker(
            SteppedBroker.alone(), TestIds.NODE, new VolatileCatalogLog(), loops -> new QueuePlacement() {
                @Override
                public QueuePort place(QueueRecord queue, QueueRegistry here) {
                    return slow(here.run(queue));
                }
            });
    private final SteppedClient client = broker.connect(ConnectionSettings.DEFAULT);

    /** Wraps a queue so that the test decides when the queue confirms or refuses each publish. */
    private QueuePort slow(QueuePort queue) {
        return (QueuePort) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {QueuePort.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("publish") && arguments[1] instanceof Publication publication) {
                        return unanswered.add(publication);
                    }
                    return method.invoke(queue, arguments);
                });
    }

    @BeforeEach
    void commit() {
        ByteBuf out = SteppedClient.opening();
        FrameWriter.method(out, 1, new Method.QueueDeclare("q", false, true, false, false, false, FieldTable.EMPTY));
        publish(out);
        FrameWriter.method(out, 1, new Method.TxSelect());
        FrameWriter.method(out, 1, new Method.BasicGet("q", false));
        publish(out);
        FrameWriter.method(out, 1, new Method.BasicAck(1, false));
        FrameWriter.method(out, 1, new Method.TxCommit());
        client.receive(ByteBufUtil.getBytes(out));
    }

    private static void publish(ByteBuf out) {
        FrameWriter.method(out, 1, new Method.BasicPublish("", "q", false, false));
        FrameWriter.content(out, 1, new byte[2], new byte[1], 0);
    }

    private void answer(PublishOutcome outcome) {
        broker.loop().submit((Publication other) -> other.answer(broker.loop(), outcome), unanswered.get(0));
    }

    private QueueFigures queue() {
        broker.settle();
        assertThat(broker.failures()).isEmpty();
        return broker.vhost().requireQueue("q").port().figures();
    }

    @Test
    void theOriginalIsKeptUntilItsReplacementIsAccepted() {
        assertThat(queue().unacknowledged()).isOne();
        answer(PublishOutcome.ACCEPTED);

        assertThat(queue().counters().acknowledged()).isOne();
    }

    @Test
    void theCommitCompletesIfTheClientDisconnectsMeanwhile() {
        client.hangUp();
        assertThat(queue().unacknowledged()).isOne();
        answer(PublishOutcome.ACCEPTED);

        assertThat(queue().counters().acknowledged()).isOne();
    }

    @Test
    void theOriginalIsRequeuedIfADisconnectedClientsCommitTakesTooLong() {
        client.hangUp();
        broker.advance(1_000);
        assertThat(queue().ready()).isOne();
        answer(PublishOutcome.ACCEPTED);

        assertThat(queue().ready()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"UNREACHABLE, false", "UNKNOWN, false", "UNKNOWN, true", "REFUSED, false", "REFUSED, true"})
    void theOriginalIsRequeuedIfTheCommitFails(PublishOutcome outcome, boolean hangsUp) {
        if (hangsUp) {
            client.hangUp();
        }
        answer(outcome);

        assertThat(queue().ready()).isOne();
    }

    @Test
    void writeBehindDoesNotDelayAMessageThatACommitPublishes() {
        assertThat(unanswered).extracting(Publication::unconfirmed).containsExactly(0);
    }
}
