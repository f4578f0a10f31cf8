package io.jumpmq.broker.queue.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a key remembers of its failing message, and that its next message inherits none of it. */
class KeyStateTest {
    private static final Message MESSAGE =
            new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]);

    private final KeyState state = new KeyState(1, new byte[] {'k'}, 1_000);

    private void fail(long position) {
        QueueEntry entry = QueueEntry.of(MESSAGE, position, QueueEntry.NEVER, 0, null);
        entry.raiseCounts(3, 2);
        state.requeued(entry, Settlement.TIMEOUT, StuckKey.Exemption.OUTAGE);
    }

    private StuckKey describe() {
        return state.describe(null, false, 0, 0, 5_000);
    }

    @Test
    void theNextMessageInheritsNeitherCountsNorEvidence() {
        fail(7);
        state.timeouts = 1;
        state.backOffs = 2;
        state.isRefusedAlone = true;
        state.isPostponed = true;
        state.endedConsumerAtMillis = 2_000;
        List<OutageEvidence.Marks> marks = List.of(state.queueMarks(), state.tenantMarks());

        state.follow(8);

        assertThat(describe())
                .extracting(StuckKey::attempts, StuckKey::lastOutcome, StuckKey::exemption, StuckKey::ageMillis)
                .containsExactly(0, null, null, 4_000L);
        assertThat(List.of(state.deliveryCount, state.timeouts, state.backOffs)).containsOnly(0);
        assertThat(state.isRefusedAlone).isFalse();
        assertThat(state.isOnlyPostponed()).isFalse();
        assertThat(state.endedConsumerAtMillis).isEqualTo(QueueEntry.NEVER);
        assertThat(List.of(state.queueMarks(), state.tenantMarks())).doesNotContainAnyElementsOf(marks);
    }

    @Test
    void eachFailureLetsAMessageYieldAgainAndEndsItsWaitForARestart() {
        fail(7);
        state.yields = OutageEvidence.MIN_KEYS;
        state.endedConsumerAtMillis = 2_000;

        fail(7);

        assertThat(state.yields).isZero();
        assertThat(state.endedConsumerAtMillis).isEqualTo(QueueEntry.NEVER);
    }

    @ParameterizedTest
    @CsvSource({"OUTAGE, RETRYING", "SUSPECT, RETRYING", "OUTCOME, REDELIVERED"})
    void aKeyWithoutADelayIsListedAsRetryingDuringAnOutageOrATrial(StuckKey.Exemption why, StuckKey.State listed) {
        fail(7);

        state.exemption = why;

        assertThat(describe().state()).isEqualTo(listed);
        assertThat(describe().awaitsEndOfOutage()).isFalse();
    }

    @Test
    void aKeyThatAwaitsTheEndOfAnOutageHasNoTimeForItsNextAttempt() {
        state.dueMillis = KeyState.AFTER_OUTAGE;

        assertThat(describe().awaitsEndOfOutage()).isTrue();
        assertThat(describe().nextAttemptInMillis()).isEqualTo(-1);
    }

    @Test
    void onlyTheBeginningOfALongKeyIsKept() {
        assertThat(new KeyState(1, new byte[100_000], 0).key()).hasSize(StuckKey.MAX_KEY_BYTES);
    }
}
