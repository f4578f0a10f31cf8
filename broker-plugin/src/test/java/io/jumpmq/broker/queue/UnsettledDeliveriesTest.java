package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.DeliveryLimits.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a queue records about a delivery from the time it leaves, or is claimed, until it is settled. */
class UnsettledDeliveriesTest {
    private static final String SHOVEL = Subscription.SHOVEL_TAG_PREFIX + "s";

    private KeyedQueue test = new KeyedQueue(Rules.plain().durable().deadLettering());

    private static Subscription tagged(String tag) {
        return new Subscription(tag, false, false, 0, false, 0);
    }

    private LogListener.Stored stored(long position) {
        return test.log.kept.get(position);
    }

    private KeyOperations.Outcome skip(LogListener.Stored stored) {
        return test.queue.keys().skip(new KeyControl.Found(KeyOperations.Outcome.DONE, stored), test.now());
    }

    @Test
    void aMessageThatNeedsNoAcknowledgementLeavesTheLogWithItsDelivery() {
        test.publish("a");

        test.join(new Subscription("m", true, false, 0, false, 0));

        assertThat(test.log.kept).isEmpty();
    }

    @Test
    void theNextLeaderMarksDeliveredAndTakenMessagesAsRedelivered() {
        test.publish("a", "b", "c");

        test.get();
        assertThat(test.queue.noteSeen()).isZero();

        test.queue.moves().take(stored(1), test.now());
        assertThat(test.queue.noteSeen()).isOne();
    }

    @Test
    void aDeferredDeliveryFreesItsPrefetchSlotAndStaysUnsettled() {
        test.join("m", 1);
        test.publish("a", "b");

        test.settle(Settlement.DEFER, "a");

        assertThat(test.received()).containsExactly("a", "b");
        assertThat(test.queue.unacknowledged()).isEqualTo(2);
    }

    @Test
    void aDeliveryThatAnotherConsumerKeepsCountsAgainstThatOnesPrefetchLimit() {
        QueueConsumer old = test.join("old", 1);
        test.publish("a");
        QueueConsumer next = test.join("next", 1);

        test.queue.claims().keep(test.delivery("a"), next);

        assertThat(List.of(old.unacknowledged(), next.unacknowledged())).containsExactly(0, 1);
    }

    @Test
    void anOperatorSkipsAReadyOrAnUnsettledMessageOnce() {
        test.join("m", 1);
        test.publish("a", "b", "c");
        LogListener.Stored a = stored(0);

        assertThat(List.of(skip(stored(1)), skip(a), skip(a)))
                .containsExactly(
                        KeyOperations.Outcome.DONE, KeyOperations.Outcome.DONE, KeyOperations.Outcome.OTHER_POSITION);

        assertThat(test.output.deadLetters).containsExactly("b rejected", "a rejected");
        assertThat(test.received()).containsExactly("a", "c");
    }

