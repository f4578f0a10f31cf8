package io.jumpmq.broker.queue.retry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stats.StuckKey;
import java.lang.reflect.Field;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeyStateFormatTest {
    private static final long NOW = 1_800_000_000_000L;

    /** A packed key keeps the first four fields beside its bytes. A key with other values in the rest is not packed. */
    private static final String[] NOT_ENCODED = {
        "dueMillis",
        "tenant",
        "outage",
        "isDue",
        "isPausedByOperator",
        "pausedUntilMillis",
        "endedConsumerAtMillis",
        "withheldIn"
    };

    @Test
    void everyFieldSurvives() throws IllegalAccessException {
        KeyState state = new KeyState(7, "key".getBytes(UTF_8), NOW);
        int value = 100;
        for (Field field : KeyState.class.getDeclaredFields()) {
            if (field.getModifiers() == 0 && !field.getName().equals("isPostponed")) {
                if (field.getType() == boolean.class) {
                    field.set(state, true);
                } else if (field.getType().isPrimitive()) {
                    field.set(state, value++);
                } else if (field.getType().isEnum()) {
                    field.set(state, field.getType().getEnumConstants()[1]);
                }
            }
        }
        state.acquiredCount = -1;
        for (OutageEvidence.Marks marks : List.of(state.queueMarks(), state.tenantMarks())) {
            marks.successesAtFirstFailure = value++;
            marks.successesAtLastFailure = 1L << 40;
            marks.firstDeliveredMillis = NOW - value++;
        }

        byte[] bytes = KeyStateFormat.encode(state);

        assertThat(KeyStateFormat.decode(7, bytes, null))
                .usingRecursiveComparison()
                .ignoringFields(NOT_ENCODED)
                .isEqualTo(state);
        assertThat(KeyStateFormat.hasKey(bytes, "key".getBytes(UTF_8))).isTrue();
        assertThat(KeyStateFormat.hasKey(bytes, "kex".getBytes(UTF_8))).isFalse();
        assertThat(KeyStateFormat.hasKey(bytes, "a much longer key".repeat(9).getBytes(UTF_8)))
                .isFalse();
    }

    @Test
    void aKeyThatIsOnlyPostponedTakesTenBytesBesideItsText() {
        KeyState state = new KeyState(7, new byte[20], NOW);
        state.isPostponed = true;
        state.position = 100_000_000;
        state.acquiredCount = 1;
        state.exemption = StuckKey.Exemption.OUTCOME;
        state.lastOutcome = Settlement.RETURN;

        byte[] bytes = KeyStateFormat.encode(state);

        assertThat(bytes).hasSizeLessThanOrEqualTo(30);
        assertThat(KeyStateFormat.decode(7, bytes, null).isOnlyPostponed()).isTrue();
        assertThat(KeyStateFormat.decode(7, bytes, null).isRefusedAlone).isFalse();
    }

    @Test
    void theTimeOfAFirstFailureSurvivesAlsoBeforeAnySuccessAndAfterAPostponement() {
        KeyState state = new KeyState(7, new byte[20], NOW);
        state.isPostponed = true;
        state.queueMarks().successesAtFirstFailure = 0;
        state.queueMarks().firstDeliveredMillis = NOW - 5;

        KeyState copy = KeyStateFormat.decode(7, KeyStateFormat.encode(state), null);

        assertThat(copy.queueMarks().firstDeliveredMillis).isEqualTo(NOW - 5);
    }
}
