package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.TimedWorkers.rules;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.settings.Balance;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A job that its service always refuses delays only its own key, although its worker backs off each time. */
class RefusedKeyTest {
    private static TimedWorkers refusing(Rules rules, Predicate<String> isRefused) {
        TimedWorkers test = new TimedWorkers(rules);
        test.handler = job -> {
            if (isRefused.test(job.name)) {
                job.request(5, Verb.BACK_OFF, 1_000);
            } else {
                job.ack(20);
            }
        };
        test.join(2, 20);
        return test;
    }

    @ParameterizedTest
    @ValueSource(strings = {"tenants", "elastic", "plain"})
    void theOtherJobsFinishAndTheKeyIsListed(String type) {
        Rules rules = type.equals("plain") ? ScriptedQueue.plain() : rules(Balance.AUTO, type.equals("tenants"));
        TimedWorkers test = refusing(rules, "t/hot"::equals);
        test.publish("t/hot");
        test.pass(300);

        assertThat(test.awaitDone(test.publish("t/k", 300), 60_000)).isLessThan(6_000);
        test.pass(10_000);

        assertThat(test.queue.keys().stuck(Long.MAX_VALUE, 9, test.now).oldestFirst())
                .singleElement()
                .satisfies(key -> assertThat(new String(key.key(), UTF_8)).endsWith("hot"));
        assertThat(test.awaitDone(test.publish("t/later", 40), 60_000)).isLessThan(100);
    }

    @Test
    void itsDelayGrows() {
        TimedWorkers test = refusing(rules(Balance.AUTO, true), "t/hot"::equals);
        test.publish("t/hot");
        test.publish("t/k");

        test.pass(120_000);

        assertThat(test.deliveries).isBetween(6, 12);
    }

    @Test
    void theWholeTenantKeepsWaitingWhileTheServiceRefusesEverything() {
        TimedWorkers test = refusing(rules(Balance.AUTO, true), name -> name.startsWith("t/"));
        test.publish("t/k0");
        test.pass(10);
        test.publish("t/other", 3);
        test.publish("u/k", 100);

        test.pass(60_000);

        assertThat(test.deliveries - 100).isBetween(50, 70);
        assertThat(test.queue.keys().figures().stuckKeys()).isZero();
    }

    @Test
    void aSuccessBeforeTheFirstRefusalDoesNotShowThatOnlyOneKeyIsRefused() {
        TimedWorkers test = refusing(rules(Balance.AUTO, true), "t/hot"::equals);
        test.awaitDone(test.publish("t/earlier", 1), 1_000);
        test.publish("t/hot");

        test.pass(10_000);

        assertThat(test.deliveries - 1).isBetween(9, 11);
        assertThat(test.queue.keys().figures().stuckKeys()).isZero();
    }
}
