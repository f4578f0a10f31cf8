package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** A client sends commands without waiting for answers, while other clients' commands interleave with them. */
class PipeliningTest {
    @Test
    void answersComeInTheOrderOfTheCommands() {
        SteppedClient client = new SteppedBroker().connect(ConnectionSettings.DEFAULT);
        ByteBuf out = SteppedClient.opening();
        for (String queue : List.of("on one loop", "on another", "on one loop", "on another")) {
            // For an existing queue, the answer passes through the catalog and then the queue before it reaches the
            // client.
            write(out, 1, declare(queue));
        }
        write(out, 1, new Method.BasicQos(0, 1, false));
        client.receive(ByteBufUtil.getBytes(out));
        assertThat(answers(client.written()))
                .endsWith(
                        "channel.open-ok",
                        "queue.declare-ok",
                        "queue.declare-ok",
                        "queue.declare-ok",
                        "queue.declare-ok",
                        "basic.qos-ok");
    }

    @Test
    // The deletion's future is not needed: the queue's new id shows that it was deleted.
    @SuppressWarnings("FutureReturnValueIgnored")
    void aQueueThatIsDeletedBeforeDeclareOkIsDeclaredAgain() {
        SteppedBroker broker = new SteppedBroker();
        SteppedClient client = broker.connect(ConnectionSettings.DEFAULT);
        ByteBuf first = SteppedClient.opening();
        write(first, 1, declare("q"));
        client.receive(ByteBufUtil.getBytes(first));
        long id = Objects.requireNonNull(broker.vhost().queue("q")).id();
        // The deletion runs just after the catalog has found the existing queue for the second declaration, and before
        // the client's event loop gets that answer.
        broker.execute(() ->
                broker.broker().commands().administer(List.of(new Command.DeleteQueue(SteppedBroker.VHOST, "q", id))));
        ByteBuf second = Unpooled.buffer();
        write(second, 1, declare("q"));
        write(second, 1, new Method.BasicQos(0, 1, false));
        client.receive(ByteBufUtil.getBytes(second));
        assertThat(broker.vhost().requireQueue("q").id()).isNotEqualTo(id);
        assertThat(answers(client.written()))
                .endsWith("channel.open-ok", "queue.declare-ok", "queue.declare-ok", "basic.qos-ok");
    }

    private static Method declare(String queue) {
        return new Method.QueueDeclare(queue, false, false, false, false, false, FieldTable.EMPTY);
    }

    private static void write(ByteBuf out, int channel, Method method) {
        FrameWriter.method(out, channel, method);
    }

    private static List<String> answers(ByteBuf in) {
        List<String> names = new ArrayList<>();
        FrameReader reader = new FrameReader(0);
        while (reader.next(in)) {
            names.add(Method.read(in.slice(reader.payloadIndex(), reader.payloadLength()))
                    .dottedName());
        }
        return names;
    }
}
