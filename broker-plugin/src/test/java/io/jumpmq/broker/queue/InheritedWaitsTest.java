package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A queue fails over to a leader whose clock is wrong, and that clock is then corrected. */
class InheritedWaitsTest {
    private static final long MILLIS = 60_000;
    private static final long BEHIND = -7_200_000;
    private static final String MESSAGE = "t/k";

    /** Each keeps the only message from the consumer {@code c} for a minute. */
    enum Wait {
        QUEUE_PAUSE(test -> {
            test.queue.pause(test.now + MILLIS, test.now);
            test.consume("c", 1);
        }),
        KEY_PAUSE(test -> {
            test.queue.keys().pause(key("k"), test.now + MILLIS, test.now);
            test.consume("c", 1);
        }),
        POSTPONEMENT(test -> request(test, Verb.POSTPONE)),
        BACK_OFF(test -> request(test, Verb.BACK_OFF));

        @SuppressWarnings("ImmutableEnumChecker") // The actions have no state.
        private final Consumer<ScriptedQueue> begin;

        Wait(Consumer<ScriptedQueue> begin) {
            this.begin = begin;
        }

        private static void request(ScriptedQueue test, Verb verb) {
            test.consume("c", 1);
            test.request(verb, MESSAGE, MILLIS);
        }
    }

    private final ScriptedQueue test = new ScriptedQueue(ScriptedQueue.elastic());

    private void failOverToClock(long errorMillis) {
        test.now += errorMillis;
        test.failOver();
    }

    private void setClock(long stepMillis) {
        test.queue.followClock(stepMillis, test.now);
    }

    private void inherit(Wait wait, long errorMillis) {
        test.publish(MESSAGE);
        wait.begin.accept(test);
        failOverToClock(errorMillis);
        test.consume("c", 1);
        assertThat(test.held()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "QUEUE_PAUSE, -7200000", "QUEUE_PAUSE, 30000",
        "KEY_PAUSE, -7200000", "KEY_PAUSE, 30000",
        "POSTPONEMENT, -7200000", "POSTPONEMENT, 30000",
        "BACK_OFF, -7200000", "BACK_OFF, 30000"
    })
    void anInheritedWaitEndsOnTime(Wait wait, long errorMillis) {
        inherit(wait, errorMillis);

        setClock(-errorMillis);

        assertThat(test.awaitDelivery()).isEqualTo(MILLIS);
    }

    @ParameterizedTest
    @EnumSource
    void aWrongStepThatIsUndoneLeavesItAsItWas(Wait wait) {
        inherit(wait, 0);

        setClock(BEHIND);
        test.pass(1_000);
        setClock(0);

        assertThat(test.awaitDelivery()).isEqualTo(MILLIS - 1_000);
    }

    @ParameterizedTest
    @EnumSource
    void aWaitThatBeganUnderTheWrongClockKeepsItsLength(Wait wait) {
        test.publish(MESSAGE);
        failOverToClock(BEHIND);
        wait.begin.accept(test);

        setClock(-BEHIND);

        assertThat(test.awaitDelivery()).isEqualTo(MILLIS);
    }

    @Test
    void aPauseThatTheNewLeaderHasChangedKeepsItsLength() {
        inherit(Wait.QUEUE_PAUSE, BEHIND);
        test.queue.pause(test.now + 5_000, test.now);

        setClock(-BEHIND);

        assertThat(test.awaitDelivery()).isEqualTo(5_000);
    }

    @Test
    void packedKeysFollowTheClockToo() {
        test.output.capacities = new Capacities(1_000, 100, 100, 100, 4, 64, 100);
        String[] messages = names("k", 40);
        test.publish(messages);
        test.consume("c", 0);
        test.held().forEach(name -> test.request(Verb.POSTPONE, name, MILLIS));
        failOverToClock(BEHIND);
        test.consume("c", 0);

        setClock(-BEHIND);

        test.pass(MILLIS - 1);
        assertThat(test.held()).isEmpty();
        test.pass(1);
        assertThat(test.held()).containsExactlyInAnyOrder(messages);
    }
}
