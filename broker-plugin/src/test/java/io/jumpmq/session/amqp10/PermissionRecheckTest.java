package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.security.Permission;
import io.jumpmq.security.TopicPermission;
import io.jumpmq.simulation.SimulatedNode;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a token refresh ({@code PUT /auth/tokens} on the management node) checks every link of the connection
 * against the user's current permissions.
 */
class PermissionRecheckTest {
    private static final int MANAGEMENT = 1;

    private Amqp10Conversation talk;

    @BeforeEach
    void connect() throws Exception {
        talk = new Amqp10Conversation();
        talk.say(MANAGEMENT, FrameClient.begin(100), new byte[0]);
        talk.attachManagement(MANAGEMENT);
    }

    private void attach(boolean sends, String address) {
        Attach attach = sends ? FrameClient.publisher(0, address) : FrameClient.consumer(0, "", false);
        if (!sends) {
            ((Source) attach.getSource()).setAddress(address);
        }
        talk.say(attach);
        refresh();
        assertThat(talk.heard(End.class)).isEmpty();
    }

    private void refresh() {
        talk.request(MANAGEMENT, "PUT", "/auth/tokens");
        assertThat(talk.heard(Transfer.class)).hasSize(1);
        assertThat(talk.received().get(talk.received().size() - 1).getSubject()).isEqualTo("204");
    }

    @ParameterizedTest
    @CsvSource({
        "true, /queues/q, exchange 'amq.default'",
        "true, /exchanges/amq.direct/key, exchange 'amq.direct'",
        "false, /queues/q, queue 'q'",
        "false, /topic/key, exchange 'amq.topic'",
    })
    void aWithdrawnPermissionEndsTheSession(boolean sends, String address, String resource) {
        attach(sends, address);
        talk.administer(
                new Command.SetPermission(SimulatedNode.VHOST, "guest", Permission.of(".*", "^amq.gen", "^amq.gen")));
        refresh();
        assertThat(talk.heard(End.class)).hasSize(1);
        Amqp10Conversation.expect(talk.last(End.class).getError(), "amqp:unauthorized-access", resource);
        refresh();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aWithdrawnTopicPermissionEndsTheSession(boolean sends) {
        attach(sends, "/topic/key");
        TopicPermission others = TopicPermission.of("guest", SimulatedNode.VHOST, "other", "other");
        talk.administer(new Command.SetTopicPermission(SimulatedNode.VHOST, "guest", "amq.topic", others));
        refresh();
        Amqp10Conversation.expect(talk.last(End.class).getError(), "amqp:unauthorized-access", "key");
    }
}
