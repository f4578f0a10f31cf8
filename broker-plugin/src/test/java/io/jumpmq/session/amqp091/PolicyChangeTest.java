package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Publishes that arrive after the catalog has changed a policy, but before the queues' loops have run again. */
class PolicyChangeTest {
    /** One of them runs on the connection's loop, and the other does not. */
    private static final List<String> QUEUES = List.of("a", "b");

    private final SlowCatalogLog log = new SlowCatalogLog();
    private final SteppedBroker broker = new SteppedBroker(log);

    @Test
    void aLengthLimitThatHasBeenRemovedDropsNoMessage() {
        for (String queue : QUEUES) {
            commit(new Command.DeclareQueue(
                    SteppedBroker.VHOST,
                    queue,
                    true,
                    false,
                    false,
                    FieldTable.EMPTY,
                    broker.broker().operator()));
        }
        Map<String, Object> limit = Map.of("max-length", 1L);
        commit(new Command.SetPolicy(SteppedBroker.VHOST, Policy.of("p", "", Policy.Target.QUEUES, 0, limit, false)));
        SteppedClient publisher = broker.connect(ConnectionSettings.DEFAULT);
        publisher.receive(ByteBufUtil.getBytes(SteppedClient.opening()));
        publisher.receive(threePublishesToEachQueue());
        assertThat(lengths()).containsExactly(1, 1);

        commit(new Command.DeletePolicy(SteppedBroker.VHOST, "p", false));
        publisher.receive(threePublishesToEachQueue());

        assertThat(lengths()).containsExactly(4, 4);
        assertThat(broker.failures()).isEmpty();
    }

    /** Applies a command on the catalog's loop, and does not yet let the other loops receive its effects. */
    private void commit(Command command) {
        var unused = broker.broker().commands().administer(List.of(command));
        broker.settle();
        broker.broker().commands().loop().run(log::commit);
    }

    private List<Integer> lengths() {
        return QUEUES.stream()
                .map(queue ->
                        broker.vhost().requireQueue(queue).port().figures().ready())
                .toList();
    }

    private static byte[] threePublishesToEachQueue() {
        ByteBuf out = Unpooled.buffer();
        for (int i = 0; i < 3 * QUEUES.size(); i++) {
            FrameWriter.method(out, 1, new Method.BasicPublish("", QUEUES.get(i % QUEUES.size()), false, false));
            int start = FrameWriter.begin(out, FrameReader.HEADER, 1);
            out.writeShort(60).writeShort(0).writeLong(0).writeShort(0);
            FrameWriter.end(out, start);
        }
        return ByteBufUtil.getBytes(out);
    }
}
