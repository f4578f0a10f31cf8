package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Elections.Election;
import org.junit.jupiter.api.Test;

class ElectionsTest {
    /** One election at every tenth index. */
    private static Elections history(int count) {
        Elections elections = Elections.NONE;
        for (int i = 1; i <= count; i++) {
            elections = elections.with(new Election(10L * i, i));
        }
        return elections;
    }

    @Test
    void aNodeThatIsBehindHasNoConflictHoweverFar() {
        Elections ahead = history(3 * Elections.KEPT);
        assertThat(ahead.latest()).hasSize(Elections.KEPT);
        for (int count = 0; count < 3 * Elections.KEPT; count++) {
            assertThat(history(count).conflictsWith(ahead, 10L * count + 9)).isFalse();
            assertThat(ahead.conflictsWith(history(count), 10L * count + 9)).isFalse();
        }
    }

    @Test
    void aMissingElectionOrAnotherLeaderIsAConflictFromItsIndexOn() {
        for (int count : new int[] {0, 1, 2 * Elections.KEPT}) {
            long index = 10L * count + 10;
            Elections forked = history(count).with(new Election(index, -1));
            assertThat(forked.conflictsWith(history(count + 1), index - 1)).isFalse();
            assertThat(forked.conflictsWith(history(count + 1), index)).isTrue();
            assertThat(forked.conflictsWith(history(count), index)).isTrue();
        }
    }
}
