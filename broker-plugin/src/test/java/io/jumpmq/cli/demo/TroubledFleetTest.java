package io.jumpmq.cli.demo;

import static io.jumpmq.cli.demo.TroubledFleet.FAILING_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.demo.TroubledFleet.Reading;
import org.junit.jupiter.api.Test;

/**
 * Tests the measurements of {@code demo compare}, in which the messages of one key keep failing. The test sets the
 * clock.
 */
class TroubledFleetTest {
    private long nowMillis;
    private final TroubledFleet fleet = new TroubledFleet(10, () -> nowMillis);

    private void publish(int... keys) {
        for (int key : keys) {
            fleet.publishing(key);
            nowMillis += 100;
        }
    }

    @Test
    void theFailingKeysMessagesCountInTheBacklogButNotInTheWaitingTime() {
        publish(FAILING_KEY, 100, 101, 102);
        fleet.process(1, 100, 1);

        assertThat(fleet.read()).isEqualTo(new Reading(1, 3, 200, 0, 0));
    }

    @Test
    void aKeyCountsAsHeldUpIfItWaitsWhileItsConsumerFailsTwiceInARow() {
        fleet.setKeyFails(true);
        publish(FAILING_KEY, 100, 100, 101);
        assertThat(fleet.process(1, FAILING_KEY, 0)).isFalse();
        assertThat(fleet.process(1, FAILING_KEY, 0)).isFalse();
        fleet.setKeyFails(false);
        publish(102);
        assertThat(fleet.process(1, FAILING_KEY, 0)).isTrue();
        fleet.process(1, 100, 1);
        fleet.process(1, 100, 2);
        fleet.process(2, 101, 3); // Not held up: another consumer processes this key.
        fleet.process(1, 102, 4); // Not held up: this message was published after the failures.

        assertThat(fleet.read()).isEqualTo(new Reading(5, 0, 0, 2, 1));
    }

    @Test
    void keysProcessedBetweenTwoRetriesDoNotCountAsHeldUp() {
        fleet.setKeyFails(true);
        publish(FAILING_KEY, 100, 101);
        fleet.process(1, FAILING_KEY, 0);
        fleet.process(1, 100, 1);
        fleet.process(1, FAILING_KEY, 0);
        fleet.process(1, 101, 2);

        assertThat(fleet.read()).isEqualTo(new Reading(2, 1, 0, 2, 0));
    }
}
