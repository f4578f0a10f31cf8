package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Browsed;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a queue that has released the bodies of its unsettled deliveries from memory, so that only the log has them.
 */
class DeliveryMemoryTest {
    private static final String BODY = "x".repeat(1_000);

    private final BucketLog log = new BucketLog();
    private QueueUnderTest test;
    private QueueConsumer consumer;

    private Delivery deliver(Rules rules, String body) {
        log.loadsInOrder = true;
        test = new QueueUnderTest(rules, log);
        consumer = test.consume("c", 0);
        test.publish(body);
        test.queue.deliveryMemory().setReleasesBodies(true);
        assertThat(test.queue.figures().heldBytes()).isZero();
        return test.channel.taken().get(0).withoutBody();
    }

    private void answerLoads() {
        while (!log.answers.isEmpty()) {
            test.queue.loaded(log.answers.remove(), test.now);
        }
    }

    @Test
    void aRequeuedMessageComesBackFirstWithItsBodyAndItsCount() {
        Delivery delivery = deliver(Rules.plain(), BODY);

        test.requeue(delivery);
        test.publish("later");
        answerLoads();

        assertThat(test.channel.deliveries).extracting(Delivery::deliveryCount).containsExactly(1, 0);
        assertThat(test.channel.bodies()).containsExactly(BODY, "later");
    }

    @ParameterizedTest
    @CsvSource({"262144, true, 0", "262143, true, 262143", "262144, false, 262144"})
    void whileThereIsMemoryOnlyALargeBodyThatTheLogHasIsReleased(int bytes, boolean persistent, long heldBytes) {
        String body = "x".repeat(bytes);
        log.loadsInOrder = true;
        test = new QueueUnderTest(Rules.plain().durable(), log);
        consumer = test.consume("c", 0);

        test.publish(persistent ? Letter.of(body).persistent() : Letter.of(body));

        assertThat(test.queue.figures().heldBytes()).isEqualTo(heldBytes);
        assertThat(log.kept).hasSize(persistent ? 1 : 0);
        Delivery delivery = test.channel.taken().get(0);
        assertThat(RecordingChannel.body(delivery)).isEqualTo(body);

        test.queue.written(consumer, delivery.message().footprint(), test.now);
        test.requeue(delivery.withoutBody());
        answerLoads();
        assertThat(test.channel.bodies()).containsExactly(body);
    }

    @Test
    void aRejectedMessageIsNotLoadedIfItIsDiscarded() {
        Delivery delivery = deliver(Rules.plain(), BODY);

        test.reject(delivery);

        assertThat(log.loadCount).isZero();
        assertThat(log.kept).isEmpty();
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void anAnnotationReachesTheNextConsumerEvenIfTheMessageIsLoadedBeforeTheLogIsUpdated() {
        Delivery delivery = deliver(Rules.plain().quorum(), BODY);

        test.queue.annotate(delivery, delivery.message().header().with("reason", "busy"), test.now);
        test.queue.settle(Settlement.RETURN, List.of(delivery), test.now);
        answerLoads();

        Message again = test.channel.taken().get(0).message();
        assertThat(again.header().header("reason")).hasToString("busy");
        assertThat(RecordingChannel.body(again)).isEqualTo(BODY);
    }

    @Test
    void anAnnotationIsStoredWithTheBodyEvenIfTheMessageIsNotRedelivered() {
        Delivery delivery = deliver(Rules.plain().quorum(), BODY);

        test.queue.annotate(delivery, delivery.message().header().with("reason", "busy"), test.now);
        test.queue.remove(List.of(consumer), List.of(delivery), test.now);
        answerLoads();

        Message stored = log.kept.firstEntry().getValue().message();
        assertThat(stored.header().header("reason")).hasToString("busy");
        assertThat(RecordingChannel.body(stored)).isEqualTo(BODY);
        test.queue.purge();
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void browsingAndKeyLookupReadAReleasedBodyFromTheLog() {
        deliver(Rules.plain(), BODY);
        List<Browsed> pages = new ArrayList<>();
        List<KeyControl.Found> found = new ArrayList<>();

        test.queue.moves().browse(0, pages::add);
        test.queue.reviewConsumers(test.now);
        test.queue.keys().find("key".getBytes(UTF_8), KeyOperations.ANY_POSITION, found::add);

        assertThat(pages.get(0).messages())
                .extracting(stored -> RecordingChannel.body(stored.message()))
                .containsExactly(BODY);
        assertThat(RecordingChannel.body(found.get(0).message().message())).isEqualTo(BODY);
    }

    @Test
    void aReleasedBodyCountsAsMemoryUntilItsConnectionHasWrittenIt() {
        deliver(Rules.plain(), "x".repeat(QueuePort.WINDOW_BYTES));
        assertThat(test.queue.deliveryMemory().footprint()).isGreaterThan(QueuePort.WINDOW_BYTES);

        test.queue.written(consumer, QueuePort.WINDOW_BYTES - consumer.windowBytes(), test.now);

        assertThat(test.queue.deliveryMemory().footprint()).isLessThan(2L * Message.OVERHEAD_BYTES);
    }

    @Test
    void whileDeliveriesAreThrottledForMemoryAConsumerGetsOneMessageAtATime() {
        test = new QueueUnderTest(Rules.plain(), log);
        test.consume("c", 0);
        test.queue.deliveryMemory().setThrottled(true);
        test.publish("a", "b", "c", "d");

        test.acknowledge(test.channel.taken().get(0));
        assertThat(test.channel.bodies()).containsExactly("b");

        test.queue.deliveryMemory().setThrottled(false);
        test.pass(0);
        assertThat(test.channel.bodies()).containsExactly("c", "d");
    }
}
