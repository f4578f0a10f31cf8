package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.PAUSED;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** An elastic queue drops its oldest messages for a time to live or a length limit, wherever they wait. */
class ElasticDropsTest {
    private KeyedQueue test = new KeyedQueue(KeyedQueue.elastic());

    @Test
    void theOldestMessageExpiresOnTimeWithoutConsumers() {
        test.publishWithTtl("a", 100);
        test.publishWithTtl("b", 200);

        test.pass(99);
        assertThat(test.output.deadLetters).isEmpty();
        test.pass(1);
        assertThat(test.output.deadLetters).containsExactly("a expired");
    }

    @Test
    void aMessageOnDiskIsLoadedWhenItExpires() {
        test.publishWithTtl("a", 100);
        test.publishWithTtl("b", 200);
        test.queue.pageOut(0);

        test.pass(99);
        assertThat(test.log.loadCount).isZero();
        test.pass(1);
        test.answerLoads();
        assertThat(test.output.deadLetters).containsExactly("a expired");
    }

    @Test
    void aMessageThatHasExpiredBehindAnOlderOneIsNeitherDeliveredNorFetched() {
        test.pauseKey("paused");
        test.publish("paused");
        test.publishWithTtl("a:1", 100);
        test.publish("a:2");
        test.publishWithTtl("b:1", 100);
        test.publish("b:2");
        test.pass(100);
        assertThat(test.output.deadLetters).isEmpty();

        assertThat(test.get()).isEqualTo("a:2");
        test.join("m", 0);

        assertThat(test.received()).containsExactly("b:2");
        assertThat(test.output.deadLetters).containsExactly("a:1 expired", "b:1 expired");
    }

    @Test
    void anExpiredMessageIsDroppedAsSoonAsADeliveryMakesItTheOldest() {
        test.publish("a:1");
        test.publishWithTtl("a:2", 100);
        test.pass(100);

        test.join("m", 1);

        assertThat(test.output.deadLetters).containsExactly("a:2 expired");
    }

    @Test
    void theNextMessageOfAKeyIsDeliveredWhenItsDelayedOneExpires() {
        test = new KeyedQueue(KeyedQueue.elastic().retry(KeyedQueue.retryAfter(60_000)));
        test.join("m", 0);
        test.publishWithTtl("a:1", 100);
        test.publish("a:2");
        test.settle(Settlement.REQUEUE, "a:1");
        test.received();

        test.pass(100);
        test.answerLoads();

        assertThat(test.received()).containsExactly("a:2");
    }

    @Test
    void theLengthLimitDropsTheOldestMessagesInMemoryOnDiskAndOfPausedKeys() {
        test = new KeyedQueue(KeyedQueue.elastic().maxLength(3));
        test.pauseKey("paused");
        test.publish("a", "paused", "b", "c", "d");
        assertThat(test.output.deadLetters).containsExactly("a maxlen", "paused maxlen");
        test.queue.pageOut(0);

        test.publish("e");
        test.answerLoads();

        assertThat(test.output.deadLetters).containsExactly("a maxlen", "paused maxlen", "b maxlen");
    }

    @Test
    void theLengthLimitDropsTheOldestMessagesOfPausedTenantsAndAfterAFailover() {
        Rules rules =
                KeyedQueue.withTenants(Balance.KEYS, Map.of("paused", PAUSED)).maxLength(2);
        test = new KeyedQueue(rules);
        test.publish("paused.a", "other.b", "other.c");
        assertThat(test.output.deadLetters).containsExactly("paused.a maxlen");

        test = new KeyedQueue(rules);
        test.publish("other.a", "other.b");
        test = test.failOver(rules);
        test.publish("new.c");
        test.answerLoads();
        assertThat(test.output.deadLetters).containsExactly("other.a maxlen");
    }

    @Test
    void aMessageBehindTheGateNeitherExpiresNorIsDropped() {
        test = new KeyedQueue(KeyedQueue.elastic().maxLength(1));
        test.closeGate();
        test.publishWithTtl("a", 100);
        test.publish("b");

        test.pass(1_000);

        assertThat(test.output.deadLetters).isEmpty();
    }

    @Test
    void withATimeToLiveOfZeroAMessageIsDeliveredAtOnceOrNotAtAll() {
        test = new KeyedQueue(KeyedQueue.elastic().messageTtl(0));
        test.join("m", 0);

        test.publish("a:1", "a:2");

        assertThat(test.received()).containsExactly("a:1");
        assertThat(test.output.deadLetters).containsExactly("a:2 expired");
    }

    @Test
    void aPurgeAlsoDropsTheMessagesThatOtherKeysHavePassed() {
        test.shareBucket("a", "b", "c");
        test.join("m", 2);
        test.publish("a:1", "a:2", "b", "c");

        assertThat(test.queue.purge()).isEqualTo(2);

        assertThat(test.workOff()).containsExactly("a:1", "b");
        assertThat(test.log.kept).isEmpty();
    }

    @Test
    void aNewTimeToLiveAppliesToLaterMessages() {
        test.update(KeyedQueue.elastic().messageTtl(100));
        test.publish("a");

        test.pass(100);

        assertThat(test.output.deadLetters).containsExactly("a expired");
    }
}
