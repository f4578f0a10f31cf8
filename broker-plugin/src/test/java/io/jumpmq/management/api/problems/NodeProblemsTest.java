package io.jumpmq.management.api.problems;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeProblemsTest {
    @ParameterizedTest
    @CsvSource({"40, false", "60, true"})
    void aDiskAlarmAboveTheLimitNamesItsCause(long freeMebibytes, boolean needsMore) {
        Map<String, Object> alarm =
                Map.of("resource", "disk", "node", "n1", "value", freeMebibytes << 20, "limit", 50L << 20);

        String row = NodeProblems.ofAlarm(alarm).toString();

        assertThat(row.contains("The store needs more than the limit")).as(row).isEqualTo(needsMore);
    }
}
