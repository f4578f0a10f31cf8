package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A node that is short of memory drops a delivery's body, and must read it back before it can store a postponement. */
class ConfirmedPostponementTest {
    private static final long NOW = 1_700_000_000_000L;
    private static final long MEMORY_BYTES = 1L << 30;

    private final SimulatedDisk catalogDisk = new SimulatedDisk();
    private final SimulatedDisk messageDisk = new SimulatedDisk();
    private final List<Method> heard = new ArrayList<>();
    private SimulatedNode node;
    private SimulatedClient client;
    private SimulatedClient.Content lastContent;

    private void start() throws IOException {
        node = SimulatedStore.node(catalogDisk, messageDisk, new SplittableRandom(1), NOW, MEMORY_BYTES);
        node.settle();
        client = new SimulatedClient(node, 1, node.loops().get(0), (channel, method, content) -> {
            heard.add(method);
            lastContent = content;
        });
        client.send(1, new Method.ChannelOpen());
        client.send(1, new Method.ConfirmSelect(false));
        FieldTable arguments = FieldTable.of(Map.of("x-queue-type", "elastic"));
        client.send(1, new Method.QueueDeclare("q", false, true, false, false, false, arguments));
        hear();
    }

    /** Lets a second pass, and returns the names of the methods that the client has received meanwhile. */
    private List<String> hear() {
        heard.clear();
        node.advance(1_000);
        client.listen();
        return heard.stream().map(Method::dottedName).toList();
    }

    @Test
    void itIsConfirmedOnlyOnceItWouldSurviveACrash() throws IOException {
        start();
        client.publish(1, "", "q", SimulatedClient.PERSISTENT, "x".repeat(10_000));
        assertThat(hear()).containsExactly("basic.ack");
        node.broker().memory().add(0, MEMORY_BYTES / 16); // As if other queues had this much in unsettled deliveries.
        client.send(1, new Method.BasicGet("q", false));
        assertThat(hear()).containsExactly("basic.get-ok");

        SimulatedStore store = (SimulatedStore) node.storage();
        store.holdReads(true);
        Object receipt = lastContent.properties().headers().get("x-receipt");
        MessageProperties request =
                MessageProperties.NONE.with(FieldTable.of(Map.of("receipt", receipt, "ms", 3_600_000)));
        client.publish(1, "amq.delivery", "postpone", request, "");
        assertThat(hear()).as("while the body is being read").isEmpty();
        store.holdReads(false);
        assertThat(hear()).containsExactly("basic.ack");

        node.kill();
        start();
        client.send(1, new Method.BasicGet("q", false));
        assertThat(hear()).containsExactly("basic.get-empty");
        assertThat(node.vhost().requireQueue("q").port().figures().ready()).isOne();
    }
}
