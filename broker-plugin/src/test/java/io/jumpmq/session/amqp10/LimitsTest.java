package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.security.UserLimits;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.amqp10.message.Sections;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Consumer;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.messaging.Rejected;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Begin;
import org.apache.qpid.proton.amqp.transport.Close;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.ErrorCondition;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Open;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Every resource that a client can use has a limit, and exceeding it ends only the smallest possible scope. */
class LimitsTest {
    private static final String QUEUE = "q";
    private static final long SECOND = 1_000;
    private static final byte[] EMPTY_BODY = {0, 0x53, Sections.DATA, (byte) 0xa0, 0};

    private SimulatedNode node;
    private FrameClient client;

    @BeforeEach
    void connect() throws Exception {
        node = FrameClient.node(Simulation.inOrder(1_700_000_000_000L), QUEUE);
        client = connect(1, ConnectionSettings.DEFAULT);
    }

    private FrameClient connect(int id, ConnectionSettings settings) {
        FrameClient opened = new FrameClient(node, id, settings).open();
        node.settle();
        return opened;
    }

    private static void expect(ErrorCondition error, String condition, String text) {
        assertThat(error.getCondition().toString()).isEqualTo(condition);
        assertThat(error.getDescription()).contains(text);
    }

    private void say(int channel, Object body) {
        client.say(channel, body, new byte[0]);
        node.settle();
    }

    private static Transfer transfer(int id, boolean more) {
        Transfer transfer = new Transfer();
        transfer.setHandle(UnsignedInteger.ZERO);
        transfer.setDeliveryId(UnsignedInteger.valueOf(id));
        transfer.setDeliveryTag(new Binary(new byte[] {(byte) id}));
        transfer.setMore(more);
        return transfer;
    }

    @Test
    void openAndBeginAnnounceTheLimits() {
        List<Object> said = client.hear().stream().map(FrameCodec.Frame::body).toList();
        Open open =
                (Open) said.stream().filter(Open.class::isInstance).findFirst().orElseThrow();
        assertThat(open.getChannelMax().intValue()).isEqualTo(63);
        assertThat(open.getMaxFrameSize().intValue()).isEqualTo(131_072);
        assertThat(open.getIdleTimeOut().longValue()).isEqualTo(60 * SECOND);
        Begin begin = (Begin)
                said.stream().filter(Begin.class::isInstance).findFirst().orElseThrow();
        assertThat(begin.getHandleMax().intValue()).isEqualTo(255);
    }

