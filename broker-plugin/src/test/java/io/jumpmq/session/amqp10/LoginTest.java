package io.jumpmq.session.amqp10;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Map;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.security.SaslChallenge;
import org.apache.qpid.proton.amqp.security.SaslCode;
import org.apache.qpid.proton.amqp.security.SaslInit;
import org.apache.qpid.proton.amqp.security.SaslMechanisms;
import org.apache.qpid.proton.amqp.security.SaslOutcome;
import org.apache.qpid.proton.amqp.security.SaslResponse;
import org.apache.qpid.proton.amqp.transport.Open;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** AMQP 1.0 clients log in with the same SASL mechanisms as AMQP 0-9-1 clients. */
class LoginTest {
    private SimulatedNode node;
    private FrameClient client;

    @BeforeEach
    void connect() throws Exception {
        node = FrameClient.node(Simulation.inOrder(1_700_000_000_000L), "q");
        client = new FrameClient(node, 1, ConnectionSettings.DEFAULT);
        client.say(Unpooled.buffer().writeLong(Amqp10.SASL_HEADER));
        node.settle();
        assertThat(client.hear(SaslMechanisms.class).getSaslServerMechanisms())
                .containsExactly(Symbol.valueOf("PLAIN"), Symbol.valueOf("AMQPLAIN"));
    }

    private void say(Object body) {
        ByteBuf frame = Unpooled.buffer();
        FrameCodec.get().write(frame, FrameCodec.SASL, 0, body);
        client.say(frame);
        node.settle();
    }

    private void init(String mechanism, byte @Nullable [] response) {
        SaslInit init = new SaslInit();
        init.setMechanism(Symbol.valueOf(mechanism));
        init.setInitialResponse(response == null ? null : new Binary(response));
        say(init);
    }

    private static byte[] table(String password) {
        ByteBuf table = Unpooled.buffer();
        FieldTable.of(Map.of("LOGIN", "guest", "PASSWORD", password)).write(table);
        byte[] response = new byte[table.readableBytes() - Integer.BYTES];
        table.skipBytes(Integer.BYTES).readBytes(response);
        return response;
    }

    @Test
    void amqplainWithAnInitialResponseSucceeds() {
        init("AMQPLAIN", table("guest"));
        assertThat(client.hear(SaslOutcome.class).getCode()).isEqualTo(SaslCode.OK);
    }

    @Test
    void amqplainAfterAChallengeSucceeds() {
        init("AMQPLAIN", null);
        client.hear(SaslChallenge.class);
        SaslResponse response = new SaslResponse();
        response.setResponse(new Binary(table("guest")));
        say(response);
        assertThat(client.hear(SaslOutcome.class).getCode()).isEqualTo(SaslCode.OK);
    }

    @Test
    void theOpenFrameNamesTheClusterAndTheNode() {
        FrameClient other = new FrameClient(node, 2, ConnectionSettings.DEFAULT).open();
        node.settle();

        Open open = other.hear(Open.class);
        assertThat(open.getContainerId()).isEqualTo("orders");
        assertThat(open.getProperties().get(Symbol.valueOf("node"))).isEqualTo("jumpmq@here");
    }

    @Test
    void aWrongPasswordIsRefused() {
        init("AMQPLAIN", table("other"));
        assertThat(client.hear(SaslOutcome.class).getCode()).isEqualTo(SaslCode.AUTH);
        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void anonymousIsRefusedIfItWasNotOffered() {
        init("ANONYMOUS", "guest".getBytes(UTF_8));
        assertThat(client.hear(SaslOutcome.class).getCode()).isEqualTo(SaslCode.AUTH);
        assertThat(client.log()).containsExactly("login refused: mechanism ANONYMOUS was not offered");
    }
}
