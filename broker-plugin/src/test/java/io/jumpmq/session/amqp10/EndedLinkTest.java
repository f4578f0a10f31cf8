package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.session.ConnectionSettings;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests transfers that are in flight when the broker ends their link. They must harm no other link, and the client must
 * not take them for accepted.
 */
class EndedLinkTest {
    private static final byte[] PART = new byte[100_000];

    private Amqp10Conversation talk;

    @BeforeEach
    void connect() throws Exception {
        talk = new Amqp10Conversation();
        talk.fill(0);
    }

    private void expectTheSessionToGoOn() {
        talk.publish(9, Amqp10Conversation.EMPTY_MESSAGE);
        assertThat(talk.last(Disposition.class).getState()).isInstanceOf(Accepted.class);
        assertThat(talk.queue().ready()).isEqualTo(1);
    }

    @Test
    void theRestOfAnOversizedMessageIsDiscarded() {
        talk.say(FrameClient.publisher(0, "/queues/" + Amqp10Conversation.QUEUE));
        Transfer transfer = talk.transfer(0);
        transfer.setMore(true);
        for (int bytes = 0; bytes <= ConnectionSettings.DEFAULT.maxMessageBytes(); bytes += PART.length) {
            talk.say(0, transfer, PART);
        }
        Amqp10Conversation.expect(talk.last(Detach.class).getError(), "amqp:link:message-size-exceeded", "larger than");
        talk.say(0, transfer, PART);
        transfer.setMore(false);
        talk.say(0, transfer, PART);
        assertThat(talk.last(Disposition.class).getState()).isInstanceOf(Released.class);
        expectTheSessionToGoOn();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theSessionSurvivesAMessageThatIsCompletedOrAbortedOnARefusedLink(boolean aborted) {
        talk.say(FrameClient.publisher(0, "/queues/missing"));
        Transfer transfer = talk.transfer(0);
        transfer.setMore(true);
        talk.say(0, transfer, PART);
        talk.say(0, transfer, PART);
        transfer.setMore(false);
        transfer.setAborted(aborted);
        talk.say(0, transfer, PART);
        talk.detach(0, true);
        expectTheSessionToGoOn();
    }
}