    @Test
    void aSessionBeyondChannelMaxEndsTheConnection() {
        for (int channel = 1; channel < OpenConnection.MAX_SESSIONS; channel++) {
            say(channel, FrameClient.begin(10));
        }
        assertThat(client.isClosed()).isFalse();
        say(OpenConnection.MAX_SESSIONS, FrameClient.begin(10));
        expect(
                client.hear(Close.class).getError(),
                "amqp:connection:framing-error",
                "channel 64 exceeds channel-max 63");
        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void aUsersChannelLimitAppliesToSessions() {
        var limited = node.broker()
                .commands()
                .administer(List.of(
                        new Command.SetUserLimits("guest", new UserLimits(OptionalInt.empty(), OptionalInt.of(1)))));
        node.settle();
        limited.join();
        say(1, FrameClient.begin(10));
        expect(client.hear(End.class).getError(), "amqp:resource-limit-exceeded", "maximum allowed user limit of 1");
        say(1, new End());
        assertThat(client.isClosed()).isFalse();
    }

    @Test
    void aLinkBeyondHandleMaxEndsItsSession() {
        say(0, FrameClient.consumer(OpenConnection.MAX_LINKS, QUEUE, false));
        expect(client.hear(End.class).getError(), "amqp:connection:framing-error", "handle 256 exceeds handle-max 255");
        say(1, FrameClient.begin(10));
        client.hear(Begin.class);
    }

    @Test
    void aTransferOnAnUnattachedHandleEndsItsSession() {
        say(0, transfer(0, false));
        expect(client.hear(End.class).getError(), "amqp:session:unattached-handle", "handle 0");
        assertThat(client.isClosed()).isFalse();
    }

    @Test
    void aFlowOnAnUnattachedHandleEndsItsSession() {
        Flow flow = new Flow();
        flow.setIncomingWindow(UnsignedInteger.ONE);
        flow.setNextOutgoingId(UnsignedInteger.ZERO);
        flow.setOutgoingWindow(UnsignedInteger.ONE);
        flow.setHandle(UnsignedInteger.ONE);
        say(0, flow);
        expect(client.hear(End.class).getError(), "amqp:session:unattached-handle", "handle 1");
    }

    @Test
    void aHandleThatIsInUseEndsItsSession() {
        say(0, FrameClient.publisher(0, "/queues/" + QUEUE));
        Attach other = FrameClient.publisher(0, "/queues/" + QUEUE);
        other.setName("another");
        say(0, other);
        expect(client.hear(End.class).getError(), "amqp:session:handle-in-use", "handle 0 is in use");
    }

    @Test
    void anAbortedMessageLeavesNothingBehind() {
        say(0, FrameClient.publisher(0, "/queues/" + QUEUE));
        client.say(0, transfer(0, true), EMPTY_BODY);
        Transfer aborted = transfer(0, false);
        aborted.setAborted(true);
        say(0, aborted);
        client.say(0, transfer(1, false), EMPTY_BODY);
        node.settle();
        assertThat(client.hear(Disposition.class).getFirst().intValue()).isEqualTo(1);
        assertThat(node.vhost().requireQueue(QUEUE).port().figures().ready()).isEqualTo(1);
    }

    @Test
    void aMessageWithoutAnAddressOnAnAnonymousLinkIsRejected() {
        say(0, FrameClient.publisher(0, null));
        client.say(0, transfer(0, false), EMPTY_BODY);
        node.settle();
        Rejected rejected = (Rejected) client.hear(Disposition.class).getState();
        expect(rejected.getError(), "amqp:invalid-field", "must have a 'to' address");
        Transfer settled = transfer(1, false);
        settled.setSettled(true);
        client.say(0, settled, EMPTY_BODY);
        node.settle();
        // A settled transfer can be refused only by a detach.
        expect(client.hear(Detach.class).getError(), "amqp:invalid-field", "must have a 'to' address");
    }

    /** Sends only an open frame, and expects this error. */
    private void expectRefused(Consumer<Open> with, String condition, String text) {
        FrameClient other = new FrameClient(node, 2, ConnectionSettings.DEFAULT);
        other.say(FrameClient.opening(with));
        node.settle();
        List<Object> said = other.hear().stream().map(FrameCodec.Frame::body).toList();
        assertThat(((Open) said.get(said.size() - 2)).getProperties().get(Symbol.valueOf("version")))
                .isEqualTo("4.2.0");
        expect(((Close) said.get(said.size() - 1)).getError(), condition, text);
        assertThat(other.isClosed()).isTrue();
    }

    @Test
    void anUnacceptableOpenEndsTheConnection() {
        expectRefused(
                open -> open.setMaxFrameSize(UnsignedInteger.valueOf(511)),
                "amqp:frame-size-too-small",
                "below the minimum of 512");
        expectRefused(
                open -> open.setIdleTimeOut(UnsignedInteger.valueOf(999)),
                "amqp:not-allowed",
                "below the minimum of 1000");
        expectRefused(open -> open.setHostname("vhost:none"), "amqp:not-found", "vhost none not found");
    }

    @Test
    void aConnectionBeyondTheUsersLimitIsRefused() {
        var limited = node.broker()
                .commands()
                .administer(List.of(
                        new Command.SetUserLimits("guest", new UserLimits(OptionalInt.of(1), OptionalInt.empty()))));
        node.settle();
        limited.join();
        expectRefused(open -> {}, "amqp:resource-limit-exceeded", "user connection limit (1) is reached");
    }

    @Test
    void anOversizedFrameEndsTheConnectionBeforeItHasArrived() {
        client.hear();
        client.say(Unpooled.buffer().writeInt(131_073).writeByte(2).writeByte(0).writeShort(0));
        node.settle();
        expect(client.hear(Close.class).getError(), "amqp:connection:framing-error", "frame size 131073 exceeds");
    }

    @Test
    void aMessageThatIsTooLongEndsItsLinkAndTakesNoMemory() {
        FrameClient small = new FrameClient(
                        node, 2, new ConnectionSettings(131_072, 2047, 60, 200_000, 10_000, 30_000, 1_800_000, true, 0))
                .open();
        small.say(FrameClient.publisher(0, "/queues/" + QUEUE));
        node.settle();
        assertThat(small.hear(Attach.class).getMaxMessageSize().longValue()).isEqualTo(200_000);
        small.say(0, transfer(0, true), new byte[100_000]);
        node.settle();
        assertThat(node.broker().memory().connections().heldBytes()).isGreaterThanOrEqualTo(100_000);
        small.say(0, transfer(0, true), new byte[100_001]);
        node.settle();
        expect(
                small.hear(Detach.class).getError(),
                "amqp:link:message-size-exceeded",
                "larger than max-message-size 200000");
        assertThat(node.broker().memory().connections().heldBytes()).isZero();
        assertThat(small.isClosed()).isFalse();
    }

    @Test
    void aPublishersCreditIsRenewedAsItsMessagesArrive() {
        client.say(FrameClient.publisher(0, "/queues/" + QUEUE));
        node.settle();
        assertThat(client.hear(Flow.class).getLinkCredit().intValue()).isEqualTo(PublishingLink.MAX_CREDIT);
        for (int i = 0; i < PublishingLink.MAX_CREDIT / 2; i++) {
            client.say(0, transfer(i, false), EMPTY_BODY);
        }
        node.settle();
        assertThat(client.hear(Flow.class).getLinkCredit().intValue()).isEqualTo(PublishingLink.MAX_CREDIT);
    }

    private void pass(FrameClient who, long millis) {
        for (long end = node.nowMillis() + millis; node.nowMillis() < end; ) {
            node.advance(SECOND);
            who.tick();
            node.settle();
        }
    }

    @Test
    void aSilentClientIsClosedAfterTwiceItsIdleTimeOut() {
        pass(client, 119 * SECOND);
        assertThat(client.isClosed()).isFalse();
        pass(client, 3 * SECOND);
        expect(client.hear(Close.class).getError(), "amqp:resource-limit-exceeded", "idle time-out");
        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void aConsumerThatTimesOutLosesItsLinkAndItsDeliveries() {
        FrameClient slow = new FrameClient(
                        node, 2, new ConnectionSettings(131_072, 2047, 60, 16 << 20, 10_000, 30_000, 5_000, true, 0))
                .open();
        slow.say(FrameClient.consumer(0, QUEUE, false));
        Flow flow = new Flow();
        flow.setNextIncomingId(UnsignedInteger.ONE);
        flow.setIncomingWindow(UnsignedInteger.valueOf(10));
        flow.setNextOutgoingId(UnsignedInteger.ZERO);
        flow.setOutgoingWindow(UnsignedInteger.ZERO);
        flow.setHandle(UnsignedInteger.ZERO);
        flow.setDeliveryCount(UnsignedInteger.ZERO);
        flow.setLinkCredit(UnsignedInteger.ONE);
        slow.say(flow);
        client.say(FrameClient.publisher(0, "/queues/" + QUEUE));
        client.say(0, transfer(0, false), EMPTY_BODY);
        node.settle();
        slow.hear(Transfer.class);
        pass(slow, 4 * SECOND);
        assertThat(node.vhost().requireQueue(QUEUE).port().figures().ready()).isZero();
        pass(slow, 3 * SECOND);
        expect(slow.hear(Detach.class).getError(), "amqp:precondition-failed", "within 5000 ms");
        assertThat(node.vhost().requireQueue(QUEUE).port().figures().ready()).isEqualTo(1);
    }

    @Test
    void aHandshakeThatTakesTooLongEnds() {
        FrameClient slow = new FrameClient(node, 3, ConnectionSettings.DEFAULT);
        slow.say(Unpooled.buffer().writeLong(Amqp10.SASL_HEADER));
        pass(slow, 12 * SECOND);
        assertThat(slow.isClosed()).isTrue();
    }

    @Test
    void aClientThatSkipsSaslReceivesTheSaslHeader() {
        FrameClient stranger = new FrameClient(node, 4, ConnectionSettings.DEFAULT);
        stranger.say(Unpooled.buffer().writeLong(Amqp10.HEADER));
        node.settle();
        assertThat(stranger.header()).isEqualTo(Amqp10.SASL_HEADER);
        assertThat(stranger.isClosed()).isTrue();
    }
}