    @Test
    void aMessageAtItsDeliveryLimitIsDeadLetteredAndItsKeyContinues() {
        test = new KeyedQueue(KeyedQueue.elastic().deliveryLimit(0));
        test.join("m", 0);
        test.publish("a:1", "a:2");

        test.settle(Settlement.REQUEUE, "a:1");

        assertThat(test.output.deadLetters).containsExactly("a:1 delivery_limit");
        assertThat(test.received()).containsExactly("a:1", "a:2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailingMessageKeepsItsCountsOnDiskWhetherItIsDeliveredOrTaken(boolean isTaken) {
        test = new KeyedQueue(KeyedQueue.elastic().retry(KeyedQueue.retryAfter(100)));
        test.join("m", 0);
        test.publish("a");
        for (int attempt = 0; attempt < 2; attempt++) {
            test.pass(100);
            test.settle(Settlement.NACK, "a");
        }
        test.queue.pageOut(0);

        if (isTaken) {
            assertThat(test.queue.moves().take(stored(0), test.now()).acquiredCount())
                    .isEqualTo(2);
        } else {
            test.pass(100);
            test.answerLoads();
            assertThat(test.delivery("a").acquiredCount()).isEqualTo(2);
        }
    }

    @Test
    void onlyAConsumersRequeueCountsAsAFailedAttempt() {
        test.publish("a");
        test.settle(Settlement.REQUEUE, Objects.requireNonNull(test.get()));
        assertThat(test.queue.keys().failedAttempts()).isZero();

        test.join("m", 0);
        test.settle(Settlement.REQUEUE, "a");
        assertThat(test.queue.keys().failedAttempts()).isOne();
    }

    @Test
    void aKeyIsNoLongerStuckOnceItsRetryIsAcknowledged() {
        test = new KeyedQueue(KeyedQueue.elastic().retry(KeyedQueue.retryAfter(100)));
        test.join("m", 0);
        test.publish("a");
        test.settle(Settlement.REQUEUE, "a");
        test.pass(100);

        test.acknowledge("a");

        assertThat(test.queue.keys().figures().stuckKeys()).isZero();
    }

    @Test
    void aRetryComesAtTheTimeThatItsConsumerHasChosen() {
        test = new KeyedQueue(KeyedQueue.elastic().retry(KeyedQueue.retryAfter(100)));
        test.passWithoutTimer(Integer.MAX_VALUE); // A smaller time would be encoded as an int.
        test.join("m", 0);
        test.publish("a");
        Delivery delivery = test.delivery("a");
        test.queue.annotate(
                delivery, delivery.message().header().with(RetrySettings.DELIVERY_TIME, test.now() + 700), test.now());
        test.settle(Settlement.REQUEUE, "a");
        test.received();

        test.pass(699);
        assertThat(test.received()).isEmpty();
        test.pass(1);
        assertThat(test.received()).containsExactly("a");
    }

    @Test
    void whileMemoryIsShortNewAndClaimedDeliveriesKeepNoBody() {
        String body = ":" + "x".repeat(1_000);
        test.publish("a" + body, "b" + body);
        test.queue.deliveryMemory().setReleasesBodies(true);

        test.get();
        test.queue.moves().take(stored(1), test.now());

        assertThat(test.queue.figures().heldBytes()).isZero();
    }

    @Test
    void aGetCountsAgainstTheQueuesRate() {
        test = new KeyedQueue(Rules.plain().limited("1/s", UNLIMITED));
        test.publish("a", "b");

        assertThat(Arrays.asList(test.get(), test.get())).containsExactly("a", null);
    }

    @Test
    void atALimitOfUnsettledDeliveriesTheLeastBusyConsumerGetsTheNextOne() {
        test = new KeyedQueue(Rules.plain().limited(null, 2));
        test.join("slow", 0);
        test.join("fast", 0);
        test.publish("a", "b", "c");

        test.acknowledge("b");

        assertThat(test.heard()).containsExactly("slow: a", "fast: b", "fast: c");
    }

    @Test
    void aShovelsNextWorkerIsRefusedWhileTheLastOneStillConsumes() {
        test.join(tagged("same"));
        test.join(tagged("same"));
        QueueConsumer worker = test.join(tagged(SHOVEL));
        test.join(tagged(SHOVEL + "2"));
        QueueConsumer next = new QueueConsumer(new RecordingChannel(), tagged(SHOVEL));
        assertThat(test.queue.check(next)).isEqualTo(ConsumeOutcome.EXCLUSIVE_USE);

        test.cancel(worker);

        assertThat(test.queue.check(next)).isEqualTo(ConsumeOutcome.ACCEPTED);
    }

    @Test
    void aShovelIsBusyWhileItHasAnUnsettledDelivery() {
        test.join(tagged("client"));
        test.join(tagged(SHOVEL));

        test.publish("for the client");
        assertThat(test.queue.hasBusyShovel()).isFalse();
        test.publish("for the shovel");
        assertThat(test.queue.hasBusyShovel()).isTrue();
    }
}
