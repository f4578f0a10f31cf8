package io.jumpmq.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
    void aFewCostlyNamesDoNotMatchButManyAreRefused() throws Exception {
        NameSearch search = new NameSearch(BACKTRACKING);
        String costly = "a-".repeat(100);
        assertThat(search.fits(costly)).isFalse();
        assertThat(search.fits("a.retry")).isTrue();

        assertThatThrownBy(() -> {
                    for (int i = 0; i < 20; i++) {
                        search.fits(costly);
                    }
                })
                .isInstanceOf(NamePattern.TooCostlyException.class);
    }
}
