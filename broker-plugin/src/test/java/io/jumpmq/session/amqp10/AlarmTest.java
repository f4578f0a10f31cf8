package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.security.Permission;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import java.util.Arrays;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.AmqpValue;
import org.apache.qpid.proton.amqp.transport.Begin;
import org.apache.qpid.proton.amqp.transport.Close;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** During an alarm nothing that is published is routed or accepted, and the rest of the connection keeps working. */
class AlarmTest {
    private Amqp10Conversation talk;

    @BeforeEach
    void connect() throws Exception {
        talk = new Amqp10Conversation();
    }

    private void raiseAlarm() {
        talk.node.broker().memory().limit(0);
        talk.pause();
    }

    private void clearAlarm() {
        talk.node.broker().memory().limit(1 << 30);
        talk.pause();
    }

    private int window() {
        return talk.last(Flow.class).getIncomingWindow().intValue();
    }

    @Test
    void anIdleSessionsWindowClosesAndReopens() {
        talk.fill(2);
        raiseAlarm();
        assertThat(window()).isZero();
        assertThat(talk.last(Flow.class).getNextIncomingId().intValue()).isEqualTo(2);
        talk.pause();
        assertThat(talk.heard(Flow.class)).isEmpty();
        clearAlarm();
        assertThat(window()).isEqualTo(SessionFlow.UNLIMITED);
    }

    @Test
    void aNewConnectionsFirstMessageWaitsForTheAlarmToEnd() {
        raiseAlarm();
        talk = new Amqp10Conversation(talk.node, 2);
        assertThat(talk.last(Begin.class).getIncomingWindow().intValue()).isZero();
        talk.fill(0);
        assertThat(window()).isZero();
        talk.publish(9, Amqp10Conversation.EMPTY_MESSAGE);
        assertThat(talk.heard(Disposition.class)).isEmpty();
        talk.pause();
        assertThat(talk.queue().ready()).isZero();
        clearAlarm();
        assertThat(talk.last(Disposition.class).getState()).isInstanceOf(Accepted.class);
        assertThat(talk.queue().ready()).isEqualTo(1);
    }

    @Test
    void inAClusterTheWindowClosesOnlyWhenAMessageIsRoutedToTheNodeWithTheAlarm() throws Exception {
        QueuePlacement clustered = new QueuePlacement() {};
        talk = new Amqp10Conversation(FrameClient.node(Simulation.inOrder(0), Amqp10Conversation.QUEUE, clustered), 1);
        raiseAlarm();
        talk.fill(0);
        assertThat(window()).isEqualTo(SessionFlow.UNLIMITED);
        talk.publish(9, Amqp10Conversation.EMPTY_MESSAGE);
        assertThat(window()).isZero();
        talk.pause();
        assertThat(talk.queue().ready()).isZero();
        clearAlarm();
        assertThat(window()).isEqualTo(SessionFlow.UNLIMITED);
        assertThat(talk.last(Disposition.class).getState()).isInstanceOf(Accepted.class);
    }

