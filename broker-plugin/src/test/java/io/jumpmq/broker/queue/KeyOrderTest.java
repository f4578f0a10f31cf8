package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.ElasticSettings.PER_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which messages of a bucket an elastic queue delivers while others of that bucket are unsettled or held back. */
class KeyOrderTest {
    private KeyedQueue test = new KeyedQueue(KeyedQueue.elastic());

    private static Rules withTenants(int bucketPrefetch) {
        TenantSettings tenants = new TenantSettings(null, 1, TenantRules.DEFAULT, Map.of());
        return KeyedQueue.rules(new ElasticSettings(
                KeyedQueue.BUCKETS, null, null, bucketPrefetch, 0, 0, Map.of(), Balance.KEYS, tenants));
    }

    @ParameterizedTest
    @EnumSource
    void aKeysNextMessageWaitsForItsLastOneWhileOtherKeysOfTheBucketPass(Balance balance) {
        test = new KeyedQueue(KeyedQueue.elastic(PER_KEY, balance));
        test.shareBucket("a", "b", "c");
        test.join("m", 0);

        test.publish("a:1", "a:2", "b:1", "a:3", "b:2", "c:1");
        assertThat(test.received()).containsExactly("a:1", "b:1", "c:1");

        test.acknowledge("b:1");
        assertThat(test.received()).containsExactly("b:2");
        test.acknowledge("c:1", "b:2");
        assertThat(test.received()).isEmpty();
        test.acknowledge("a:1");
        assertThat(test.received()).containsExactly("a:2");
        test.acknowledge("a:2");
        assertThat(test.received()).containsExactly("a:3");
    }

    @Test
    void otherKeysPassABusyKeyOnDiskAndAfterAFailover() {
        test.shareBucket("a", "b");
        test.publish("a:1", "a:2", "b:1", "a:3");
        test = test.failOver(KeyedQueue.elastic());
        test.join("m", 0);
        test.publish("a:4");

        test.answerLoads();

        assertThat(test.received()).containsExactly("a:1", "b:1");
        assertThat(test.workOff()).containsExactly("a:1", "b:1", "a:2", "a:3", "a:4");
    }

    @Test
    void aKeysLastRecoveredMessageWaitsForItsEarlierOne() {
        test.publish("a:1", "a:2");
        test = test.failOver(KeyedQueue.elastic());
        test.join("m", 0);

        test.answerLoads();

        assertThat(test.received()).containsExactly("a:1");
    }

    @Test
    void theBacklogOfAKeyThatBlocksNoOtherIsNotLoadedWhileTheKeyIsBusy() {
        test.join("m", 0);
        test.publish("a:1", "a:2", "a:3");
        test.queue.pageOut(0);

        test.publish("b:1");

        assertThat(test.log.loadCount).isZero();
        assertThat(test.workOff()).containsExactly("a:1", "b:1", "a:2", "a:3");
    }

    @ParameterizedTest
    @EnumSource(names = {"REQUEUE", "RELEASE", "NACK", "DEPARTURE", "TIMEOUT"})
    void aRequeuedMessageGoesBeforeTheLaterOnesOfItsKey(Settlement how) {
        test.shareBucket("a", "b");
        test.join("m", 0);
        test.publish("a:1", "a:2", "b:1", "b:2");
        test.received();

        test.settle(how, "a:1");
        test.settle(how, "b:1");

        assertThat(test.received()).containsExactly("a:1", "b:1");
        assertThat(test.workOff()).containsExactly("a:1", "b:1", "a:2", "b:2");
    }

    @Test
    void aKeysNextMessageStillWaitsAfterAnOlderMessageOfAnotherKeyWasRequeued() {
        test.shareBucket("a", "b");
        test.publish("a:1");
        test.join("m", 0);
        test.publish("b:1", "a:2");
        test.received();

        test.settle(Settlement.REQUEUE, "b:1");
        test.acknowledge("b:1");

        assertThat(test.received()).containsExactly("b:1");
    }

    @Test
    void aNewMessageDoesNotPassTheEarlierOnesOfItsKeyThatAreBeingLoaded() {
        test.publish("a:1");
        test.queue.pageOut(0);
        test.join("m", 0);

        test.publish("a:2", "b:1");

        assertThat(test.received()).containsExactly("b:1");
        assertThat(test.workOff()).containsExactly("b:1", "a:1", "a:2");
    }

    @Test
    void aNewMessageStaysBehindThoseOfItsKeyThatStillWaitBehindOtherKeys() {
        test.shareBucket("a", "b", "c", "d", "e");
        test.publish("a:1", "a:2", "b", "c", "d", "e", "a:3");
        test.join("m", 1);

        test.publish("a:4");

        assertThat(test.workOff()).filteredOn(name -> name.startsWith("a")).containsExactly("a:1", "a:2", "a:3", "a:4");
    }

