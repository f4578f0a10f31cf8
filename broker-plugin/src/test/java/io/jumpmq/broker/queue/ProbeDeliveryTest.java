package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.RetrySettings;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which message an elastic queue delivers as a probe during an outage, and whose acknowledgement ends the outage. */
class ProbeDeliveryTest {
    private static final RetrySettings RETRY = new RetrySettings(
            RetrySettings.Type.ALL,
            60_000,
            60_000,
            RetrySettings.LINEAR,
            false,
            true,
            0,
            new RetrySettings.Incidents(false, false, true, false));

    private KeyedQueue test = new KeyedQueue(KeyedQueue.elastic().retry(RETRY));

    /** Fails messages until the queue stops, and waits for the first probe, which is the newest message. */
    private void failUntilProbe(String tag) {
        test.publishMany("t.k", 159);
        test.join(new Subscription(tag, false, false, 1, false, 0));
        failAll();
        assertThat(test.received()).hasSize(150);
        test.publish("t.k160");
        test.pass(250);
        assertThat(test.received()).containsExactly("t.k160");
    }

    private void failAll() {
        for (String name = test.oldest(); name != null; name = test.oldest()) {
            test.settle(Settlement.REQUEUE, name);
        }
    }

    @Test
    void theProbeIsTheNewestMessageAndItsFailureAllowsNoOther() {
        failUntilProbe("m");

        test.settle(Settlement.REQUEUE, "t.k160");

        assertThat(test.received()).isEmpty();
    }

    @Test
    void aTenantsProbeIsItsNewestMessageWhileOtherTenantsContinue() {
        test = new KeyedQueue(KeyedQueue.withTenants(Balance.KEYS, Map.of()).retry(RETRY));
        test.publishMany("t.k", 159);
        test.join("m", 1);
        failAll();
        test.publish("t.k160");
        test.publish("other.k");
        assertThat(test.workOff()).containsExactly("other.k");

        test.pass(250);

        assertThat(test.received()).containsExactly("t.k160");
    }

    @Test
    void aRejectedProbeIsAnAnswerSoTheQueueDoesNotRaiseItsLimitAsForASilentConsumer() {
        failUntilProbe("m");

        for (int probe = 0; probe < 12; probe++) {
            test.settle(Settlement.REJECT, Objects.requireNonNull(test.oldest()));
            assertThat(test.oldest()).as("right after probe %d", probe).isNull();
            while (test.oldest() == null) {
                test.pass(test.queue.nextDeadline() - test.now());
            }
        }
    }

    @Test
    void aConsumersAcknowledgementEndsTheOutage() {
        failUntilProbe("m");

        test.acknowledge("t.k160");

        assertThat(test.received()).hasSize(1);
    }

    @Test
    void anAcknowledgementThatWaitedForEarlierPublishesEndsTheOutage() {
        failUntilProbe("m");
        test.queue.settle(Settlement.DEFER, List.of(test.delivery("t.k160")), test.now());

        test.acknowledge("t.k160");

        assertThat(test.received()).hasSize(1);
    }

    @Test
    void aShovelsAcknowledgementDoesNotEndTheOutage() {
        failUntilProbe(Subscription.SHOVEL_TAG_PREFIX + "s");

        test.acknowledge("t.k160");

        assertThat(test.received()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFetchedMessagesAcknowledgementEndsTheOutageOnlyIfARetirementHasRelayedIt(boolean retires) {
        failUntilProbe("m");
        test.settle(Settlement.REQUEUE, "t.k160");
        test.queue.pauseConsumers(retires, test.now());

        test.acknowledge(Objects.requireNonNull(test.get()));
        test.queue.pauseConsumers(false, test.now());

        assertThat(test.received()).hasSize(retires ? 1 : 0);
    }
}