    @Test
    void theSameConnectionDrainsAQueueAndItsOwnMessagesFollowInOrder() {
        talk.fill(10);
        raiseAlarm();
        talk.publish(9, Amqp10Conversation.message("first"));
        talk.publish(9, Amqp10Conversation.message("second"));
        assertThat(talk.client.isPaused()).isFalse();
        talk.say(FrameClient.consumer(0, Amqp10Conversation.QUEUE, false));
        talk.grant(0, 100);
        assertThat(talk.received()).hasSize(10);
        talk.settle(0, 9, Accepted.getInstance());
        assertThat(talk.queue().unacknowledged()).isZero();
        talk.node.broker().memory().limit(1 << 30);
        talk.publish(9, Amqp10Conversation.message("third"));
        talk.pause();
        assertThat(talk.received().subList(10, 13))
                .extracting(message -> ((AmqpValue) message.getBody()).getValue())
                .containsExactly("first", "second", "third");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theAcknowledgementOfARepublishedMessageWaitsUntilItsBlockedCopyIsPublished(boolean socketBreaks) {
        talk.administer(new Command.DeclareQueue(
                SimulatedNode.VHOST,
                "in",
                true,
                false,
                false,
                FieldTable.EMPTY,
                talk.node.broker().operator()));
        QueuePort in = talk.node.vhost().requireQueue("in").port();
        talk.fill(0);
        talk.say(FrameClient.publisher(1, "/queues/in"));
        talk.publish(1, Amqp10Conversation.EMPTY_MESSAGE);
        talk.say(FrameClient.consumer(0, "in", false));
        talk.grant(0, 1);
        raiseAlarm();
        talk.publish(9, Amqp10Conversation.EMPTY_MESSAGE);
        talk.settle(0, 0, Accepted.getInstance());
        assertThat(in.figures().unacknowledged()).isEqualTo(1);

        if (socketBreaks) {
            talk.client.hangUp();
        }
        clearAlarm();
        assertThat(in.figures().unacknowledged()).isZero();
        assertThat(in.figures().ready()).isEqualTo(socketBreaks ? 1 : 0);
        assertThat(talk.queue().ready()).isOne();
    }

    @Test
    void aPartlyTransferredMessageMayBeCompletedAndDoesNotCountTowardsTheAlarm() {
        talk.fill(0);
        byte[] message = Amqp10Conversation.message("x".repeat(100_000));
        Transfer transfer = talk.transfer(9);
        transfer.setMore(true);
        talk.say(0, transfer, Arrays.copyOf(message, 40_000));
        raiseAlarm();
        assertThat(window()).isEqualTo(1);
        talk.say(0, transfer, Arrays.copyOfRange(message, 40_000, 80_000));
        assertThat(window()).isEqualTo(1);
        transfer.setMore(false);
        talk.say(0, transfer, Arrays.copyOfRange(message, 80_000, message.length));
        assertThat(window()).isZero();
        assertThat(talk.node.broker().memory().heldBytes()).isZero();
        clearAlarm();
        assertThat(talk.queue().ready()).isEqualTo(1);
    }

    @Test
    void aManagementOnlySessionKeepsItsWindowOpen() {
        raiseAlarm();
        talk.attachManagement(0);
        assertThat(window()).isEqualTo(SessionFlow.UNLIMITED);
        talk.request(0, "DELETE", "/queues/q/messages");
        assertThat(talk.received().get(0).getSubject()).isEqualTo("200");
    }

    @Test
    void theBrokerStopsReadingFromAClientThatIgnoresTheSessionWindow() {
        talk.fill(0);
        raiseAlarm();
        byte[] message = Amqp10Conversation.message("x".repeat(100_000));
        int messages = (int) (PublishingLink.MAX_PARKED_BYTES / message.length) + 2;
        for (int i = 0; i < messages; i++) {
            talk.publish(9, message);
        }
        assertThat(talk.client.machine().isSuspended()).isTrue();
        clearAlarm();
        assertThat(talk.queue().ready()).isEqualTo(messages);
    }

    @Test
    void aBlockedPresettledMessageSurvivesADetachAndDelaysTheAnswerToClose() {
        talk.fill(0);
        raiseAlarm();
        Transfer settled = talk.transfer(9);
        settled.setSettled(true);
        talk.say(0, settled, Amqp10Conversation.EMPTY_MESSAGE);
        talk.detach(9, true);
        assertThat(talk.heard(Detach.class)).hasSize(1);
        talk.say(new End());
        talk.say(new Close());
        assertThat(talk.client.isClosed()).isFalse();
        clearAlarm();
        assertThat(talk.heard(Close.class)).hasSize(1);
        assertThat(talk.queue().ready()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 200})
    void messagesReceivedDuringAnAlarmArePublishedAfterItAlthoughTheSocketHasClosed(int messages) {
        talk.fill(0);
        raiseAlarm();
        byte[] message = Amqp10Conversation.message("x".repeat(100_000));
        for (int i = 0; i < messages; i++) {
            talk.publish(9, message);
        }
        talk.client.hangUp();
        talk.pause();
        assertThat(talk.queue().ready()).isZero();
        clearAlarm();
        assertThat(talk.queue().ready()).isEqualTo(messages);
    }

    @Test
    void aClosedConnectionsWaitingMessageIsCountedAsDroppedIfItsPermissionIsWithdrawn() {
        talk.fill(0);
        raiseAlarm();
        talk.publish(9, Amqp10Conversation.EMPTY_MESSAGE);
        talk.client.hangUp();
        talk.administer(new Command.SetPermission(SimulatedNode.VHOST, "guest", Permission.of("", "", "")));
        clearAlarm();
        assertThat(talk.queue().ready()).isZero();
        assertThat(talk.node.broker().counters().drops().total(DropReason.PUBLISHER_GONE))
                .isOne();
    }

    @Test
    void aBlockedMessageIsRoutedByTheCatalogAsItIsAfterTheAlarm() {
        talk.say(FrameClient.publisher(0, "/exchanges/amq.fanout"));
        raiseAlarm();
        talk.publish(0, Amqp10Conversation.EMPTY_MESSAGE);
        talk.administer(new Command.Bind(
                SimulatedNode.VHOST,
                "amq.fanout",
                DestinationKind.QUEUE,
                Amqp10Conversation.QUEUE,
                "",
                FieldTable.EMPTY,
                talk.node.broker().operator()));
        clearAlarm();
        assertThat(talk.last(Disposition.class).getState()).isInstanceOf(Accepted.class);
        assertThat(talk.queue().ready()).isEqualTo(1);
    }

    @Test
    void aBlockedMessageIsNotPublishedIfItsUserHasLostThePermission() {
        talk.fill(0);
        raiseAlarm();
        talk.publish(9, Amqp10Conversation.EMPTY_MESSAGE);
        talk.administer(new Command.SetPermission(SimulatedNode.VHOST, "guest", Permission.of("", "", "")));
        clearAlarm();
        Amqp10Conversation.expect(talk.last(End.class).getError(), "amqp:unauthorized-access", "amq.default");
        assertThat(talk.queue().ready()).isZero();
    }
}
