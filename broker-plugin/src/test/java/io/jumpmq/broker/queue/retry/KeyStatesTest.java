package io.jumpmq.broker.queue.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which keys count as stuck and since when, whether or not they are packed. */
class KeyStatesTest {
    private final KeyStates states = new KeyStates(300, 10);

    /** The key's id is also the time since which it is stuck. */
    private KeyState add(long id, boolean isPostponed, boolean isPacked) {
        KeyState state = new KeyState(id, new byte[1], id);
        state.isPostponed = isPostponed;
        state.dueMillis = 100_000;
        states.add(state);
        if (isPacked) {
            states.pack(state);
        }
        return state;
    }

    private void recover(long id) {
        KeyState state = states.packed().unpack(id);
        states.add(state);
        states.remove(state);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aKeyIsStuckUnlessItIsPostponed(boolean isPostponed, boolean isPacked) {
        assertThat(states.isEmpty()).isTrue();

        add(1, isPostponed, isPacked);

        assertThat(states.isEmpty()).isFalse();
        assertThat(states.peek(1)).isNotNull();
        assertThat(states.peekStuck(1) == null).isEqualTo(isPostponed);
        assertThat(states.stuckCount()).isEqualTo(isPostponed ? 0 : 1);
    }

    @Test
    void packedPostponedKeysAreNotListedBesideTheStuckOnes() {
        add(1, true, true);
        add(2, false, true);

        assertThat(states.stuck()).extracting(KeyState::id).containsExactly(2L);
        assertThat(states.stuckCount()).isOne();
    }

    @Test
    void aPostponedKeyThatFailsIsStuckFromThenOn() {
        KeyState state = add(1, true, false);

        states.setStuck(state, 7_000);

        assertThat(states.oldestSinceMillis()).isEqualTo(7_000);
    }

    @Test
    void theAgeOfTheOldestPackedKeyIsCorrectedAtMostEveryThirtySeconds() {
        Stream.of(1, 2, 3).forEach(id -> add(id, false, true));
        recover(1);
        states.review(10_000);
        assertThat(states.oldestSinceMillis()).isEqualTo(2);

        recover(2);
        states.review(39_999);
        assertThat(states.oldestSinceMillis()).isEqualTo(2);

        states.review(40_000);
        assertThat(states.oldestSinceMillis()).isEqualTo(3);
    }

    @Test
    void aReviewWithoutACorrectionDoesNotDelayTheNextOne() {
        Stream.of(1, 2, 3).forEach(id -> add(id, false, true));
        recover(1);
        states.review(10_000);
        states.review(50_000);

        recover(2);
        states.review(50_001);

        assertThat(states.oldestSinceMillis()).isEqualTo(3);
    }

    @Test
    void clearingLeavesNoKeyAndNoMemory() {
        add(1, false, true);
        add(2, false, false);
        add(3, true, false);

        states.clear();

        assertThat(states.isEmpty()).isTrue();
        assertThat(states.footprint()).isZero();
        assertThat(states.oldestSinceMillis()).isEqualTo(QueueEntry.NEVER);
    }

    @Test
    void theOldestKeysKeepTheirOrderIfTheyHaveTheSameAge() {
        Stream<KeyState> keys = Stream.of(1, 2, 3, 4).map(id -> new KeyState(id, new byte[1], id == 2 ? 5 : 9));

        OldestKeys oldest = OldestKeys.of(keys, 2);

        assertThat(oldest.ids()).containsExactly(2L, 1L);
        assertThat(oldest.total()).isEqualTo(4);
        assertThat(OldestKeys.of(Stream.of(add(1, false, false)), 0).ids()).isEmpty();
    }
}
