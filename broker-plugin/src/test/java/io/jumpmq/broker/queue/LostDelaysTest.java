package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.ScriptedQueue.plain;
import static io.jumpmq.broker.queue.ScriptedQueue.retry;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A new leader retries 16 failed messages at once, and begins the delays of the others anew. */
class LostDelaysTest {
    private static final int EARLY = 16;
    private static final String[] FAILED = names("k", EARLY + 2);
    private static final String NEXT = FAILED[EARLY];
    private static final String LAST = FAILED[EARLY + 1];
    private static final Rules WITHOUT_OUTAGES = elastic().retry(retry(Incidents.NONE));

    private ScriptedQueue test;

    /** Each message fails three times, so its next delay is 4 s. The message "healthy" is never delivered. */
    private void failOver(Rules rules) {
        test = new ScriptedQueue(rules);
        test.log.loadsInOrder = rules.settings().elastic() == null;
        test.consume("c", 0);
        test.publish(FAILED);
        test.failHeld();
        test.pass(1_000);
        test.failHeld();
        test.pass(2_000);
        test.failHeld();
        test.crash("c");
        test.publish("healthy");
        test.failOver();
    }

    /** What an operator's retry does first. Returns whether that has ended a wait. */
    private boolean endDelay(String name) {
        List<Boolean> results = new ArrayList<>();
        KeyControl keys = test.queue.keys();
        keys.find(key(name), KeyOperations.ANY_POSITION, found -> results.add(keys.endPostponement(found, test.now)));
        test.pass(0);
        return results.get(0);
    }

    /** A get that has waited for its load; null if no message is ready. */
    private String get() {
        test.queue.awaitsLoad(false, test.now);
        test.pass(0);
        return test.get();
    }

    private List<String> getAll() {
        List<String> names = new ArrayList<>();
        for (int tries = 0; tries < 100; tries++) {
            String name = get();
            if (name != null) {
                names.add(name);
            }
        }
        return names;
    }

    @Test
    void theDelaysContinueToGrowFromTheNumberOfFailures() {
        failOver(WITHOUT_OUTAGES);

        test.consume("c", 0);

        assertThat(test.held()).hasSize(EARLY + 1).contains("healthy");
        assertThat(test.awaitDelivery()).isEqualTo(4_000);
        test.fail(LAST);
        assertThat(test.awaitDelivery()).isEqualTo(8_000);
    }

    @Test
    void aGetWaitsForThemToo() {
        failOver(WITHOUT_OUTAGES);
        test.review(1);
        test.pass(3_999);

        assertThat(getAll()).hasSize(EARLY + 1).contains("healthy");
        test.pass(1);
        assertThat(getAll()).hasSize(2);
    }

    @Test
    void aGetTakesAllMessagesOnceTheirDelaysHavePassed() {
        failOver(WITHOUT_OUTAGES);
        test.review(1);

        test.pass(4_000);

        for (int i = 0; i <= FAILED.length; i++) {
            assertThat(get()).isNotNull();
        }
        assertThat(test.stuckKeys()).isEmpty();
    }

    @Test
    void anOperatorEndsADelayThatHasNotBegunAgainYet() {
        failOver(WITHOUT_OUTAGES);

        assertThat(endDelay(LAST)).isTrue();
        assertThat(endDelay(LAST)).as("a second time").isFalse();

        test.consume("c", 0);
        assertThat(test.held()).contains(LAST).doesNotContain(NEXT);
    }

    @Test
    void aMessageThatHasNotFailedOrIsParkedAgainHasNoLostDelay() {
        failOver(WITHOUT_OUTAGES);
        assertThat(endDelay("healthy")).isFalse();

        test.consume("c", 0);

        assertThat(test.stuckKeys()).contains(LAST);
        assertThat(endDelay(LAST)).isFalse();
    }

    @Test
    void aPlainQueueRetriesAllAtOnce() {
        failOver(plain());

        test.consume("c", 0);

        assertThat(test.held()).hasSize(FAILED.length + 1);
    }

    @Test
    void noDelayBeginsAgainOnceRetriesAreTurnedOff() {
        failOver(WITHOUT_OUTAGES);

        test.update(elastic().retry(RetrySettings.NONE));

        assertThat(endDelay(LAST)).isFalse();
    }

    @Test
    void aFailureThatAnOutageCouldExplainIsRememberedToo() {
        test = new ScriptedQueue(elastic());
        test.consume("c", 0);
        test.publish(names("k", 40));
        test.failHeld();

        test.failOver();

        assertThat(endDelay("k39")).isTrue();
        assertThat(endDelay("k" + (EARLY - 1))).as("one of the first few").isFalse();
    }
}
