package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sizes, windows, credit and delivery ids are unsigned or serial numbers, over their whole range. */
class UnsignedFieldsTest {
    private static final long TOP = 0xffff_ffffL;

    private Amqp10Conversation talk;

    @BeforeEach
    void connect() throws Exception {
        talk = new Amqp10Conversation();
    }

    private void consume(boolean settled, String maxMessageSize) {
        Attach attach = FrameClient.consumer(0, Amqp10Conversation.QUEUE, settled);
        attach.setMaxMessageSize(UnsignedLong.valueOf(maxMessageSize));
        talk.say(attach);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "2147483648", "4294967296", "9223372036854775808", "18446744073709551615"})
    void aHugeMaxMessageSizeIsNoLimit(String size) {
        talk.fill(10);
        consume(false, size);
        talk.grant(0, 1);
        assertThat(talk.received()).hasSize(1);
        assertThat(talk.queue().ready()).isEqualTo(9);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMessageBeyondMaxMessageSizeEndsTheLinkAndStaysInItsQueue(boolean settled) {
        talk.fill(1);
        talk.publish(9, Amqp10Conversation.message("x".repeat(1_000)));
        talk.publish(9, Amqp10Conversation.message("small"));
        consume(settled, "500");
        talk.grant(0, 10);
        assertThat(talk.received()).hasSize(1);
        Amqp10Conversation.expect(
                talk.last(Detach.class).getError(), "amqp:link:message-size-exceeded", "max-message-size 500");
        assertThat(talk.queue().ready()).isEqualTo(settled ? 2 : 3);
        assertThat(talk.heard(End.class)).isEmpty();
    }

    @Test
    void aMessageThatWasTooLargeToSendDoesNotCountTowardsTheDeliveryLimit() {
        FieldTable arguments = FieldTable.of(Map.of("x-queue-type", "quorum", "x-delivery-limit", 0));
        talk.administer(new Command.DeclareQueue(
                SimulatedNode.VHOST,
                "limited",
                true,
                false,
                false,
                arguments,
                talk.node.broker().operator()));
        talk.say(FrameClient.publisher(1, "/queues/limited"));
        talk.publish(1, Amqp10Conversation.message("x".repeat(1_000)));
        talk.publish(1, Amqp10Conversation.message("behind it"));
        Attach attach = FrameClient.consumer(0, "limited", false);
        attach.setMaxMessageSize(UnsignedLong.valueOf(500));
        talk.say(attach);
        talk.grant(0, 10);
        Amqp10Conversation.expect(
                talk.last(Detach.class).getError(), "amqp:link:message-size-exceeded", "stays in its queue");
        assertThat(talk.node.vhost().requireQueue("limited").port().figures().ready())
                .isEqualTo(2);
    }

    @Test
    void aDirectReplyBeyondMaxMessageSizeEndsItsLink() {
        Attach attach = FrameClient.consumer(0, Amqp10Conversation.QUEUE, true);
        Source dynamic = new Source();
        dynamic.setDynamic(true);
        attach.setSource(dynamic);
        attach.setMaxMessageSize(UnsignedLong.valueOf(500));
        talk.say(attach);
        String address = talk.last(Attach.class).getSource().getAddress();
        talk.grant(0, 1);
        talk.say(FrameClient.publisher(1, address));
        talk.publish(1, Amqp10Conversation.message("x".repeat(1_000)));
        assertThat(talk.received()).isEmpty();
        assertThat(talk.node.broker().counters().drops().total(DropReason.REPLY_UNDELIVERABLE))
                .isEqualTo(1);
        Amqp10Conversation.expect(
                talk.last(Detach.class).getError(), "amqp:link:message-size-exceeded", "max-message-size 500");
    }

    @Test
    void aWindowSmallerThanTheTransfersInFlightCountsAsClosed() {
        talk.fill(30);
        consume(false, "0");
        talk.say(Amqp10Conversation.credit(Amqp10Conversation.window(0, 10), 0, 100));
        talk.say(Amqp10Conversation.window(5, 0));
        talk.say(Amqp10Conversation.window(5, 4));
        assertThat(talk.received()).hasSize(10);
        talk.say(Amqp10Conversation.window(5, 7));
        assertThat(talk.received()).hasSize(12);
    }

    @ParameterizedTest
    @ValueSource(longs = {1L << 31, TOP})
    void aHugeSessionWindowAllowsDeliveries(long window) {
        talk.fill(30);
        consume(false, "0");
        talk.say(Amqp10Conversation.credit(Amqp10Conversation.window(0, 10), 0, 100));
        talk.say(Amqp10Conversation.window(5, window));
        assertThat(talk.received()).hasSize(30);
    }

    @Test
    void creditSmallerThanTheDeliveriesInFlightCountsAsZero() {
        talk.fill(30);
        consume(false, "0");
        talk.say(Amqp10Conversation.credit(Amqp10Conversation.window(0, 10), 0, 20));
        talk.grant(0, 5);
        assertThat(talk.received()).hasSize(10);
        talk.grant(0, 12);
        assertThat(talk.received()).hasSize(12);
    }

    @Test
    void aConsumerPriorityAboveTheIntRangeCountsAsHighAndNotNegative() {
        talk.fill(0);
        List<Object> priorities = List.of(1, UnsignedInteger.MAX_VALUE);
        for (int handle = 0; handle < priorities.size(); handle++) {
            Attach attach = FrameClient.consumer(handle, Amqp10Conversation.QUEUE, false);
            attach.setProperties(Map.of(Symbol.valueOf("rabbitmq:priority"), priorities.get(handle)));
            talk.say(attach);
            talk.grant(handle, 1);
        }
        talk.publish(9, Amqp10Conversation.EMPTY_MESSAGE);
        // The broker's handle 2 belongs to the third link that was attached: the consumer with the huge priority.
        assertThat(talk.last(Transfer.class).getHandle().intValue()).isEqualTo(2);
    }

    @Test
    void aDispositionMayCoverAllDeliveryIds() {
        talk.fill(3);
        consume(false, "0");
        talk.grant(0, 3);
        talk.settle(1, TOP, Accepted.getInstance());
        talk.detach(0, true);
        assertThat(talk.queue().ready()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void deliveryIdsWrapAround(boolean asOneRange) throws Exception {
        talk.fill(5);
        consume(false, "0");
        skipDeliveryIdsTo(TOP - 1);
        talk.grant(0, 5);
        assertThat(talk.last(Transfer.class).getDeliveryId().intValue()).isEqualTo(2);
        if (asOneRange) {
            talk.settle(TOP - 1, 1, Accepted.getInstance());
        } else {
            for (long id : new long[] {TOP - 1, TOP, 0, 1}) {
                talk.settle(id, id, Accepted.getInstance());
            }
        }
        talk.detach(0, true);
        assertThat(talk.queue().ready()).isEqualTo(1);
    }

    /** Sets the session's next delivery id, so that the test need not make four billion deliveries. */
    private void skipDeliveryIdsTo(long id) throws Exception {
        Object connection =
                field(talk.client.machine().getClass().getSuperclass(), "state").get(talk.client.machine());
        Engine engine = (Engine) field(OpenConnection.class, "engine").get(connection);
        Object session = engine.connection().sessionHead(null, null);
        Object transport = field(session.getClass(), "_transportSession").get(session);
        field(transport.getClass(), "_outgoingDeliveryId").set(transport, UnsignedInteger.valueOf(id));
    }

    private static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
