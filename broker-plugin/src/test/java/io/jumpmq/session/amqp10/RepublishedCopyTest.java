package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.queue.dedup.Exemption;
import io.jumpmq.simulation.SimulatedNode;
import java.io.IOException;
import java.util.Map;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.MessageAnnotations;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue's deduplication window does not drop a consumer's copy of a delivery. */
class RepublishedCopyTest {
    private static final byte[] ORDER = Amqp10Conversation.message("order", message -> message.setMessageId("17"));

    private static Amqp10Conversation publishingAndConsuming() throws IOException {
        Amqp10Conversation talk = new Amqp10Conversation();
        Map<String, Object> window = Map.of("deduplication-window", 600_000);
        talk.administer(
                new Command.SetPolicy(SimulatedNode.VHOST, Policy.of("p", "", Policy.Target.QUEUES, 0, window, false)));
        talk.say(FrameClient.publisher(0, "/queues/" + Amqp10Conversation.QUEUE));
        talk.say(FrameClient.consumer(1, Amqp10Conversation.QUEUE, false));
        return talk;
    }

    @Test
    void aCopyWithTheDeliverysAnnotationsIsAcceptedOnceAlsoAfterTheSettlement() throws IOException {
        Amqp10Conversation talk = publishingAndConsuming();
        talk.publish(0, ORDER);

        for (int attempt = 0; attempt < 2; attempt++) {
            talk.grant(1, attempt + 1);
            MessageAnnotations delivered = talk.received().get(attempt).getMessageAnnotations();
            byte[] copy = Amqp10Conversation.message("order", message -> {
                message.setMessageId("17");
                message.setMessageAnnotations(delivered);
            });
            talk.settle(attempt, attempt, Accepted.getInstance());
            talk.publish(0, copy);
            talk.publish(0, copy);
        }
        talk.grant(1, 10);

        assertThat(talk.received()).hasSize(3);
    }

    @ParameterizedTest(name = "detaches: {0}")
    @ValueSource(booleans = {false, true})
    void aCopyWithoutTheMarkIsNotADuplicateUntilTheOriginalIsSettledOrRequeued(boolean detaches) throws IOException {
        Amqp10Conversation talk = publishingAndConsuming();
        talk.grant(1, 10);

        talk.publish(0, ORDER);
        talk.publish(0, ORDER);
        if (detaches) {
            talk.detach(1, true);
        } else {
            talk.settle(0, 1, Accepted.getInstance());
        }
        talk.publish(0, ORDER);

        assertThat(talk.received()).hasSize(2);
        assertThat(talk.received().get(1).getMessageAnnotations().getValue())
                .doesNotContainKey(Symbol.valueOf(Exemption.HEADER));
        assertThat(talk.queue().counters().duplicates()).isOne();
    }
}
