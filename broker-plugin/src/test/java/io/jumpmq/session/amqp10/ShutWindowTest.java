package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.amqp10.message.Sections;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import java.util.List;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A client whose session window is closed still learns that a link or the session has ended. */
class ShutWindowTest {
    private static final String QUEUE = "q";
    private static final int MESSAGES = 5;
    private static final byte[] EMPTY_BODY = {0, 0x53, Sections.DATA, (byte) 0xa0, 0};

    private SimulatedNode node;
    private FrameClient client;

    /** The client has credit for ten messages, and a window for two. */
    @BeforeEach
    void fillTheWindow() throws Exception {
        node = FrameClient.node(Simulation.inOrder(1_700_000_000_000L), QUEUE);
        client = new FrameClient(node, 1, ConnectionSettings.DEFAULT).open();
        client.say(FrameClient.publisher(0, "/queues/" + QUEUE));
        client.say(FrameClient.consumer(1, QUEUE, false));
        flow(1, 2);
        for (int id = 0; id < MESSAGES; id++) {
            Transfer transfer = new Transfer();
            transfer.setHandle(UnsignedInteger.ZERO);
            transfer.setDeliveryId(UnsignedInteger.valueOf(id));
            transfer.setDeliveryTag(new Binary(new byte[] {(byte) id}));
            client.say(0, transfer, EMPTY_BODY);
        }
        node.settle();
        assertThat(transfers()).isEqualTo(2);
    }

    private void flow(int nextIncomingId, int window) {
        Flow flow = new Flow();
        flow.setNextIncomingId(UnsignedInteger.valueOf(nextIncomingId));
        flow.setIncomingWindow(UnsignedInteger.valueOf(window));
        flow.setNextOutgoingId(UnsignedInteger.ZERO);
        flow.setOutgoingWindow(UnsignedInteger.valueOf(100));
        flow.setHandle(UnsignedInteger.ONE);
        flow.setDeliveryCount(UnsignedInteger.valueOf(nextIncomingId - 1));
        flow.setLinkCredit(UnsignedInteger.valueOf(10));
        client.say(flow);
        node.settle();
    }

    private long transfers() {
        return client.hear().stream()
                .filter(frame -> frame.body() instanceof Transfer)
                .count();
    }

    @Test
    void theRemainingMessagesArriveWhenTheWindowOpens() {
        flow(3, 1);
        assertThat(transfers()).isEqualTo(1);
        flow(4, 100);
        assertThat(transfers()).isEqualTo(2);
    }

    @Test
    void aDetachArrivesWhileTheWindowIsClosed() {
        long id = node.vhost().requireQueue(QUEUE).id();
        var deleted =
                node.broker().commands().administer(List.of(new Command.DeleteQueue(SimulatedNode.VHOST, QUEUE, id)));
        node.settle();
        deleted.join();
        assertThat(client.hear(Detach.class).getError().getCondition().toString())
                .isEqualTo("amqp:resource-deleted");
    }

    @Test
    void aSessionEndsAndRequeuesItsDeliveries() {
        client.say(FrameClient.consumer(OpenConnection.MAX_LINKS, QUEUE, false));
        node.settle();
        assertThat(client.hear(End.class).getError()).isNotNull();
        assertThat(node.vhost().requireQueue(QUEUE).port().figures().ready()).isEqualTo(MESSAGES);
    }
}
