package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.amqp10.management.ManagementNode;
import io.jumpmq.session.amqp10.message.Sections;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.apache.qpid.proton.Proton;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.messaging.AmqpValue;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.DeliveryState;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.ErrorCondition;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.apache.qpid.proton.message.Message;

/**
 * A test helper for one AMQP 1.0 session between a {@link FrameClient} and a simulated node that has the queue "q".
 * Each method that sends a frame also runs all of the node's resulting tasks.
 */
final class Amqp10Conversation {
    static final String QUEUE = "q";
    static final byte[] EMPTY_MESSAGE = {0, 0x53, Sections.DATA, (byte) 0xa0, 0};

    /** The id of the first transfer that the broker sends. */
    static final int FIRST_TRANSFER = 1;

    final SimulatedNode node;
    final FrameClient client;
    private final List<Object> heard = new ArrayList<>();
    private final List<Message> received = new ArrayList<>();
    private int nextDeliveryId;

    Amqp10Conversation() throws IOException {
        this(FrameClient.node(Simulation.inOrder(1_700_000_000_000L), QUEUE), 1);
    }

    Amqp10Conversation(SimulatedNode node, int id) {
        this.node = node;
        this.client = new FrameClient(node, id, ConnectionSettings.DEFAULT).open();
        listen();
    }

    void administer(Command... commands) {
        var done = node.broker().commands().administer(List.of(commands));
        node.settle();
        done.join();
    }

    /** Clears the received frames, and sends a frame. */
    void say(Object body) {
        say(0, body, new byte[0]);
    }

    void say(int channel, Object body, byte[] payload) {
        heard.clear();
        client.say(channel, body, payload);
        listen();
    }

    /** Clears the received frames, and lets the broker's timers run. */
    void pause() {
        heard.clear();
        node.advance(100);
        listen();
    }

    private void listen() {
        node.settle();
        for (FrameCodec.Frame frame : client.hear()) {
            heard.add(frame.body());
            if (frame.body() instanceof Transfer) {
                byte[] bytes = ByteBufUtil.getBytes(frame.payload());
                Message message = Proton.message();
                message.decode(bytes, 0, bytes.length);
                received.add(message);
            }
        }
        assertThat(node.failures()).isEmpty();
    }

    /** The frames of one type that the broker has sent in response to the last action. */
    <B> List<B> heard(Class<B> type) {
        return heard.stream().filter(type::isInstance).map(type::cast).toList();
    }

    <B> B last(Class<B> type) {
        List<B> all = heard(type);
        assertThat(all).as("%s among %s", type.getSimpleName(), heard).isNotEmpty();
        return all.get(all.size() - 1);
    }

    /** Every message that has been delivered; each has to fit into one frame. */
    List<Message> received() {
        return received;
    }

    QueueFigures queue() {
        return node.vhost().requireQueue(QUEUE).port().figures();
    }

    /** The first frame of a new delivery. */
    Transfer transfer(int handle) {
        Transfer transfer = new Transfer();
        transfer.setHandle(UnsignedInteger.valueOf(handle));
        transfer.setDeliveryTag(new Binary(new byte[] {(byte) nextDeliveryId}));
        transfer.setDeliveryId(UnsignedInteger.valueOf(nextDeliveryId++));
        return transfer;
    }

    void publish(int handle, byte[] message) {
        say(0, transfer(handle), message);
    }

    /** Puts empty messages into the queue, over a link with the handle 9. */
    void fill(int messages) {
        say(FrameClient.publisher(9, "/queues/" + QUEUE));
        for (int i = 0; i < messages; i++) {
            publish(9, EMPTY_MESSAGE);
        }
    }

    static byte[] message(Object body, Consumer<Message> with) {
        Message message = Proton.message();
        message.setBody(new AmqpValue(body));
        with.accept(message);
        byte[] bytes = new byte[1 << 17];
        return Arrays.copyOf(bytes, message.encode(bytes, 0, bytes.length));
    }

    static byte[] message(Object body) {
        return message(body, message -> {});
    }

    /** A session flow from a client that has received this many transfers. */
    static Flow window(int seen, long window) {
        Flow flow = new Flow();
        flow.setNextIncomingId(UnsignedInteger.valueOf(FIRST_TRANSFER + seen));
        flow.setIncomingWindow(UnsignedInteger.valueOf(window));
        flow.setNextOutgoingId(UnsignedInteger.ZERO);
        flow.setOutgoingWindow(UnsignedInteger.valueOf(Integer.MAX_VALUE));
        return flow;
    }

    /** Adds link credit to a flow, counted from the link's first delivery. */
    static Flow credit(Flow flow, int handle, int credit) {
        flow.setHandle(UnsignedInteger.valueOf(handle));
        flow.setDeliveryCount(UnsignedInteger.ZERO);
        flow.setLinkCredit(UnsignedInteger.valueOf(credit));
        return flow;
    }

    void grant(int handle, int credit) {
        say(credit(window(0, 10_000), handle, credit));
    }

    void settle(long first, long last, DeliveryState outcome) {
        Disposition disposition = new Disposition();
        disposition.setRole(Role.RECEIVER);
        disposition.setFirst(UnsignedInteger.valueOf(first));
        disposition.setLast(UnsignedInteger.valueOf(last));
        disposition.setSettled(true);
        disposition.setState(outcome);
        say(disposition);
    }

    void detach(int handle, boolean closed) {
        Detach detach = new Detach();
        detach.setHandle(UnsignedInteger.valueOf(handle));
        detach.setClosed(closed);
        say(detach);
    }

    /** Attaches the two links of the management node, with the handles 7 and 8, and gives credit for answers. */
    void attachManagement(int channel) {
        Attach requests = FrameClient.publisher(7, ManagementNode.ADDRESS);
        Attach responses = FrameClient.consumer(8, QUEUE, true);
        responses.setName(requests.getName());
        ((Source) responses.getSource()).setAddress(ManagementNode.ADDRESS);
        say(channel, responses, new byte[0]);
        say(channel, credit(window(0, 10_000), 8, 10), new byte[0]);
        say(channel, requests, new byte[0]);
    }

    void request(int channel, String method, String path) {
        say(channel, transfer(7), message("", request -> {
            request.setMessageId("1");
            request.setSubject(method);
            request.setAddress(path);
        }));
    }

    static void expect(ErrorCondition error, String condition, String text) {
        assertThat(error.getCondition().toString()).isEqualTo(condition);
        assertThat(error.getDescription()).contains(text);
    }
}
