package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.session.amqp10.message.BrokerAnnotations;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.messaging.Modified;
import org.apache.qpid.proton.amqp.messaging.Rejected;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.transport.DeliveryState;
import org.apache.qpid.proton.message.Message;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a quorum queue reports earlier deliveries to its consumers, as in RabbitMQ 4.2. */
class DeliveryCountTest {
    private Amqp10Conversation talk;

    /** Receives the first delivery from a quorum queue whose dead letters go to "q". */
    @BeforeEach
    void deliver() throws Exception {
        talk = new Amqp10Conversation();
        FieldTable arguments = FieldTable.of(Map.of(
                "x-queue-type",
                "quorum",
                "x-dead-letter-exchange",
                "",
                "x-dead-letter-routing-key",
                Amqp10Conversation.QUEUE));
        talk.administer(new Command.DeclareQueue(
                SimulatedNode.VHOST,
                "quorum",
                true,
                false,
                false,
                arguments,
                talk.node.broker().operator()));
        talk.say(FrameClient.publisher(0, "/queues/quorum"));
        talk.say(FrameClient.consumer(1, "quorum", false));
        talk.say(FrameClient.consumer(2, Amqp10Conversation.QUEUE, false));
        talk.grant(1, 10);
        talk.grant(2, 10);
        talk.publish(0, Amqp10Conversation.EMPTY_MESSAGE);
    }

    /** Settles the last delivery and returns the next. */
    private Message after(DeliveryState outcome) {
        int count = talk.received().size();
        talk.settle(count - 1, count - 1, outcome);
        return talk.received().get(count);
    }

    private static Modified failed() {
        Modified modified = new Modified();
        modified.setDeliveryFailed(true);
        return modified;
    }

    private static void expectCounts(Message message, long returns, long failures) {
        assertThat(message.getMessageAnnotations().getValue())
                .containsEntry(Symbol.valueOf("x-delivery-count"), returns)
                .containsEntry(Symbol.valueOf("x-acquired-count"), returns);
        assertThat(message.getDeliveryCount()).isEqualTo(failures);
    }

    @Test
    void theCountAnnotationIncludesEveryRequeueAndTheHeadersDeliveryCountOnlyFailures() {
        expectCounts(after(Released.getInstance()), 1, 0);
        expectCounts(after(new Modified()), 2, 0);
        expectCounts(after(failed()), 3, 1);
    }

    @Test
    void aRejectedMessageReturnsAsFailedIfThePolicySaysSo() {
        Map<String, Object> retrying =
                Map.of("on-reject", "retry", "delayed-retry-type", "all", "delayed-retry-min", 1_000);
        talk.administer(new Command.SetPolicy(
                SimulatedNode.VHOST, Policy.of("p", "quorum", Policy.Target.QUEUES, 0, retrying, false)));
        talk.settle(0, 0, new Rejected());
        assertThat(talk.received()).hasSize(1);

        talk.node.advance(1_000);
        talk.grant(1, 10);
        expectCounts(talk.received().get(1), 1, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void aDeadLetterKeepsItsFailureCountIncludingTheRejection(int failures) {
        for (int i = 0; i < failures; i++) {
            after(failed());
        }
        Message letter = after(new Rejected());
        assertThat(letter.getDeliveryCount()).isEqualTo(failures + 1);
        assertThat(letter.isDurable()).isFalse();
        assertThat(letter.getMessageAnnotations().getValue())
                .containsEntry(Symbol.valueOf("x-last-death-queue"), "quorum")
                .doesNotContainKeys(
                        Symbol.valueOf(BrokerAnnotations.FAILURES_BEFORE_DEATH),
                        Symbol.valueOf(BrokerAnnotations.DURABLE_OMITTED));
    }
}
