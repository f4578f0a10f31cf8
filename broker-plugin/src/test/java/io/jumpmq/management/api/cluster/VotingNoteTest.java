package io.jumpmq.management.api.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class VotingNoteTest {
    @Test
    void theNoteExplainsWhyLearnersHaveNoVote() {
        assertThat(VotingNote.of(3, List.of())).isEmpty();
        assertThat(VotingNote.of(3, List.of("d"))).contains("Not voting: d. 4 voters", "Add another node");
        assertThat(VotingNote.of(3, List.of("d", "e"))).contains("d, e", "caught up");
        assertThat(VotingNote.of(5, List.of("f"))).contains("Not voting: f. A cluster has at most 5");
    }

    @Test
    void theNoteSuggestsARemedyForAnEvenNumberOfVoters() {
        assertThat(VotingNote.of(4, List.of())).contains("needs 3 of them", "only one may fail", "Add a node");
        assertThat(VotingNote.of(2, List.of("d"))).contains("neither may fail", "when d is running");
        assertThat(VotingNote.of(0, List.of("a"))).isEmpty();
    }
}
