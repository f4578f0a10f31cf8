package io.jumpmq.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.regex.PatternSyntaxException;
import org.junit.jupiter.api.Test;

class NamePatternTest {
    /** A pattern with catastrophic backtracking in Java's engine. */
    private static final String COSTLY = "^(a+)+\\1[bc]$";

    private static final String NAME = "a".repeat(255);

    @Test
    void aPatternMatchesAnywhereInTheName() throws Exception {
        NamePattern pattern = NamePattern.of("order|bill");
        assertThat(pattern.fits("new.orders")).isTrue();
        assertThat(pattern.search("bills")).isTrue();
        assertThat(pattern.fits("Orders")).isFalse();
        assertThat(NamePattern.ofAnyCase("order").fits("Orders")).isTrue();
    }

    @Test
    void aMatchThatBacktracksTooMuchIsAborted() {
        NamePattern pattern = NamePattern.of(COSTLY);
        assertThat(pattern.fits(NAME)).isFalse();
        assertThatThrownBy(() -> pattern.search(NAME))
                .isInstanceOf(NamePattern.TooCostlyException.class)
                .hasMessage("the pattern \"" + COSTLY + "\" takes too long to match: simplify it");
        assertThat(NamePattern.of(".*.*.*z").fits(NAME + "z"))
                .as("costly, but within bounds")
                .isTrue();
    }

    @Test
    void aPatternThatIsTooLongIsRefused() {
        assertThatThrownBy(() -> NamePattern.of("a".repeat(NamePattern.MAX_CHARACTERS + 1)))
                .isInstanceOf(PatternSyntaxException.class)
                .hasMessageStartingWith("the pattern is longer than 4096 characters");
    }

    @Test
    void equalTextsAreEqualPatterns() {
        assertThat(NamePattern.of("a.*")).isEqualTo(NamePattern.of("a.*")).hasSameHashCodeAs(NamePattern.of("a.*"));
        assertThat(NamePattern.of("a.*")).isNotEqualTo(NamePattern.of("a.+"));
        assertThat(NamePattern.of("a.*")).isNotEqualTo(NamePattern.ofAnyCase("a.*"));
    }
}
