package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.ScriptedQueue.withTenants;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How the messages that have ended a consumer share their tenant's trials with its other keys. {@link FatalTenantTest} runs
 * whole incidents.
 */
class FatalTurnsTest {
    private static final String FIRST = "a/first";
    private static final String SECOND = "a/second";

    /** Each retry is due long before the tenant's next trial. */
    private final ScriptedQueue test = new ScriptedQueue(withTenants(Map.of())
            .retry(new RetrySettings(RetrySettings.Type.ALL, 1_000, 1_000, 2, false, true, 0, Incidents.NONE)));

    private long emptyFootprint;

    /** After two fatal keys, the tenant gets a trial every five seconds. */
    @BeforeEach
    void letTwoMessagesEndAConsumer() {
        test.consume("c", 1);
        test.publish("a/healthy", "b/healthy");
        test.ack(nextDelivery());
        test.ack(nextDelivery());
        emptyFootprint = test.queue.statistics().footprint();

        test.publish(FIRST);
        test.restart("c");
        test.restart("c");
        assertThat(crashAtTrials(1)).containsExactly(FIRST);
        test.publish(SECOND);
        assertThat(crashAtTrials(1)).containsExactly(SECOND);
    }

    private String nextDelivery() {
        if (test.held().isEmpty()) {
            test.awaitDelivery();
        }
        assertThat(test.held()).hasSize(1);
        return test.held().get(0);
    }

    /** Another tenant succeeds after each crash, so that the crashes show no outage of the queue. */
    private List<String> crashAtTrials(int count) {
        List<String> tried = new ArrayList<>();
        while (tried.size() < count) {
            tried.add(nextDelivery());
            test.restart("c");
            test.publish("b/healthy");
            test.ack("b/healthy");
        }
        return tried;
    }

    @Test
    void withoutOtherKeysTheyAlternateAndDelayNoTrial() {
        long startMillis = test.now;

        assertThat(crashAtTrials(4)).containsExactly(FIRST, SECOND, FIRST, SECOND);

        assertThat(test.now - startMillis).isEqualTo(4 * 5_000);
    }

    @Test
    void anUntriedKeyGoesBeforeThem() {
        test.pass(2_000);
        test.publish("a/healthy");

        assertThat(test.awaitDelivery()).isEqualTo(3_000);
        assertThat(test.held()).containsExactly("a/healthy");
    }

    @Test
    void afterSixTrialsOfUntriedKeysEverySecondTrialIsTheirsInTheOrderOfTheirLastTrials() {
        test.publish(names("a/new", 20));

        List<String> trials = crashAtTrials(11);

        assertThat(trials.subList(0, 6)).doesNotHaveDuplicates().doesNotContain(FIRST, SECOND);
        assertThat(List.of(trials.get(6), trials.get(8), trials.get(10))).containsExactly(FIRST, SECOND, trials.get(0));
        assertThat(trials).containsOnlyOnce(trials.get(7), trials.get(9));
    }

    @Test
    void aPausedKeyTakesNoTurn() {
        test.queue.keys().pause(key(FIRST), test.now);
        test.publish(names("a/new", 20));

        assertThat(crashAtTrials(7)).endsWith(SECOND);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theQueueForgetsThemOnceTheyHaveSucceededOrArePurged(boolean isPurged) {
        if (isPurged) {
            test.queue.purge();
            test.publish("a/healthy");
        } else {
            test.ack(nextDelivery());
        }
        test.ack(nextDelivery());

        assertThat(test.queue.statistics().footprint()).isEqualTo(emptyFootprint);
    }
}
