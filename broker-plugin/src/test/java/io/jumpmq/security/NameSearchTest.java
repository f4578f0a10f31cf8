package io.jumpmq.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class NameSearchTest {
    private static final NamePattern BACKTRACKING = NamePattern.of(".*-.*-.*-.*\\.dlq$|\\.retry$");

    @Test
    void checkpointsTakeNoStepsFromAPatternThatReads() {
        assertThat(BACKTRACKING.fits("abcdef-".repeat(14) + ".retry")).isTrue();
    }

    @Test
    void aPatternThatBacktracksWithoutReadingIsStopped() {
        NamePattern pattern = NamePattern.of("(|)".repeat(60) + "^(?!)");

        assertThatThrownBy(() -> pattern.search("a")).isInstanceOf(NamePattern.TooCostlyException.class);
    }

    @Test
    void manyNamesShareOneLimit() throws Exception {
        NameSearch search = new NameSearch(BACKTRACKING);
        String costly = "abcdef-".repeat(24) + ".retry";
        assertThat(search.matches(costly)).isTrue();

        assertThatThrownBy(() -> {
                    for (int i = 0; i < 1_000; i++) {
                        search.matches(costly);
                    }
                })
                .isInstanceOf(NamePattern.TooCostlyException.class);
    }

    @Test
    void aLeadingWildcardChangesNoResultAndCostsLittle() {
        String name = "x".repeat(200) + ".dlq";
        for (String rest : List.of("\\.dlq$", "?\\.dlq", "+\\.dlq", "(?#c)?q", "\\Q\\E+q", "y|^x", "y", "", "^x")) {
            assertThat(NamePattern.of(".*" + rest).fits(name))
                    .as(rest)
                    .isEqualTo(NamePattern.of("(?:).*" + rest).fits(name));
        }
        NameSearch.fits(
                NamePattern.of(".*-other-.*"), name, steps -> assertThat(steps).isLessThan(1_000));
    }
}
