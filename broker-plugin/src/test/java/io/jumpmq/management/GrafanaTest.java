package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.metrics.DropReason;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The alert rules agree with the code. {@code src/test/prometheus} checks them and the dashboard in Prometheus. */
class GrafanaTest {
    private static final Path FOLDER = Path.of("src", "main", "grafana");

    @Test
    void theAlertOnDropsExcludesExactlyTheReasonsThatAreNotFaults() throws Exception {
        String chosen = Arrays.stream(DropReason.values())
                .filter(reason -> !reason.isFault())
                .map(DropReason::label)
                .collect(Collectors.joining("|"));
        assertThat(FOLDER.resolve("jumpmq-alerts.yml"))
                .content()
                .contains("jumpmq_messages_dropped_total{reason!~\"" + chosen + "\"}");
    }
}
