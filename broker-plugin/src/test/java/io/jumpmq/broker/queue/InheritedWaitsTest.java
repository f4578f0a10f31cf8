package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.simulation.Seeds;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue fails over to a leader whose clock is wrong, and that clock is then corrected. */
class InheritedWaitsTest {
    private static final long MILLIS = 60_000;
    private static final long BEHIND = -7_200_000;
    private static final String MESSAGE = "t/k";
    private static final String UNTIL = "x-postponed-until";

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

    /** How far the leader's system clock has been set since its start. */
    private long offsetMillis;

    /** Fails over to a leader whose system clock is this far ahead of the present leader's. */
    private void failOverToClock(long aheadMillis) {
        test.now += offsetMillis + aheadMillis;
        offsetMillis = 0;
        test.failOver();
    }

    private void setClock(long stepMillis) {
        offsetMillis += stepMillis;
        test.queue.followClock(offsetMillis, test.now);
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
        setClock(-BEHIND);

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

    @ParameterizedTest
    @EnumSource
    void itKeepsItsLengthUnderAFurtherLeaderWithAWrongClock(Wait wait) {
        test.publish(MESSAGE);
        failOverToClock(BEHIND);
        wait.begin.accept(test);
        setClock(-BEHIND);

        failOverToClock(BEHIND);
        test.consume("c", 1);
        setClock(-BEHIND);

        assertThat(test.awaitDelivery()).isEqualTo(MILLIS);
    }

    static LongStream seeds() {
        return Seeds.from(1, 60).stream();
    }

    /** The wait begins under any of five leaders, before or after that one's clock is corrected. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aWaitKeepsItsLengthIfEachLeadersClockIsCorrected(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Wait wait = Wait.values()[random.nextInt(Wait.values().length)];
        int steps = 10;
        int beginning = random.nextInt(steps);
        int publication = random.nextInt(beginning + 1);
        long errorMillis = 0;
        for (int step = 0; step < steps; step++) {
            if (step % 2 == 1) {
                setClock(-errorMillis);
            } else {
                errorMillis = random.nextBoolean() ? 0 : random.nextLong(-10 * MILLIS, MILLIS / 2);
                failOverToClock(errorMillis);
                if (step > beginning) {
                    test.consume("c", 1);
                }
            }
            if (step == publication) {
                test.publish(MESSAGE);
            }
            if (step == beginning) {
                wait.begin.accept(test);
            }
            test.pass(1_000);
        }

        assertThat(test.awaitDelivery()).as("%s, seed %d", wait, seed).isEqualTo(MILLIS - 1_000L * (steps - beginning));
    }

    @Test
    void aPauseThatTheNewLeaderHasChangedKeepsItsLength() {
        inherit(Wait.QUEUE_PAUSE, BEHIND);
        test.queue.pause(test.now + 5_000, test.now);

        setClock(-BEHIND);

        assertThat(test.awaitDelivery()).isEqualTo(5_000);
    }

    private void requeueWith(Settlement how, UnaryOperator<MessageHeader> change) {
        Delivery delivery = test.delivery(MESSAGE);
        test.queue.annotate(delivery, change.apply(delivery.message().header()), test.now);
        test.settle(how, MESSAGE);
    }

    @ParameterizedTest
    @CsvSource({"RETURN, false", "RETURN, true", "REQUEUE, false", "REQUEUE, true"})
    void anInstantThatAConsumerHasNamedFollowsTheCorrectedClock(Settlement how, boolean failsOver) {
        long instant = test.now + MILLIS;
        failOverToClock(BEHIND);
        test.publish(MESSAGE);
        test.consume("c", 1);
        requeueWith(how, header -> header.with(RetrySettings.DELIVERY_TIME, instant));

        setClock(-BEHIND);
        if (failsOver) {
            failOverToClock(0);
            test.consume("c", 1);
        }

        assertThat(test.awaitDelivery()).isEqualTo(MILLIS);
    }

    /** Returns the right time. The consumer then has the message again. */
    private long passPostponementWithACorrection() {
        failOverToClock(BEHIND);
        test.publish(MESSAGE);
        Wait.POSTPONEMENT.begin.accept(test);
        setClock(-BEHIND);
        test.awaitDelivery();
        return test.now + offsetMillis;
    }

    @Test
    void aPostponementAfterTheCorrectionShowsTheRightTime() {
        long rightMillis = passPostponementWithACorrection();

        test.request(Verb.POSTPONE, MESSAGE, MILLIS);

        assertThat(test.awaitDelivery()).isEqualTo(MILLIS);
        assertThat(test.delivery(MESSAGE).message().header().brokerHeader(UNTIL))
                .isEqualTo(rightMillis + MILLIS);
    }

    @Test
    void anOldCorrectionDoesNotApplyToATimeThatAnEarlierReleaseHasReplaced() {
        long until = passPostponementWithACorrection() + MILLIS;

        requeueWith(Settlement.RETURN, header -> header.with(UNTIL, until));

        assertThat(test.awaitDelivery()).isEqualTo(MILLIS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "x", "99999999999999999999"})
    void anInvalidPositionInTheHeaderIsIgnored(String position) {
        long until = passPostponementWithACorrection() + MILLIS;

        requeueWith(
                Settlement.RETURN,
                header -> header.with(UNTIL, until).with("x-postponed-clock", position + "/" + until));

        assertThat(test.awaitDelivery()).isEqualTo(MILLIS);
    }

    @Test
    void packedKeysFollowTheClockToo() {
        test.output.capacities = new Capacities(1_000, 100, 100, 4, 100, 64, 100, SpreadLimits.DEFAULT);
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
