package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.plain;
import static io.jumpmq.broker.queue.ScriptedQueue.withTenants;
import static io.jumpmq.broker.queue.port.DeliveryRequest.Verb.BACK_OFF;
import static io.jumpmq.broker.queue.port.DeliveryRequest.Verb.POSTPONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.limit.BackOff;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest.Outcome;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A back-off from its request to its end: its record in the log, its timer, and what callers learn of it. */
class BackOffLifeCycleTest {
    private ScriptedQueue test = new ScriptedQueue(withTenants(Map.of()));

    private void deliver(String... messages) {
        test.consume("c", 10);
        test.publish(messages);
    }

    private long records() {
        return test.log.states.values().stream()
                .filter(StateSlot.BACK_OFFS::has)
                .count();
    }

    @Test
    void aQueueHasABackOffUntilTheLongestWaitEnds() {
        deliver("t/a", "u/b");
        assertThat(test.queue.requests().hasBackOff(test.now)).isFalse();

        test.request(BACK_OFF, "t/a", 30_000);
        test.request(BACK_OFF, "u/b", 10_000);

        assertThat(test.queue.requests().hasBackOff(test.now + 29_999)).isTrue();
        assertThat(test.queue.requests().hasBackOff(test.now + 30_000)).isFalse();
    }

    @Test
    void anExtendedBackOffEndsOnlyAfterItsLatestWaitAndRise() {
        deliver("t/a", "t/b");
        test.request(BACK_OFF, "t/a", 1_000);
        test.request(BACK_OFF, "t/b", 64_000);

        test.pass(63_999);
        assertThat(test.held()).isEmpty();
        assertThat(records()).isOne();

        test.pass(1 + BackOff.MAX_RISE_MILLIS);
        assertThat(test.held()).hasSize(2);
        assertThat(records()).isZero();
    }

    @Test
    void aTenantCanBeForgottenOnceItsBackOffHasEnded() {
        deliver("t/a");
        test.request(BACK_OFF, "t/a", 1_000);
        test.awaitDelivery();
        test.ack("t/a");

        test.pass(BackOff.MAX_RISE_MILLIS);
        test.queue.pageOut(0);

        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void aNewLeaderUsesTheLatestRecordAndDeletesOneThatItReplaced() {
        deliver("t/a", "t/b");
        test.request(BACK_OFF, "t/a", 1_000);
        Map<Long, Stored> replaced = Map.copyOf(test.log.states);
        test.request(BACK_OFF, "t/b", 20_000);
        test.log.states.putAll(replaced);

        test.failOver();
        test.consume("c", 10);

        assertThat(records()).isOne();
        assertThat(test.awaitDelivery()).isEqualTo(20_000);
    }

    @Test
    void aTenantsBackOffOutlastsAChangeOfTheKey() {
        deliver("t/a");
        test.request(BACK_OFF, "t/a", 30_000);
        TenantSettings tenants = new TenantSettings("tenant", 0, TenantRules.DEFAULT, Map.of());
        ElasticSettings changed = new ElasticSettings(
                4_096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.KEYS, tenants, 1);

        test.queue.changeKeys(
                ScriptedQueue.elastic().elastic(changed).settings(),
                test.log.recovered(-1),
                test.queue.prepareKeyChange(),
                test.now);

        assertThat(test.awaitDelivery()).isEqualTo(30_000);
    }

    @Test
    void anOperatorsEndOfABackOffDeliversAtOnce() {
        deliver("t/a", "u/b");
        test.request(BACK_OFF, "t/a", 60_000);
        test.request(BACK_OFF, "u/b", 60_000);

        test.queue.requests().endBackOff("t", test.now);
        assertThat(test.held()).containsExactly("t/a");

        test.queue.resume(test.now);
        assertThat(test.held()).containsExactly("t/a", "u/b");
    }

    @Test
    void aDeletedQueueKeepsNoTimerForItsBackOff() {
        deliver("t/a");
        test.request(BACK_OFF, "t/a", 1_000);

        test.queue.delete();

        assertThat(test.queue.nextDeadline()).isEqualTo(QueueEntry.NEVER);
    }

    @Test
    void aRequestCanBeAnsweredOnceItsEffectsAreWritten() {
        List<String> answers = new ArrayList<>();
        deliver("t/a");
        test.request(POSTPONE, "t/a", 1_000);

        test.queue.requests().whenWritten(() -> answers.add("written"));

        assertThat(answers).containsExactly("written");
    }

    @Test
    void aMessageOfARetiringQueueCanBackOffButCannotBePostponed() {
        test = new ScriptedQueue(plain());
        deliver();
        for (String name : List.of("a", "b")) {
            Delivery relayed = new Delivery(ScriptedQueue.message(name), 0, 1, 0, 0);
            test.queue.moves().relay(relayed, false, answer -> {}, test.now);
        }

        assertThat(test.request(POSTPONE, "a", 1_000)).isEqualTo(Outcome.RETURNED);
        assertThat(test.request(BACK_OFF, "b", 1_000)).isEqualTo(Outcome.DONE);
    }
}
