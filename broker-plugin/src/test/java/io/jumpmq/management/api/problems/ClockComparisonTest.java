package io.jumpmq.management.api.problems;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ClockComparisonTest {
    private static final long ASKED = 1_000_000_000;

    private static List<String> differing(long waitedMillis, long... aheadMillis) {
        ClockComparison clocks = new ClockComparison(ASKED, ASKED + waitedMillis);
        for (int i = 0; i < aheadMillis.length; i++) {
            clocks.add("n" + i, ASKED + aheadMillis[i]);
        }
        return clocks.rows().stream()
                .map(row -> row.get("name") + ": " + row.get("cause"))
                .toList();
    }

    @Test
    void aLateAnswerIsNoDifference() {
        assertThat(differing(9_000, 0, 9_000, 4_000)).isEmpty();
        assertThat(differing(10, 0, 4_000, -4_000)).isEmpty();
    }

    @Test
    void theOddNodeIsNamedWhicheverNodeAsks() {
        assertThat(differing(10, 0, 5, -60_000)).singleElement().asString().startsWith("n2: Its clock is 60 s behind");
        assertThat(differing(10, 0, -60_000, -60_005))
                .singleElement()
                .asString()
                .startsWith("n0: Its clock is 60 s ahead");
    }
}
