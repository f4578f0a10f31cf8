package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a client learns whether its declaration was committed to the catalog log, refused or lost, and that no
 * change is visible before it is committed.
 */
class CatalogLogTest {
    private final SlowCatalogLog log = new SlowCatalogLog();
    private final SteppedBroker broker = new SteppedBroker(log);
    private final SteppedClient client = broker.connect(ConnectionSettings.DEFAULT);

    private void open() {
        client.receive(ByteBufUtil.getBytes(SteppedClient.opening()));
        answers();
    }

    private void declare(String queue, boolean passive) {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.method(
                out, 1, new Method.QueueDeclare(queue, passive, false, false, false, false, FieldTable.EMPTY));
        client.receive(ByteBufUtil.getBytes(out));
    }

    /** The methods received since the last call. */
    private List<Method> answers() {
        List<Method> all = new ArrayList<>();
        ByteBuf in = client.written();
        FrameReader reader = new FrameReader(0);
        while (reader.next(in)) {
            all.add(Method.read(in.slice(reader.payloadIndex(), reader.payloadLength())));
        }
        return all;
    }

    @Test
    void aQueueIsInvisibleUntilItsDeclarationIsRecorded() {
        open();
        declare("q", false);
        assertThat(log.waiting()).containsExactly(1);
        assertThat(broker.vhost().queue("q")).isNull();
        assertThat(answers()).isEmpty();
        log.commit();
        broker.settle();
        assertThat(broker.vhost().queue("q")).isNotNull();
        assertThat(answers()).singleElement().isInstanceOf(Method.QueueDeclareOk.class);
    }

    @Test
    void aLogFailureClosesTheConnection() {
        open();
        declare("q", false);
        log.answer(new Outcome.Failed("the disk"));
        broker.settle();
        assertThat(answers())
                .singleElement()
                .isInstanceOfSatisfying(
                        Method.ConnectionClose.class,
                        close -> assertThat(close.replyCode()).isEqualTo(ReplyCode.INTERNAL_ERROR.code()));
        assertThat(broker.vhost().queue("q")).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "TOO_LARGE, the request takes 9 bytes to record; the limit is 5",
        "REFUSED, not now",
        "NO_QUORUM, cluster metadata cannot be changed now: 2 of 3 nodes are missing; try again later"
    })
    void aRefusedChangeClosesOnlyTheChannel(String what, String text) {
        open();
        declare("q", false);
        log.answer(
                switch (what) {
                    case "TOO_LARGE" -> new Outcome.TooLarge(9, 5);
                    case "NO_QUORUM" -> new Outcome.NoQuorum("2 of 3 nodes are missing");
                    default -> new Outcome.Refused(0, new AmqpException(ReplyCode.PRECONDITION_FAILED, "not now"));
                });
        broker.settle();
        assertThat(answers()).singleElement().isInstanceOfSatisfying(Method.ChannelClose.class, close -> {
            assertThat(close.replyCode()).isEqualTo(ReplyCode.PRECONDITION_FAILED.code());
            assertThat(close.replyText()).contains(text);
        });
        assertThat(broker.vhost().queue("q")).isNull();
    }
}
