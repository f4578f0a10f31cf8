package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.leader.LeaderConsumers;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedByte;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.UnsignedShort;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.message.Message;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests AMQP 1.0 consumer links as members of an elastic queue. */
class ElasticLinkTest {
    private static final String ELASTIC = "elastic";

    private Amqp10Conversation talk;

    @BeforeEach
    void declare() throws IOException {
        talk = new Amqp10Conversation();
        FieldTable arguments = FieldTable.of(Map.of("x-elastic", true, "x-hash-property", "group_id"));
        talk.administer(new Command.DeclareQueue(
                SimulatedNode.VHOST,
                ELASTIC,
                true,
                false,
                false,
                arguments,
                talk.node.broker().operator()));
    }

    private void attach(int handle, String name, Object value) {
        Attach attach = FrameClient.consumer(handle, ELASTIC, false);
        attach.setProperties(Map.of(Symbol.valueOf(name), value));
        talk.say(attach);
    }

    private List<ElasticSnapshot.Member> members() {
        List<QueueReply<ElasticSnapshot>> replies = new ArrayList<>();
        Loop loop = talk.node.loops().get(0);
        loop.run(() -> talk.node.vhost().requireQueue(ELASTIC).port().snapshot(loop, replies::add));
        talk.node.settle();
        return ((QueueReply.Answered<ElasticSnapshot>) replies.get(0)).value().members();
    }

    @Test
    void attachPropertiesSetTheMemberIdAndWeight() {
        attach(0, "x-member-id", "pod-0");
        attach(1, "x-member-id", Symbol.valueOf("pod-1"));
        attach(2, "x-weight", UnsignedByte.valueOf((byte) 200));
        attach(3, "x-weight", UnsignedShort.valueOf((short) 3));
        attach(4, "x-weight", UnsignedInteger.valueOf(4));
        attach(5, "x-weight", UnsignedLong.valueOf(5));
        attach(6, "x-weight", 6L);

        assertThat(members())
                .map(member -> member.named() ? member.id() : "" + member.weight())
                .containsExactly("pod-0", "pod-1", "200", "3", "4", "5", "6");
    }

    @Test
    void anAttachPropertySetsTheConcurrency() {
        attach(0, "x-concurrency", "2");
        attach(1, "x-concurrency", UnsignedInteger.valueOf(30));
        attach(2, "x-concurrency", UnsignedShort.MAX_VALUE);

        assertThat(LeaderConsumers.concurrencies(talk.node.broker(), ELASTIC)).containsExactly(2, 30, 65_535);
    }

    static Stream<Arguments> anInvalidPropertyEndsOnlyItsLink() {
        return Stream.of(
                Arguments.of("x-weight", UnsignedLong.valueOf(-1)),
                Arguments.of("x-weight", UnsignedInteger.ZERO),
                Arguments.of("x-weight", List.of(1)),
                Arguments.of("x-concurrency", UnsignedInteger.ZERO),
                Arguments.of("x-concurrency", UnsignedInteger.valueOf(65_536)),
                Arguments.of("x-member-id", new Binary(new byte[1])),
                Arguments.of("x-member-id", "x".repeat(256)));
    }

    @ParameterizedTest
    @MethodSource
    void anInvalidPropertyEndsOnlyItsLink(String name, Object value) {
        attach(0, "x-member-id", "stays");
        attach(1, name, value);

        Amqp10Conversation.expect(
                talk.last(Detach.class).getError(), "amqp:precondition-failed", "invalid arg '" + name + "'");
        assertThat(members()).map(ElasticSnapshot.Member::id).containsExactly("stays");
    }

    @Test
    void aReleasedMessageParksItsKey() {
        Map<String, Object> retry = Map.of("delayed-retry-type", "returned", "delayed-retry-min", 60_000);
        talk.administer(
                new Command.SetPolicy(SimulatedNode.VHOST, Policy.of("p", "", Policy.Target.QUEUES, 0, retry, false)));
        attach(0, "x-weight", 1);
        talk.grant(0, 10);
        talk.say(FrameClient.publisher(1, "/queues/" + ELASTIC));
        talk.publish(1, Amqp10Conversation.message("", message -> message.setGroupId("a")));
        talk.settle(0, 0, Released.getInstance());
        for (String group : List.of("a", "b")) {
            talk.publish(1, Amqp10Conversation.message("", message -> message.setGroupId(group)));
        }

        assertThat(talk.received()).map(Message::getGroupId).containsExactly("a", "b");
        assertThat(members()).map(ElasticSnapshot.Member::ready).containsExactly(2);
    }

    @Test
    void assignmentHeadersArriveAsAnnotations() {
        attach(0, "x-assignment-headers", "true");
        talk.grant(0, 10);
        talk.say(FrameClient.publisher(1, "/queues/" + ELASTIC));
        talk.publish(1, Amqp10Conversation.message("", message -> message.setGroupId("a")));

        assertThat(talk.received().get(0).getMessageAnnotations().getValue())
                .containsKeys(Symbol.valueOf("x-bucket"), Symbol.valueOf("x-assignment"));
        attach(2, "x-assignment-headers", 1);
        Amqp10Conversation.expect(
                talk.last(Detach.class).getError(), "amqp:precondition-failed", "expected true or false");
    }

    @Test
    void theGroupIdIsTheKey() {
        attach(0, "x-weight", 1);
        talk.grant(0, 10);
        talk.say(FrameClient.publisher(1, "/queues/" + ELASTIC));
        for (String group : List.of("a", "a", "b", "c", "b")) {
            talk.publish(1, Amqp10Conversation.message("", message -> message.setGroupId(group)));
        }

        assertThat(talk.received()).map(Message::getGroupId).containsExactly("a", "b", "c");
    }
}
