package io.jumpmq.app;

import static io.jumpmq.app.Linearizability.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.Linearizability.Operation;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The checker distinguishes linearizable histories of a register from others. */
class LinearizabilityTest {
    private static Operation<Integer> write(int value, long asked, long answered) {
        return new Operation<>("write", asked, answered, state -> Optional.of(value));
    }

    private static Operation<Integer> read(int value, long at) {
        return new Operation<>("read", at, at, state -> Optional.of(state).filter(found -> found == value));
    }

    private static boolean holds(List<Operation<Integer>> history) {
        return Linearizability.holds(0, history);
    }

    @Test
    void onlyOperationsThatOverlapMayChangePlaces() {
        assertThat(holds(List.of(write(1, 1, 3), write(2, 2, 4), read(1, 5)))).isTrue();
        assertThat(holds(List.of(write(1, 1, 2), write(2, 3, 4), read(1, 5)))).isFalse();
    }

    @Test
    void aConfirmedWriteMayNotBeLost() {
        assertThat(holds(List.of(write(1, 1, 2), read(0, 3)))).isFalse();
    }

    @Test
    void anUnansweredWriteMayTakeEffectLaterOrNeverButNotTwice() {
        Operation<Integer> unknown = write(1, 1, NEVER);
        assertThat(holds(List.of(unknown, read(0, 2)))).isTrue();
        assertThat(holds(List.of(unknown, write(2, 3, 4), read(1, 5)))).isTrue();
        assertThat(holds(List.of(unknown, read(1, 2), write(2, 3, 4), read(1, 5))))
                .isFalse();
        assertThat(holds(List.of(read(1, 0), unknown))).isFalse();
    }
}
