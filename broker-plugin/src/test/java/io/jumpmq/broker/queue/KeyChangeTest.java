package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.KeyChangeFigures;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a queue keeps, and what ends, when its key or tenant changes. {@link KeyChangeStoryTest} checks the order. */
class KeyChangeTest {
    private static Rules changed(Rules rules) {
        return rules.elastic(new ElasticSettings(
                KeyedQueue.BUCKETS, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.KEYS, null, 1));
    }

    private static void change(KeyedQueue test, Rules rules) {
        assertThat(test.queue.changeKeys(
                        rules.settings(), test.log.recovered(-1), test.queue.prepareKeyChange(), test.now()))
                .isTrue();
    }

    private static KeyChangeFigures status(KeyedQueue test) {
        return test.queue.statistics().elasticFigures().keyChange();
    }

    @Test
    void anEarlierDeliveryHoldsBackOnlyItsOwnKeyAndTheStatusShowsThat() {
        KeyedQueue test = new KeyedQueue(Rules.plain().quorum());
        test.join("hung", 1);
        test.publish("a:1", "a:2", "b:1");
        assertThat(test.received()).containsExactly("a:1");

        change(test, changed(Rules.plain().quorum()));
        assertThat(status(test)).isEqualTo(new KeyChangeFigures(1, 2));
        test.answerLoads();
        assertThat(status(test)).isEqualTo(new KeyChangeFigures(1, 0));
        assertThat(test.get()).isEqualTo("b:1");
        assertThat(test.get()).isNull();

        test.acknowledge("a:1");
        assertThat(status(test)).isNull();
        assertThat(test.received()).containsExactly("a:2");
        assertThat(test.delivery("a:2").redelivered()).isFalse();
    }

    @Test
    void aMessageKeepsItsFailures() {
        KeyedQueue test = new KeyedQueue(Rules.plain().quorum().deadLettering().deliveryLimit(1));
        QueueConsumer first = test.join("first", 1);
        test.publish("a");
        test.cancel(first);
        test.settle(Settlement.REQUEUE, "a");

        change(test, changed(Rules.plain().quorum().deadLettering().deliveryLimit(1)));
        test.join("second", 1);
        test.answerLoads();
        assertThat(test.delivery("a").deliveryCount()).isEqualTo(1);
        test.settle(Settlement.REQUEUE, "a");
        assertThat(test.output.deadLetters).containsExactly("a delivery_limit");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pausesOfKeysEndAndThatOfTheQueueStays(boolean byNewLeader) {
        KeyedQueue before = new KeyedQueue(KeyedQueue.elastic());
        before.publish("a");
        before.pauseKey("a");
        before.queue.pause(QueueEntry.NEVER, before.now());
        Rules next = changed(KeyedQueue.elastic());
        if (!byNewLeader) {
            change(before, next);
        }
        KeyedQueue test = before.failOver(next);

        test.join("m", 0);
        assertThat(test.workOff()).isEmpty();
        test.pauseKey("b");
        test.publish("b");
        test = test.failOver(next);
        test.queue.resume(test.now());
        test.join("m", 0);
        assertThat(test.workOff()).containsExactly("a");
    }

    @Test
    void theGateOfARingKeepsHoldingItsMessages() {
        KeyedQueue test = new KeyedQueue(Rules.plain().quorum());
        test.publish("a");
        test.closeGate();
        test.publish("b");
        change(test, changed(Rules.plain().quorum()));
        test.join("m", 0);
        assertThat(test.workOff()).containsExactly("a");
        test.openGate();
        assertThat(test.workOff()).containsExactly("b");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void allKeysWaitForADeliveryWhoseMessageAndNewKeyAreUnknown(boolean isClaimedAfterwards) {
        KeyedQueue before = new KeyedQueue(KeyedQueue.elastic());
        before.publish("gone", "a");
        Message message = before.log.kept.remove(0L).message();
        Rules next = changed(KeyedQueue.elastic());
        KeyedQueue test = before.failOver(isClaimedAfterwards ? next : KeyedQueue.elastic());
        int attempt = test.queue
                .claims()
                .holdBucket(new Resumption.Claim(1, 0, Resumption.Claim.NO_CONSUMER, before.bucketOf("gone")), null);
        if (!isClaimedAfterwards) {
            change(test, next);
        }
        test.join("m", 0);
        assertThat(test.workOff()).isEmpty();
        assertThat(status(test)).isEqualTo(new KeyChangeFigures(1, 0));

        test.queue.acknowledge(new Delivery(message, 0, attempt, 0, 0), test.now());
        assertThat(test.workOff()).containsExactly("a");
        assertThat(status(test)).isNull();
    }

    @Test
    void aQueueWithoutAStoreKeepsItsBacklogInMemory() {
        QueueUnderTest test = new QueueUnderTest(Rules.plain().quorum());
        test.publish("1", "2");
        test.queue.changeKeys(
                changed(Rules.plain().quorum()).settings(),
                LogListener.Recovered.NOTHING,
                test.queue.prepareKeyChange(),
                test.now);
        test.consume("c", 0);
        assertThat(test.channel.bodies()).containsExactly("1");
        assertThat(test.queue.ready()).isEqualTo(1);
    }

    @Test
    void aConsumerThatIsTestingASuspectGetsMessagesAfterwards() {
        KeyedQueue test = new KeyedQueue(KeyedQueue.elastic());
        test.publish("a", "b");
        for (int i = 0; i < 2; i++) {
            QueueConsumer crashing = test.join("crashing", 0);
            test.received();
            test.cancel(crashing);
            test.queue.settle(Settlement.DEPARTURE, List.of(test.delivery("a"), test.delivery("b")), test.now());
        }
        QueueConsumer tester = test.join("m", 0);
        assertThat(tester.isHeldBack()).isTrue();

        change(test, changed(KeyedQueue.elastic()));

        assertThat(tester.isHeldBack()).isFalse();
        assertThat(test.workOff()).containsExactlyInAnyOrder("a", "b");
    }
}
