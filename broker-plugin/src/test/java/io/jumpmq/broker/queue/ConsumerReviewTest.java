package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.metrics.QueueEvent.ConsumerWarning;
import io.jumpmq.metrics.QueueEvent.ConsumerWarning.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which consumers of an elastic queue get a warning, and which do not. */
class ConsumerReviewTest {
    private static final ConsumerWarning BATCHES = new ConsumerWarning(Kind.BATCH_ACKNOWLEDGEMENT, "w");

    private final QueueUnderTest test = new QueueUnderTest(Rules.plain().elastic(ElasticSettings.DEFAULT));

    private QueueConsumer join(int prefetch, int priority) {
        Subscription terms =
                new Subscription("c", false, false, prefetch, false, priority, new MemberOptions("w", 1, 0));
        QueueConsumer consumer = new QueueConsumer(test.channel, terms);
        test.queue.add(consumer, test.now);
        return consumer;
    }

    private List<ConsumerWarning> review(int samples, int acknowledgedBetween) {
        Deque<Delivery> held = new ArrayDeque<>();
        for (int i = 0; i < samples; i++) {
            for (int j = 0; j < acknowledgedBetween; j++) {
                held.addAll(test.channel.taken());
                test.acknowledge(held.remove());
            }
            test.pass(2_000);
            test.queue.statistics().reviewConsumers(test.now);
        }
        return test.queue.statistics().elasticFigures().warnings();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "waits for a full batch,       250, 200,  0, true",
        "flushes batches by a timeout, 250, 200,  6, true",
        "acknowledges one at a time,   250, 200,  2, false",
        "is fast,                      250, 200, 60, false",
        "has used up its prefetch,       3, 200,  0, false",
        "has no backlog,               250,   1,  0, false"
    })
    void onlyABatchingConsumerGetsAWarning(String what, int prefetch, int perKey, int acknowledged, boolean warns) {
        join(prefetch, 0);
        for (int i = 0; i < 3 * perKey; i++) {
            test.publish(Letter.of("m").key("k" + i % 3));
        }
        assertThat(review(6, acknowledged)).isEqualTo(warns ? List.of(BATCHES) : List.of());
    }

    @Test
    void aConsumerThatHasAcknowledgedSingleMessagesGetsNoAdviceOnBatchesWhenItHangs() {
        join(250, 0);
        for (int i = 0; i < 600; i++) {
            test.publish(Letter.of("m").key("k" + i % 3));
        }
        test.acknowledge(test.channel.taken().get(0));
        assertThat(review(9, 0)).isEmpty();
    }

    @Test
    void aPoolWhoseHandlersFinishTogetherGetsNoAdviceOnBatchesWhenOneMessageHangs() {
        join(250, 0);
        for (int i = 0; i < 5; i++) {
            test.publish(Letter.of("m").key("hanging"));
        }
        assertThat(test.channel.taken()).hasSize(1);
        test.pass(10);
        for (int i = 0; i < 3; i++) {
            test.publish(Letter.of("m").key("k" + i));
        }
        test.channel.taken().forEach(test::acknowledge);
        assertThat(review(9, 0)).isEmpty();
    }

    @Test
    void aConsumerThatHangsAtOnceGetsNoAdviceOnBatchesIfAnotherAcknowledgesSingleMessages() {
        RecordingChannel other = new RecordingChannel();
        test.queue.add(new QueueConsumer(other, "other", false, false, 1, false, 0), test.now);
        join(0, 0);
        for (int i = 0; i < 600; i++) {
            test.publish(Letter.of("m").key("k" + i % 30));
        }
        test.acknowledge(other.taken().get(0));
        assertThat(review(9, 0)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1, false", "0, true"})
    void aRestartedConsumerThatHangsAtOnceIsJudgedByItsPredecessor(int acknowledged, boolean warns) {
        QueueConsumer first = test.consume("first", 250);
        for (int i = 0; i < 600; i++) {
            test.publish(Letter.of("m").key("k" + i % 3));
        }
        List<Delivery> held = new ArrayList<>(test.channel.taken());
        for (int i = 0; i < acknowledged; i++) {
            test.acknowledge(held.remove(0));
        }
        review(9, 0);
        held.addAll(test.channel.taken());
        test.queue.remove(List.of(first), held, test.now);

        join(250, 0);

        assertThat(review(9, 0)).isEqualTo(warns ? List.of(BATCHES) : List.of());
    }

    @Test
    void aConsumerWhoseMessagesAllFailGetsNoAdviceOnBatches() {
        join(250, 0);
        for (int i = 0; i < 400; i++) {
            test.publish(Letter.of("m").key("k" + i % 200));
        }
        test.queue.settle(Settlement.NACK, test.channel.taken(), test.now);
        assertThat(review(9, 0)).isEmpty();
    }

    @Test
    void theAdviceOnBatchesNamesItsPrice() {
        assertThat(BATCHES.text()).contains("x-bucket-prefetch", "can cost order");
    }

    @Test
    void aMemberIdSharedByConsumersOfEqualPriorityIsReportedOnceIfItPersists() {
        ConsumerWarning shared = new ConsumerWarning(Kind.SHARED_MEMBER_ID, "w");
        join(1, 0);
        join(1, -1);
        assertThat(review(9, 0)).isEmpty();

        QueueConsumer thread = join(1, 0);
        assertThat(review(4, 0)).isEmpty();
        assertThat(review(9, 0)).containsExactly(shared);
        assertThat(test.output.events).containsOnlyOnce(shared);

        test.queue.remove(thread, test.now);
        assertThat(review(1, 0)).isEmpty();
    }
}
