package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.startup.StartReport;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class StartReportTest {
    private final List<String> told = new CopyOnWriteArrayList<>();

    @Test
    void aSlowStartRepeatedlyLogsItsStepAndProgress() {
        AtomicInteger queues = new AtomicInteger();
        try (StartReport report = new StartReport(told::add, 1, 1)) {
            report.at("reads messages/1.log");
            await("reads messages/1.log");
            report.at(() -> "makes queues, " + queues + " so far");
            await("makes queues, 0 so far");
            queues.set(7);
            await("makes queues, 7 so far");
        }
        assertThat(told).allMatch(line -> line.startsWith("Still starting after "));
    }

    @Test
    void aQuickStartLogsNoProgress() {
        try (StartReport report = new StartReport(told::add, 60_000, 1)) {
            report.at("opens its ports");
        }
        assertThat(told).isEmpty();
    }

    private void await(String what) {
        Awaitility.await().until(() -> told.stream().anyMatch(line -> line.endsWith(": " + what)));
    }

    @Test
    void aSlowStartDoesNotCountAsAConfigurationWarning() {
        Set<String> warnings = new HashSet<>();
        ConfigCommand.run(
                () -> {
                    StartReport.log("Still starting");
                    LoggerFactory.getLogger("jumpmq.server").warn("A bad setting");
                    return List.of();
                },
                warnings);
        assertThat(warnings).containsExactly("A bad setting");
    }
}
