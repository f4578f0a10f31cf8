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
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A flow with the echo flag is answered with the current state. */
class EchoTest {
    private static final String QUEUE = "q";
    private static final byte[] EMPTY_BODY = {0, 0x53, Sections.DATA, (byte) 0xa0, 0};

    private SimulatedNode node;
    private FrameClient client;

    /** The client's handle 0 publishes and its handle 1 consumes. The broker's handles are the other way round. */
    @BeforeEach
    void connect() throws Exception {
        node = FrameClient.node(Simulation.inOrder(1_700_000_000_000L), QUEUE);
        client = new FrameClient(node, 1, ConnectionSettings.DEFAULT).open();
        client.say(FrameClient.consumer(1, QUEUE, true));
        node.settle();
        client.say(FrameClient.publisher(0, "/queues/" + QUEUE));
        node.settle();
        client.hear();
    }

    private void publish(int id) {
        Transfer transfer = new Transfer();
        transfer.setHandle(UnsignedInteger.ZERO);
        transfer.setDeliveryId(UnsignedInteger.valueOf(id));
        transfer.setDeliveryTag(new Binary(new byte[] {(byte) id}));
        client.say(0, transfer, EMPTY_BODY);
        node.settle();
    }

    private void flow(@Nullable Integer handle, int deliveryCount, int credit, int sent, boolean echo) {
        Flow flow = new Flow();
        flow.setNextIncomingId(UnsignedInteger.ONE);
        flow.setIncomingWindow(UnsignedInteger.valueOf(100));
        flow.setNextOutgoingId(UnsignedInteger.valueOf(sent));
        flow.setOutgoingWindow(UnsignedInteger.valueOf(100));
        if (handle != null) {
            flow.setHandle(UnsignedInteger.valueOf(handle));
            flow.setDeliveryCount(UnsignedInteger.valueOf(deliveryCount));
            flow.setLinkCredit(UnsignedInteger.valueOf(credit));
        }
        flow.setEcho(echo);
        client.say(flow);
        node.settle();
    }

    @Test
    void anEchoReportsTheStateOfTheSessionOrLink() {
        flow(1, 0, 10, 0, false);
        assertThat(client.hear()).isEmpty();
        publish(0);
        publish(1);
        client.hear();

        flow(null, 0, 0, 2, true);
        Flow session = client.hear(Flow.class);
        assertThat(session.getHandle()).isNull();
        assertThat(session.getNextIncomingId().intValue()).isEqualTo(2);
        assertThat(session.getNextOutgoingId().intValue()).isEqualTo(3); // The broker's transfer ids begin with 1.
        assertThat(session.getEcho()).isFalse();

        flow(1, 2, 5, 2, true);
        Flow consumer = client.hear(Flow.class);
        assertThat(consumer.getHandle().intValue()).isZero();
        assertThat(consumer.getDeliveryCount().intValue()).isEqualTo(2);
        assertThat(consumer.getLinkCredit().intValue()).isEqualTo(5);

        flow(0, 2, 0, 2, true);
        Flow publisher = client.hear(Flow.class);
        assertThat(publisher.getHandle().intValue()).isEqualTo(1);
        assertThat(publisher.getDeliveryCount().intValue()).isEqualTo(2);
        assertThat(publisher.getLinkCredit().intValue()).isEqualTo(PublishingLink.MAX_CREDIT - 2);
    }

    /** Two deliveries were in flight when the client sent its flow. */
    @Test
    void anEchoCountsDeliveriesInFlight() {
        flow(1, 0, 10, 0, false);
        publish(0);
        publish(1);
        client.hear();
        flow(1, 0, 10, 2, true);
        Flow consumer = client.hear(Flow.class);
        assertThat(consumer.getDeliveryCount().intValue()).isEqualTo(2);
        assertThat(consumer.getLinkCredit().intValue()).isEqualTo(8);
    }

    @Test
    void anEchoForADetachedLinkReportsOnlyTheSession() {
        long id = node.vhost().requireQueue(QUEUE).id();
        var deleted =
                node.broker().commands().administer(List.of(new Command.DeleteQueue(SimulatedNode.VHOST, QUEUE, id)));
        node.settle();
        deleted.join();
        client.hear(Detach.class);
        flow(1, 0, 10, 0, true);
        assertThat(client.hear(Flow.class).getHandle()).isNull();
    }
}
