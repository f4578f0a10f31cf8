package io.jumpmq.session.amqp091;

import static io.jumpmq.session.amqp091.ScriptedClient.publish;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue has one timer for its deadlines, and none once it is deleted. */
class QueueTimersTest {
    private final Simulation simulation = SteppedBroker.alone();
    private final SteppedBroker broker = new SteppedBroker(
            simulation, new SimulatedNode.Shape(2, Long.MAX_VALUE, Long.MAX_VALUE), new NodeStorage.Volatile());
    private final ScriptedClient client = new ScriptedClient(broker);

    @ParameterizedTest
    @ValueSource(
            strings = {
                "x-expires: 1800000",
                "x-message-ttl: 1800000",
                "x-expires: 1800000, x-elastic: true",
                "x-message-ttl: 1800000, x-elastic: true"
            })
    void aDeletedQueueLeavesNoTimer(String arguments) {
        broker.advance(1_000);
        int before = simulation.pendingTimers();

        declare(arguments);
        client.play(publish("routing-key=q"));
        assertThat(simulation.pendingTimers()).isGreaterThan(before);
        client.play("> 1 queue.delete queue=q\n< 1 queue.delete-ok");
        broker.advance(1_000);

        assertThat(simulation.pendingTimers()).isEqualTo(before);
    }

    @Test
    void anEarlierDeadlineReplacesTheTimer() {
        declare("x-expires: 1800000");
        broker.advance(1_000);
        int before = simulation.pendingTimers();

        for (int i = 0; i < 20; i++) {
            client.play("> 1 basic.publish routing-key=q\n> 1 header size=1 expiration=\"10\"\n> 1 body x");
            broker.advance(1_000);
        }

        assertThat(simulation.pendingTimers()).isEqualTo(before);
        assertThat(broker.vhost().requireQueue("q").port().figures().ready()).isZero();
        broker.advance(1_800_000);
        assertThat(broker.vhost().queue("q")).isNull();
    }

    private void declare(String arguments) {
        client.play("> 1 queue.declare queue=q durable=true arguments={" + arguments + "}\n< 1 queue.declare-ok");
    }
}
