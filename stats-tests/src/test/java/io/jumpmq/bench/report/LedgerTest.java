package io.jumpmq.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class LedgerTest {
    private static final long MILLI = 1_000_000;

    private final Ledger ledger = new Ledger();

    @Test
    void aMessageThatNobodyFinishesIsLostEvenIfAnotherIsFinishedTwice() {
        int first = ledger.publish("a", 0, true);
        ledger.publish("b", 0, true);

        assertThat(ledger.finish(first, 1)).isTrue();
        assertThat(ledger.finish(first, 2)).isFalse();

        assertThat(ledger.finished()).isEqualTo(1);
        assertThat(ledger.unfinished()).isEqualTo(1);
    }

    @Test
    void eachMessageThatALaterOneOfItsKeyOvertakesIsOutOfOrder() {
        int first = ledger.publish("a", 0, true);
        int second = ledger.publish("a", 0, false);
        int third = ledger.publish("a", 0, true);

        ledger.finish(third, 1);
        ledger.finish(first, 2);
        ledger.finish(second, 3);

        assertThat(ledger.outOfOrder()).isEqualTo(2);
        assertThat(ledger.unfinished()).isZero();
    }

    @Test
    void otherKeysAndRepetitionsBreakNoOrder() {
        int first = ledger.publish("a", 0, true);
        int second = ledger.publish("a", 0, true);
        int other = ledger.publish("b", 0, true);

        ledger.finish(other, 1);
        ledger.finish(first, 2);
        ledger.finish(second, 3);
        ledger.finish(first, 4);

        assertThat(ledger.outOfOrder()).isZero();
    }

    @Test
    void aLatencyRunsFromTheDueTimeToTheFirstFinishOfATimedMessage() {
        int timed = ledger.publish("a", 100 * MILLI, true);
        ledger.publish("failing", 100 * MILLI, false);

        ledger.finish(timed, 130 * MILLI);
        ledger.finish(timed, 2_000 * MILLI);

        assertThat(ledger.latencies(5_000 * MILLI)).isEqualTo(Map.of(Figure.HEALTHY_P99, 30.0, Figure.LATE, 0.0));
    }

    @Test
    void aMessageThatIsUnfinishedAtTheEndCountsWithItsWaitUntilThen() {
        for (int i = 0; i < 98; i++) {
            ledger.finish(ledger.publish("quick", 1_000 * MILLI, true), 1_010 * MILLI);
        }
        ledger.finish(ledger.publish("drained", 2_000 * MILLI, true), 9_000 * MILLI);
        ledger.publish("lost", 2_000 * MILLI, true);

        assertThat(ledger.latencies(6_000 * MILLI)).isEqualTo(Map.of(Figure.HEALTHY_P99, 4_000.0, Figure.LATE, 2.0));
    }
}
