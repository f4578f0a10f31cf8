package io.jumpmq.session.amqp10;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.amqp10.message.Sections;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import java.io.ByteArrayOutputStream;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.messaging.Rejected;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The address format of RabbitMQ 3, disabled and enabled. */
class OldAddressesTest {
    private static final String QUEUE = "q";

    private SimulatedNode node;

    @BeforeEach
    void start() throws Exception {
        node = FrameClient.node(Simulation.inOrder(1_700_000_000_000L), QUEUE);
    }

    private FrameClient connect(boolean oldAddresses) {
        FrameClient client = new FrameClient(
                        node,
                        oldAddresses ? 1 : 2,
                        new ConnectionSettings(131_072, 2047, 60, 16 << 20, 10_000, 30_000, 1_800_000, oldAddresses, 0))
                .open();
        node.settle();
        client.hear();
        return client;
    }

    private void expectRefused(FrameClient client) {
        node.settle();
        var error = client.hear(Detach.class).getError();
        assertThat(error.getCondition().toString()).isEqualTo("amqp:invalid-field");
        assertThat(error.getDescription()).contains("bad address");
        assertThat(client.isClosed()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"new", "/queue/new", "/amq/queue/q", "/exchange/amq.direct/key", "/topic/key"})
    void oldAddressesAreRefusedWhenDisabled(String address) {
        FrameClient client = connect(false);
        client.say(FrameClient.publisher(0, address));
        expectRefused(client);
        assertThat(node.vhost().queue("new")).isNull();

        FrameClient permitted = connect(true);
        permitted.say(FrameClient.publisher(0, address));
        node.settle();
        assertThat(permitted.hear()).noneMatch(frame -> frame.body() instanceof Detach);
    }

    @Test
    void anOldAddressInAMessageIsRefusedWhenDisabled() {
        FrameClient client = connect(false);
        client.say(FrameClient.publisher(0, null));
        send(client, 0, "/queues/q");
        assertThat(client.hear()).noneMatch(frame -> frame.body() instanceof Detach);
        assertThat(node.vhost().requireQueue(QUEUE).port().figures().ready()).isEqualTo(1);
        send(client, 1, "/queue/q");
        Rejected rejected = (Rejected) client.hear(Disposition.class).getState();
        assertThat(rejected.getError().getDescription()).contains("bad address");
        assertThat(node.vhost().requireQueue(QUEUE).port().figures().ready()).isEqualTo(1);
    }

    @Test
    void currentAddressesWorkWhenOldOnesAreDisabled() {
        FrameClient client = connect(false);
        client.say(FrameClient.publisher(0, "/exchanges/amq.direct/key"));
        client.say(FrameClient.publisher(1, "/management"));
        client.say(FrameClient.consumer(2, QUEUE, false));
        node.settle();
        assertThat(client.hear())
                .noneMatch(frame -> frame.body() instanceof Detach)
                .filteredOn(frame -> frame.body() instanceof Attach)
                .hasSize(3);
    }

    private void send(FrameClient client, int id, String to) {
        Transfer transfer = new Transfer();
        transfer.setHandle(UnsignedInteger.ZERO);
        transfer.setDeliveryId(UnsignedInteger.valueOf(id));
        transfer.setDeliveryTag(new Binary(new byte[] {(byte) id}));
        client.say(0, transfer, message(to));
        node.settle();
    }

    /** A message with only a {@code to} property and an empty body. */
    private static byte[] message(String to) {
        byte[] address = to.getBytes(UTF_8);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(
                new byte[] {0, 0x53, Sections.PROPERTIES, (byte) 0xc0, (byte) (address.length + 5), 3, 0x40, 0x40});
        out.writeBytes(new byte[] {(byte) 0xa1, (byte) address.length});
        out.writeBytes(address);
        out.writeBytes(new byte[] {0, 0x53, Sections.DATA, (byte) 0xa0, 0});
        return out.toByteArray();
    }
}
