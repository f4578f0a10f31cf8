package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.security.Permission;
import io.jumpmq.session.ChannelInfo;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.LinkInfo;
import io.jumpmq.session.amqp10.message.Sections;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.transport.Close;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Permissions, monitoring and forced closes of AMQP 1.0 connections. */
class OversightTest {
    private static final String QUEUE = "q";
    private static final byte[] EMPTY_BODY = {0, 0x53, Sections.DATA, (byte) 0xa0, 0};

    private SimulatedNode node;
    private FrameClient client;

    @BeforeEach
    void connect() throws Exception {
        node = FrameClient.node(Simulation.inOrder(1_700_000_000_000L), QUEUE);
        client = new FrameClient(node, 1, ConnectionSettings.DEFAULT).open();
        node.settle();
    }

    private void permit(String write, String read) {
        var permitted = node.broker()
                .commands()
                .administer(List.of(
                        new Command.SetPermission(SimulatedNode.VHOST, "guest", Permission.of("", write, read))));
        node.settle();
        permitted.join();
    }

    private void publish(int id) {
        Transfer transfer = new Transfer();
        transfer.setHandle(UnsignedInteger.ZERO);
        transfer.setDeliveryId(UnsignedInteger.valueOf(id));
        transfer.setDeliveryTag(new Binary(new byte[] {(byte) id}));
        client.say(0, transfer, EMPTY_BODY);
        node.settle();
    }

    private void expectRefused(String what) {
        var error = client.hear(End.class).getError();
        assertThat(error.getCondition().toString()).isEqualTo("amqp:unauthorized-access");
        assertThat(error.getDescription()).isEqualTo("access to " + what + " in vhost '/' refused for user 'guest'");
        assertThat(client.isClosed()).isFalse();
    }

    @Test
    void publishingAndConsumingWithoutPermissionAreRefused() {
        permit("other", "other");
        client.say(FrameClient.publisher(0, "/exchanges/amq.direct/key"));
        node.settle();
        expectRefused("exchange 'amq.direct'");
        client.say(new End());
        node.settle();
        client.say(FrameClient.begin(10));
        client.say(FrameClient.consumer(1, QUEUE, false));
        node.settle();
        expectRefused("queue 'q'");
    }

    @Test
    void aPermissionThatIsWithdrawnEndsTheSessionWithItsNextMessage() {
        client.say(FrameClient.publisher(0, "/queues/" + QUEUE));
        publish(0);
        permit("other", "");
        publish(1);
        expectRefused("exchange 'amq.default'");
        assertThat(node.vhost().requireQueue(QUEUE).port().figures().ready()).isEqualTo(1);
    }

    @Test
    void operatorsSeeSessionsAndLinks() {
        client.say(FrameClient.publisher(0, "/queues/" + QUEUE));
        client.say(FrameClient.consumer(1, QUEUE, false));
        Flow flow = new Flow();
        flow.setNextIncomingId(UnsignedInteger.ONE);
        flow.setIncomingWindow(UnsignedInteger.valueOf(10));
        flow.setNextOutgoingId(UnsignedInteger.ZERO);
        flow.setOutgoingWindow(UnsignedInteger.ZERO);
        flow.setHandle(UnsignedInteger.ONE);
        flow.setDeliveryCount(UnsignedInteger.ZERO);
        flow.setLinkCredit(UnsignedInteger.valueOf(10));
        client.say(flow);
        publish(0);
        InetSocketAddress nowhere = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
        ConnectionInfo info = Objects.requireNonNull(
                client.machine().describe(new ConnectionInfo.Socket(nowhere, nowhere, null, 0, 0, 0, 0)));
        assertThat(info.protocol()).isEqualTo("AMQP 1-0");
        assertThat(info.user()).isEqualTo("guest");
        assertThat(info.clientName()).isEqualTo("test");
        ChannelInfo session = info.channels().get(0);
        assertThat(session.unacknowledged()).isEqualTo(1);
        assertThat(session.counters().published()).isEqualTo(1);
        assertThat(session.links())
                .containsExactly(
                        new LinkInfo("publisher 0", true, "/queues/q", false, PublishingLink.MAX_CREDIT - 1, 0),
                        new LinkInfo("consumer 1", false, "/queues/q", false, 9, 1));
        assertThat(session.consumers()).singleElement().satisfies(link -> {
            assertThat(link.tag()).isEqualTo("consumer 1");
            assertThat(link.queue().name()).isEqualTo(QUEUE);
            assertThat(link.active()).isTrue();
        });
    }

    @Test
    void aClientReceivesTheReasonWhenAnOperatorClosesItsConnection() {
        node.execute(
                node.loops().get(0),
                () -> node.loops().get(0).run(() -> client.machine().shutDown("maintenance")));
        node.settle();
        var error = client.hear(Close.class).getError();
        assertThat(error.getCondition().toString()).isEqualTo("amqp:connection:forced");
        assertThat(error.getDescription()).isEqualTo("maintenance");
        assertThat(client.isClosed()).isTrue();
    }
}