    @Test
    void afterAFailoverATenantsNewMessageDoesNotPassThoseWhoseBucketsAreStillUnknown() {
        Rules rules = withTenants(PER_KEY);
        test = new KeyedQueue(rules);
        test.publish("t.a:1");
        test = test.failOver(rules);
        test.join("m", 0);

        test.publish("t.a:2", "other.a:1");

        assertThat(test.received()).containsExactly("other.a:1");
        assertThat(test.workOff()).containsExactly("other.a:1", "t.a:1", "t.a:2");
    }

    @ParameterizedTest
    @ValueSource(ints = {PER_KEY, 0})
    void aBucketClosesAndOpensForAllItsTenants(int bucketPrefetch) {
        test = new KeyedQueue(withTenants(bucketPrefetch));
        test.shareBucket("t.a", "other.a");
        test.publish("t.a", "other.a");
        test.get();
        test.join("m", 0);
        assertThat(test.received()).isEmpty();

        test.acknowledge("t.a");

        assertThat(test.received()).containsExactly("other.a");
    }

    @Test
    void aSettlementWithinTheBucketPrefetchLetsAnotherTenantOfTheBucketContinue() {
        test = new KeyedQueue(withTenants(2));
        test.shareBucket("t.a", "other.a");
        test.join("m", 0);
        test.publish("t.a:1", "t.a:2", "other.a");
        assertThat(test.received()).containsExactly("t.a:1", "t.a:2");

        test.acknowledge("t.a:1");

        assertThat(test.received()).containsExactly("other.a");
    }

    @Test
    void theKeysOfABucketTakeTurns() {
        test.shareBucket("a", "b", "c");
        test.publish("a:1", "a:2", "a:3", "a:4", "b:1", "b:2", "b:3", "c:1", "c:2");
        QueueConsumer consumer = test.join("m", 3);
        test.queue.setPrefetch(consumer, 1, test.now());

        assertThat(test.workOff()).containsExactly("a:1", "b:1", "c:1", "a:2", "b:2", "c:2", "a:3", "b:3", "a:4");
    }

    @Test
    void aBucketHasAtMost64KeysInFlight() {
        IntStream.rangeClosed(1, 66).forEach(key -> test.shareBucket("k1", "k" + key));
        test.join("m", 0);

        test.publishMany("k", 66);
        assertThat(test.received()).hasSize(64);

        test.acknowledge("k30");
        assertThat(test.received()).containsExactly("k65");
    }

    @Test
    void aConsumerWith256DeliveriesGetsNoSecondKeyOfABucket() {
        test.shareBucket("a", "b", "c");
        test.publishMany("k", 254);
        test.publish("a", "b", "c", "d");

        test.join("m", 0);
        assertThat(test.received()).endsWith("k254", "a", "b", "d");

        test.acknowledge("a", "b");
        assertThat(test.received()).containsExactly("c");
    }

    @Test
    void aSecondKeyThatWasDeliverableWaitsIfTheConsumerReaches256DeliveriesFirst() {
        test.shareBucket("a", "b");
        test.publish("a");
        test.publishMany("k", 255);
        test.publish("b", "c");

        test.join("m", 0);
        assertThat(test.received()).endsWith("k255", "c");

        test.acknowledge("a");
        assertThat(test.received()).containsExactly("b");
    }

    @ParameterizedTest
    @CsvSource({"1,1", "2,2", "0,4"})
    void aBucketPrefetchLimitsTheDeliveriesOfABucketWhateverTheirKeys(int bucketPrefetch, int delivered) {
        test = new KeyedQueue(KeyedQueue.elastic(bucketPrefetch, Balance.KEYS));
        test.shareBucket("a", "b");
        test.join("m", 0);

        test.publish("a:1", "a:2", "b:1", "a:3");

        assertThat(test.received()).hasSize(delivered);
        assertThat(test.workOff()).containsExactly("a:1", "a:2", "b:1", "a:3");
    }

    @Test
    void withABucketPrefetchARequeuedMessageWaitsUntilTheLaterDeliveriesAreSettled() {
        test = new KeyedQueue(KeyedQueue.elastic(0, Balance.KEYS));
        test.join("m", 0);
        test.publish("a:1", "a:2");
        test.received();

        test.settle(Settlement.REQUEUE, "a:1");
        test.publish("a:3");
        assertThat(test.received()).isEmpty();

        test.settle(Settlement.REQUEUE, "a:2");
        assertThat(test.received()).containsExactly("a:1", "a:2", "a:3");
    }

    @Test
    void aChangeToOneDeliveryPerKeyWaitsForTheDeliveriesWhoseKeysAreUnknown() {
        test = new KeyedQueue(KeyedQueue.elastic(1, Balance.KEYS));
        test.shareBucket("a", "b");
        test.join("m", 0);
        test.publish("a:1", "a:2", "b:1");

        test.update(KeyedQueue.elastic());
        assertThat(test.received()).containsExactly("a:1");

        test.acknowledge("a:1");
        assertThat(test.received()).containsExactly("a:2", "b:1");
    }

