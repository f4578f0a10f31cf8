package io.jumpmq.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests an acknowledgement that waits both for a publish in flight and for one that an alarm holds back. */
class ParkedSettlementTest {
    @ParameterizedTest
    @CsvSource({"ACCEPTED,0", "UNKNOWN,1"})
    void theMessageIsRequeuedOnlyIfThePublishInFlightIsLost(PublishOutcome outcome, int requeued) throws IOException {
        SimulatedNode node = new SimulatedNode(
                Simulation.inOrder(0),
                new NodeStorage.Volatile(),
                new SimulatedNode.Shape(1, Long.MAX_VALUE, Long.MAX_VALUE));
        node.settle();
        Loop loop = node.loops().get(0);
        Command declare = new Command.DeclareQueue(
                SimulatedNode.VHOST,
                "in",
                true,
                false,
                false,
                FieldTable.EMPTY,
                node.broker().operator());
        var declared = node.broker().commands().administer(List.of(declare));
        node.settle();
        declared.join();
        QueueRecord queue = node.vhost().requireQueue("in");
        Message message = BasicFormat.INSTANCE.message("", new byte[0], MessageProperties.NONE, new byte[1]);
        List<Delivery> held = new ArrayList<>();
        loop.run(() -> {
            queue.port().publish(loop, message);
            queue.port().get(loop, false, reply -> held.add(reply.orThrow("in").delivery()));
        });
        node.settle();

        List<Publication> copies = new ArrayList<>();
        AckBarrier barrier = new AckBarrier(loop, new LongAdder());
        loop.run(() -> {
            barrier.delivered(queue);
            HeldDeliveries.Hold hold = barrier.deliveries().add(message);
            Publication copy = new Publication(message, 0, 1, loop, barrier.watch(true));
            barrier.parked();
            barrier.settle(queue, queue.port(), Settlement.ACK, held.get(0), hold, new Returns(), 0);
            copies.add(copy);
        });
        node.settle();
        assertThat(queue.port().figures().unacknowledged())
                .as("the acknowledgement waits")
                .isEqualTo(1);

        loop.run(() -> {
            copies.get(0).settle(outcome, false);
            barrier.unparked(true);
        });
        node.settle();

        assertThat(node.failures()).isEmpty();
        assertThat(queue.port().figures().unacknowledged()).isZero();
        assertThat(queue.port().figures().ready()).isEqualTo(requeued);
    }
}
