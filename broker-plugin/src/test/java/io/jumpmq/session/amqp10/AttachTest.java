package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnknownDescribedType;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.DeleteOnClose;
import org.apache.qpid.proton.amqp.messaging.DeleteOnNoLinks;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.messaging.Target;
import org.apache.qpid.proton.amqp.messaging.TerminusDurability;
import org.apache.qpid.proton.amqp.messaging.TerminusExpiryPolicy;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The answer to an attach states the settings in effect, and a request that could lose messages is refused. */
class AttachTest {
    private Amqp10Conversation talk;

    @BeforeEach
    void connect() throws Exception {
        talk = new Amqp10Conversation();
    }

    private void attach(String address, Consumer<Source> with) {
        Attach attach = FrameClient.consumer(0, Amqp10Conversation.QUEUE, true);
        Source source = (Source) attach.getSource();
        source.setAddress(address);
        with.accept(source);
        talk.say(attach);
    }

    private static Consumer<Source> filter(Object descriptor, Object value) {
        return source -> source.setFilter(Map.of(Symbol.valueOf("name"), new UnknownDescribedType(descriptor, value)));
    }

    private static Arguments request(String text, String address, Consumer<Source> with) {
        return Arguments.of(text, address, with);
    }

    static Stream<Arguments> unsupportedSourceFeaturesAreRefused() {
        return Stream.of(
                request("browsing", "/queues/q", source -> source.setDistributionMode(Symbol.valueOf("copy"))),
                request("browsing", "new", source -> source.setDistributionMode(Symbol.valueOf("copy"))),
                request("selectors", "/queues/q", filter(UnsignedLong.valueOf(0x468c_0000_0004L), "a = 1")),
                request("selectors", "/queues/q", filter(Symbol.valueOf("apache.org:selector-filter:string"), "a = 1")),
                request("filters", "/queues/q", filter(Symbol.valueOf("amqp:sql-filter"), "a = 1")),
                request("filters", "/queues/q", filter(UnsignedLong.valueOf(0x174), Map.of("a", 1))),
                request("no-local", "/topic/a", filter(UnsignedLong.valueOf(0x468c_0000_0003L), List.of())),
                request("durable", "/topic/a", source -> source.setDurable(TerminusDurability.UNSETTLED_STATE)),
                request(
                        "durable",
                        "/exchange/amq.fanout",
                        source -> source.setExpiryPolicy(TerminusExpiryPolicy.NEVER)),
                request("shared", "/topic/a", source -> source.setCapabilities(Symbol.valueOf("shared"))));
    }

    @ParameterizedTest
    @MethodSource
    void unsupportedSourceFeaturesAreRefused(String text, String address, Consumer<Source> with) {
        talk.fill(3);
        attach(address, with);
        assertThat(talk.last(Attach.class).getSource()).isNull();
        Amqp10Conversation.expect(talk.last(Detach.class).getError(), "amqp:not-implemented", text);
        talk.grant(0, 10);
        assertThat(talk.received()).isEmpty();
        assertThat(talk.queue().ready()).isEqualTo(3);
        assertThat(talk.node.vhost().queues()).hasSize(1);
    }

    @Test
    void aSourceIsAnsweredWithTheSettingsInEffect() {
        attach(
                "/queues/q",
                filter(Symbol.valueOf("rabbitmq:stream-offset-spec"), "first").andThen(source -> {
                    source.setDurable(TerminusDurability.UNSETTLED_STATE);
                    source.setExpiryPolicy(TerminusExpiryPolicy.NEVER);
                    source.setTimeout(UnsignedInteger.valueOf(60));
                    source.setCapabilities(Symbol.valueOf("topic"), Symbol.valueOf("queue"), Symbol.valueOf("global"));
                    source.setDefaultOutcome(Accepted.getInstance());
                }));
        Source answer = (Source) talk.last(Attach.class).getSource();
        assertThat(answer.getAddress()).isEqualTo("/queues/q");
        assertThat(answer.getDistributionMode().toString()).isEqualTo("move");
        assertThat(answer.getDurable()).isEqualTo(TerminusDurability.NONE);
        assertThat(answer.getExpiryPolicy()).isEqualTo(TerminusExpiryPolicy.LINK_DETACH);
        assertThat(answer.getTimeout()).isEqualTo(UnsignedInteger.ZERO);
        assertThat(answer.getCapabilities()).containsExactly(Symbol.valueOf("queue"));
        assertThat(answer.getDefaultOutcome()).isInstanceOf(Released.class);
        assertThat((Object) answer.getFilter()).isNull();
        assertThat(talk.heard(Detach.class)).isEmpty();
    }

    @Test
    void aDynamicTargetIsAnsweredWithItsRealLifetime() {
        Attach attach = FrameClient.publisher(0, null);
        Target target = (Target) attach.getTarget();
        Symbol policy = Symbol.valueOf("lifetime-policy");
        target.setDynamic(true);
        target.setDurable(TerminusDurability.CONFIGURATION);
        target.setDynamicNodeProperties(Map.of(policy, DeleteOnNoLinks.getInstance()));
        target.setCapabilities(Symbol.valueOf("temporary-queue"), Symbol.valueOf("DELAYED_DELIVERY"));
        talk.say(attach);
        Target answer = (Target) talk.last(Attach.class).getTarget();
        assertThat(answer.getAddress()).startsWith("/queues/amq.dyn-");
        assertThat(answer.getDurable()).isEqualTo(TerminusDurability.NONE);
        assertThat(answer.getDynamicNodeProperties().get(policy)).isInstanceOf(DeleteOnClose.class);
        assertThat(answer.getCapabilities()).containsExactly(Symbol.valueOf("temporary-queue"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/topic/news.*", "/exchange/amq.topic/news.*"})
    void theAnswerToAnExchangeSubscriptionRepeatsTheRequestedAddress(String address) {
        attach(address, source -> source.setDistributionMode(Symbol.valueOf("copy")));
        assertThat(talk.last(Attach.class).getSource().getAddress()).isEqualTo(address);
        talk.grant(0, 1);
        talk.say(FrameClient.publisher(1, "/topic/news.today"));
        talk.publish(1, Amqp10Conversation.EMPTY_MESSAGE);
        assertThat(talk.received()).hasSize(1);
        talk.detach(0, true);
        assertThat(talk.node.vhost().queues()).hasSize(1);
    }

    @Test
    void aSubscriptionThatCannotBeBoundLeavesNoQueue() {
        attach("/exchange/missing/key", source -> {});
        Amqp10Conversation.expect(talk.last(Detach.class).getError(), "amqp:not-found", "missing");
        assertThat(talk.node.vhost().queues()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDetachIsAnsweredWithTheSameClosedFlag(boolean closed) {
        talk.fill(1);
        for (int round = 0; round < 2; round++) {
            talk.say(FrameClient.consumer(0, Amqp10Conversation.QUEUE, false));
            talk.grant(0, 1);
            assertThat(talk.heard(Transfer.class)).hasSize(1);
            talk.detach(0, closed);
            assertThat(talk.last(Detach.class).getClosed()).isEqualTo(closed);
            assertThat(talk.queue().ready()).isEqualTo(1);
        }
        talk.detach(9, closed);
        assertThat(talk.last(Detach.class).getClosed()).isEqualTo(closed);
    }
}