    @ParameterizedTest
    @CsvSource({PER_KEY + ",KEYS", "0,KEYS", PER_KEY + ",FREE"})
    void aFetchedMessageClosesItsBucketToConsumersAndGets(int bucketPrefetch, Balance balance) {
        test = new KeyedQueue(KeyedQueue.elastic(bucketPrefetch, balance));
        test.shareBucket("a", "b");
        test.publish("a:1", "b:1", "c:1");

        assertThat(Arrays.asList(test.get(), test.get(), test.get())).containsExactly("a:1", "c:1", null);
        test.join("m", 0);
        assertThat(test.received()).isEmpty();

        test.acknowledge("a:1");
        assertThat(test.received()).containsExactly("b:1");
    }

    @ParameterizedTest
    @ValueSource(ints = {PER_KEY, 0})
    void theGateHoldsBackNewerMessagesFromConsumersAndGets(int bucketPrefetch) {
        test = new KeyedQueue(KeyedQueue.elastic(bucketPrefetch, Balance.KEYS));
        test.publish("a:1");
        test.closeGate();
        test.publish("a:2");
        test.join("m", 0);
        test.publish("b:1");

        assertThat(test.workOff()).containsExactly("a:1");
        assertThat(test.get()).isNull();

        test.openGate();
        assertThat(test.received()).containsExactly("a:2", "b:1");
    }

    @Test
    void aKeyOfABucketDoesNotPassTheGateBehindABusyKey() {
        test.shareBucket("a", "b");
        test.join("m", 0);
        test.publish("a:1", "a:2");
        test.closeGate();

        test.publish("b:1");

        assertThat(test.workOff()).containsExactly("a:1", "a:2");
    }

    @ParameterizedTest
    @ValueSource(ints = {PER_KEY, 0})
    void anUnreadableMessageStopsItsKeyForConsumersAndGets(int bucketPrefetch) {
        test = new KeyedQueue(KeyedQueue.elastic(bucketPrefetch, Balance.KEYS));
        test.publish("a:1", "a:2", "b:1");
        test.queue.pageOut(0);
        test.log.damaged.add(0L);
        test.log.stopsAtDamage = true;

        QueueConsumer consumer = test.join("m", 0);
        assertThat(test.workOff()).containsExactly("b:1");

        test.cancel(consumer);
        test.publish("b:2");
        assertThat(Arrays.asList(test.get(), test.get())).containsExactly("b:2", null);
    }

    @ParameterizedTest
    @ValueSource(ints = {PER_KEY, 1})
    void aFailedKeyWaitsForItsRetryWhileOtherKeysOfItsBucketContinue(int bucketPrefetch) {
        test = new KeyedQueue(KeyedQueue.elastic(bucketPrefetch, Balance.KEYS).retry(KeyedQueue.retryAfter(100)));
        test.shareBucket("a", "b");
        test.publish("a:1", "a:2", "b:1");
        test.join("m", 1);

        test.settle(Settlement.REQUEUE, "a:1");
        assertThat(test.workOff()).containsExactly("b:1");
        test.publish("a:3", "b:2");
        test.pass(99);
        assertThat(test.workOff()).containsExactly("b:2");

        test.pass(1);
        assertThat(test.workOff()).containsExactly("a:1", "a:2", "a:3");
    }

    @Test
    void resumingOnePausedKeyLeavesAnotherOfItsBucketPaused() {
        test.shareBucket("a", "b");
        test.join("m", 0);
        test.pauseKey("a");
        test.pauseKey("b");
        test.publish("a:1");

        test.resumeKey("a");
        assertThat(test.workOff()).containsExactly("a:1");
        test.publish("b:1", "b:2");
        assertThat(test.received()).isEmpty();
        assertThat(test.get()).isNull();

        test.resumeKey("b");
        assertThat(test.workOff()).containsExactly("b:1", "b:2");
    }

    @Test
    void pausingAKeyAlsoStopsItsMessagesThatOtherKeysHavePassed() {
        test.shareBucket("a", "b");
        test.join("m", 0);
        test.publish("a:1", "a:2", "b:1");

        test.pauseKey("a");
        assertThat(test.workOff()).containsExactly("a:1", "b:1");

        test.resumeKey("a");
        assertThat(test.workOff()).containsExactly("a:2");
    }

    @Test
    void aGetPassesAPausedKeyAndTakesItsMessagesFirstOnceItIsResumed() {
        test.shareBucket("a", "b");
        test.publish("a:1", "b:1", "c:1", "b:2");

        test.pauseKey("a");
        assertThat(test.get()).isEqualTo("b:1");
        test.acknowledge("b:1");

        test.resumeKey("a");
        assertThat(test.get()).isEqualTo("a:1");
    }
}
