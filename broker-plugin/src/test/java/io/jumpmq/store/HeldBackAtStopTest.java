package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node stops while write-behind is delaying the write of an unconfirmed message. */
class HeldBackAtStopTest {
    private final SimulatedDisk catalogDisk = new SimulatedDisk();
    private final SimulatedDisk messageDisk = new SimulatedDisk();

    private SimulatedNode start() throws IOException {
        SimulatedNode node =
                SimulatedStore.node(catalogDisk, messageDisk, new SplittableRandom(1), 1_000_000, Long.MAX_VALUE);
        node.settle();
        return node;
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 0"})
    void onlyACleanShutdownKeepsTheDelayedMessage(boolean inOrder, int kept) throws IOException {
        SimulatedNode node = start();
        SimulatedClient client = new SimulatedClient(node, 1, node.loops().get(0), (channel, method, content) -> {});
        client.send(1, new Method.ChannelOpen());
        client.send(1, new Method.ConfirmSelect(false));
        client.send(1, new Method.QueueDeclare("q", false, true, false, false, false, FieldTable.EMPTY));
        client.publish(1, "", "q", SimulatedClient.PERSISTENT, "taken at once");
        client.send(1, new Method.BasicGet("q", true));
        client.publish(1, "", "q", SimulatedClient.PERSISTENT, "held back");
        node.settle();
        client.hangUp();
        if (inOrder) {
            node.stop();
        } else {
            node.kill();
        }

        assertThat(start().vhost().requireQueue("q").port().figures().ready()).isEqualTo(kept);
    }
}
