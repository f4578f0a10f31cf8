package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.port.DeliveryRequest.Verb.POSTPONE;
import static io.jumpmq.broker.queue.settings.ElasticSettings.PER_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.stats.TenantFigures;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Rules of an elastic queue's dispatch that show only with a cold backlog, a late clock, or an unusual settlement. */
class DispatchEdgesTest {
    /** A queue whose messages of one key are all on disk. */
    private static KeyedQueue onDisk(Rules rules, int count) {
        KeyedQueue test = new KeyedQueue(rules);
        test.publishMany("a:", count);
        test.queue.pageOut(0);
        return test;
    }

    private static Rules withOneDeliveryASecondForTenants() {
        DeliveryLimits limits = new DeliveryLimits(Rate.parse("1/s"), DeliveryLimits.UNLIMITED);
        TenantRules limited = new TenantRules(1, limits, DeliveryLimits.UNLIMITED, TenantRules.NOT_PAUSED);
        return KeyedQueue.withTenants(Balance.KEYS, Map.of("t", limited));
    }

    @Test
    void aRunOfGetsNeedsEverFewerLoads() {
        KeyedQueue test = onDisk(KeyedQueue.elastic(), 30);

        for (int i = 1; i <= 30; i++) {
            test.queue.awaitsLoad(true, test.now());
            test.answerLoads();
            assertThat(test.get()).isEqualTo("a:" + i);
            test.acknowledge("a:" + i);
        }

        assertThat(test.log.loadCount).isLessThan(8);
    }

    @Test
    void aRunOfDropsNeedsEverFewerLoads() {
        KeyedQueue test = onDisk(KeyedQueue.elastic(), 30);

        test.update(KeyedQueue.elastic().maxLength(0));
        test.answerLoads();

        assertThat(test.output.deadLetters).hasSize(30);
        assertThat(test.log.loadCount).isLessThan(8);
    }

    @Test
    void aGetCountsAgainstItsTenantsRateAtItsOwnTime() {
        KeyedQueue test = new KeyedQueue(withOneDeliveryASecondForTenants());
        test.publish("t.a", "t.b");
        test.passWithoutTimer(60_000);

        assertThat(test.get()).isEqualTo("t.a");

        assertThat(test.get()).isNull();
    }

    @Test
    void aRelayedMessageCountsAgainstItsTenantsRateAtItsOwnTime() {
        KeyedQueue test = new KeyedQueue(withOneDeliveryASecondForTenants());
        test.join("m", 0);
        test.passWithoutTimer(60_000);

        Delivery relayed = new Delivery(test.letter("t.a").message(), 0, 1, 0, 0);
        test.queue.moves().relay(relayed, false, answer -> {}, test.now());
        test.publish("t.b");

        assertThat(test.received()).containsExactly("t.a");
    }

    @Test
    void theGateHoldsOneTenantsMessagesWithoutStoppingTheGetsOfAnother() {
        KeyedQueue test = new KeyedQueue(KeyedQueue.withTenants(Balance.KEYS, Map.of()));
        test.publish("t.a", "t.b");
        test.closeGate();
        test.publish("u.a");

        assertThat(Arrays.asList(test.get(), test.get(), test.get())).containsExactly("t.a", "t.b", null);
    }

    @ParameterizedTest
    @EnumSource(names = {"NACK", "REQUEUE", "TIMEOUT", "RELEASE"})
    void aTenantsFailuresCountAllButAReleasedMessage(Settlement how) {
        ScriptedQueue test = new ScriptedQueue(ScriptedQueue.withTenants(Map.of()));
        test.consume("c", 1);
        test.publish("t/a");

        test.settle(how, "t/a");

        TenantFigures.Backlog tenant = test.queue
                .statistics()
                .tenants(0, List.of("t"), test.now)
                .backlogs()
                .get(0);
        assertThat(tenant.failuresPerSecond() > 0).isEqualTo(how != Settlement.RELEASE);
    }

    @Test
    void aPostponedMessageCountsTowardsTheLengthLimitAgain() {
        ScriptedQueue test = new ScriptedQueue(ScriptedQueue.elastic().maxLength(2));
        test.consume("c", 1);
        test.publish("a#1", "a#2", "a#3");
        test.queue.pause(QueueEntry.NEVER, test.now);

        test.request(POSTPONE, "a#1", 60_000);

        assertThat(test.queue.ready()).isEqualTo(2);
    }

    @Test
    void publishersAreSlowedByTheMemberWithTheLeastBacklog() {
        KeyedQueue test = new KeyedQueue(KeyedQueue.elastic());
        test.join("first", 1);
        test.join("second", 1);
        test.giveTo("first", "a");
        test.giveTo("second", "b");
        test.publishMany("a:", 9);
        assertThat(lagAfterSeveralCalls(test)).isZero();

        test.publishMany("b:", 3);
        long ofSecond = lagAfterSeveralCalls(test);
        test.publishMany("b:", 2);
        assertThat(ofSecond).isPositive().isLessThan(lagAfterSeveralCalls(test));
    }

    @Test
    void freeBucketsSlowNoPublisherWhileTheQueueHasNoConsumer() {
        KeyedQueue test = new KeyedQueue(KeyedQueue.elastic(PER_KEY, Balance.FREE));
        test.publish(names("k", 5));
        assertThat(lagAfterSeveralCalls(test)).isZero();

        test.join("m", 1);

        assertThat(lagAfterSeveralCalls(test)).isPositive();
    }

    /** The queue searches for its least backlogged member only once in as many calls as it has members. */
    private static long lagAfterSeveralCalls(KeyedQueue test) {
        IntStream.range(0, 3).forEach(i -> test.queue.statistics().lagBytes());
        return test.queue.statistics().lagBytes();
    }

    @Test
    void aConsumerThatStatesItsConcurrencyGetsNoMoreAtFirst() {
        KeyedQueue test = new KeyedQueue(KeyedQueue.elastic());
        test.publish(names("k", 20));

        test.join(new Subscription("m", false, false, 0, false, 0, MemberOptions.DEFAULT.withConcurrency(3)));

        assertThat(test.received()).hasSize(3);
    }
}
