package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.replica.Elections;
import io.jumpmq.broker.catalog.replica.Elections.Election;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link Elections}, the list of recent elections of the catalog's leader. Nodes compare their lists, and a
 * <i>conflict</i> means that their logs have diverged.
 */
class ElectionsTest {
    /** A history of this many elections, at the log indexes 10, 20 and so on. */
    private static Elections history(int count) {
        return Elections.NONE.with(new Elections(IntStream.rangeClosed(1, count)
                .mapToObj(i -> new Election(10L * i, i))
                .toList()));
    }

    private static Elections one(long index, long leader) {
        return new Elections(List.of(new Election(index, leader)));
    }

    @Test
    void aNodeThatIsBehindHasNoConflict() {
        Elections ahead = history(3 * Elections.EXCERPT);
        for (int count = 0; count < 3 * Elections.EXCERPT; count++) {
            long index = 10L * count + 9;
            for (Elections reported : List.of(ahead, ahead.since(index), ahead.since(Long.MAX_VALUE))) {
                assertThat(history(count).conflictsWith(reported, index)).isFalse();
                assertThat(reported.conflictsWith(history(count), index)).isFalse();
            }
        }
    }

    @Test
    void theElectionsSentToANodeGoBackFarEnoughToRevealThatItsLogDivergedLongAgo() {
        Elections ahead = history(3 * Elections.EXCERPT);
        Elections forked = history(2).with(one(25, -1));
        assertThat(ahead.since(Long.MAX_VALUE).latest()).hasSize(Elections.EXCERPT);
        assertThat(ahead.since(Long.MAX_VALUE).reaches(26)).isFalse();
        assertThat(ahead.since(26).reaches(26)).isTrue();
        assertThat(ahead.since(26).conflictsWith(forked, 26)).isTrue();
    }

    @Test
    void aNodeWhoseLogEndsBeforeAllKeptElectionsConflictsUnlessTheLogIsEmpty() {
        Elections ahead = history(Elections.KEPT + 5);
        assertThat(ahead.latest()).hasSize(Elections.KEPT);
        assertThat(history(2).conflictsWith(ahead.since(25), 25)).isTrue();
        assertThat(history(6).conflictsWith(ahead.since(65), 65)).isFalse();
        assertThat(Elections.NONE.conflictsWith(ahead.since(0), 0)).isFalse();
    }

    @Test
    void aSnapshotsElectionsReplaceThoseThatTheyOverlap() {
        assertThat(history(3).with(history(5))).isEqualTo(history(5));
    }

    @Test
    void aMissingElectionOrAnotherLeaderIsAConflictFromItsIndexOn() {
        for (int count : new int[] {0, 1, 2 * Elections.EXCERPT}) {
            long index = 10L * count + 10;
            Elections forked = history(count).with(one(index, -1));
            assertThat(forked.conflictsWith(history(count + 1), index - 1)).isFalse();
            assertThat(forked.conflictsWith(history(count + 1), index)).isTrue();
            assertThat(forked.conflictsWith(history(count), index)).isTrue();
        }
    }
}
