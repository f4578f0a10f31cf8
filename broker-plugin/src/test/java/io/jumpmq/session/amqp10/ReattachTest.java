package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.amqp10.message.Sections;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import java.util.List;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Clients attach links again under their old names, sometimes before they have answered the broker's detach. */
class ReattachTest {
    private static final String QUEUE = "q";
    private static final String NAME = "L1";
    private static final byte[] EMPTY_BODY = {0, 0x53, Sections.DATA, (byte) 0xa0, 0};

    private SimulatedNode node;
    private FrameClient client;
    private int published;

    @BeforeEach
    void connect() throws Exception {
        node = FrameClient.node(Simulation.inOrder(1_700_000_000_000L), QUEUE);
        client = new FrameClient(node, 1, ConnectionSettings.DEFAULT).open();
        node.settle();
    }

    private void administer(Command... commands) {
        var done = node.broker().commands().administer(List.of(commands));
        node.settle();
        done.join();
    }

    private void delete() {
        administer(new Command.DeleteQueue(
                SimulatedNode.VHOST, QUEUE, node.vhost().requireQueue(QUEUE).id()));
    }

    private void declare() {
        administer(new Command.DeclareQueue(
                SimulatedNode.VHOST,
                QUEUE,
                false,
                false,
                false,
                FieldTable.EMPTY,
                node.broker().operator()));
    }

    private void say(Object body) {
        client.say(body);
        node.settle();
    }

    private static Attach named(Attach attach) {
        attach.setName(NAME);
        return attach;
    }

    private static Detach detach(int handle) {
        Detach detach = new Detach();
        detach.setHandle(UnsignedInteger.valueOf(handle));
        detach.setClosed(true);
        return detach;
    }

    private static Flow credit(int handle) {
        Flow flow = new Flow();
        flow.setNextIncomingId(UnsignedInteger.ONE);
        flow.setIncomingWindow(UnsignedInteger.valueOf(100));
        flow.setNextOutgoingId(UnsignedInteger.ZERO);
        flow.setOutgoingWindow(UnsignedInteger.valueOf(100));
        flow.setHandle(UnsignedInteger.valueOf(handle));
        flow.setDeliveryCount(UnsignedInteger.ZERO);
        flow.setLinkCredit(UnsignedInteger.valueOf(10));
        return flow;
    }

    private static Transfer transfer(int handle, int id) {
        Transfer transfer = new Transfer();
        transfer.setHandle(UnsignedInteger.valueOf(handle));
        transfer.setDeliveryId(UnsignedInteger.valueOf(id));
        transfer.setDeliveryTag(new Binary(new byte[] {(byte) id}));
        return transfer;
    }

    private static Disposition accepted(UnsignedInteger id) {
        Disposition disposition = new Disposition();
        disposition.setRole(Role.RECEIVER);
        disposition.setFirst(id);
        disposition.setSettled(true);
        disposition.setState(Accepted.getInstance());
        return disposition;
    }

    /** Publishes a message over a separate link, and returns its delivery. */
    private Transfer deliver() {
        int handle = 100 + published;
        client.say(FrameClient.publisher(handle, "/queues/" + QUEUE));
        client.say(0, transfer(handle, published++), EMPTY_BODY);
        node.settle();
        return client.hear(Transfer.class);
    }

    @Test
    void aConsumersLinkNameCanBeReusedBeforeItHasAnsweredTheDetach() {
        say(named(FrameClient.consumer(0, QUEUE, false)));
        say(credit(0));
        Transfer old = deliver();
        delete();
        assertThat(client.hear(Detach.class).getError().getCondition().toString())
                .isEqualTo("amqp:resource-deleted");
        declare();
        say(named(FrameClient.consumer(1, QUEUE, false)));
        Attach answer = client.hear(Attach.class);
        assertThat(answer.getName()).isEqualTo(NAME);
        assertThat(answer.getSource()).isNotNull();
        say(credit(1));

        say(accepted(old.getDeliveryId()));
        say(detach(0));
        assertThat(client.hear()).noneMatch(frame -> frame.body() instanceof Detach || frame.body() instanceof End);
        Transfer delivery = deliver();
        assertThat(delivery.getHandle()).isEqualTo(answer.getHandle());
        say(accepted(delivery.getDeliveryId()));
        assertThat(node.vhost().requireQueue(QUEUE).port().figures().unacknowledged())
                .isZero();

        say(detach(1));
        assertThat(client.hear(Detach.class).getHandle()).isEqualTo(answer.getHandle());
        say(named(FrameClient.consumer(0, QUEUE, false)));
        assertThat(client.hear(Attach.class).getSource()).isNotNull();
    }

    @Test
    void aPublishersLinkNameCanBeReusedAfterEachRefusal() {
        delete();
        for (int handle = 0; handle < 3; handle++) {
            say(named(FrameClient.publisher(handle, "/queues/" + QUEUE)));
            assertThat(client.hear(Detach.class).getError().getCondition().toString())
                    .isEqualTo("amqp:not-found");
        }
        declare();
        say(named(FrameClient.publisher(3, "/queues/" + QUEUE)));
        assertThat(client.hear(Attach.class).getTarget()).isNotNull();
        for (int handle = 0; handle < 3; handle++) {
            say(detach(handle));
        }
        client.say(0, transfer(3, 0), EMPTY_BODY);
        node.settle();
        assertThat(client.hear(Disposition.class).getState()).isInstanceOf(Accepted.class);
    }

    @Test
    void theNameOfAnAttachedLinkCannotBeReused() {
        say(named(FrameClient.consumer(0, QUEUE, false)));
        say(named(FrameClient.consumer(1, QUEUE, false)));
        assertThat(client.hear(End.class).getError().getDescription()).isEqualTo("link name 'L1' is in use");
    }
}
