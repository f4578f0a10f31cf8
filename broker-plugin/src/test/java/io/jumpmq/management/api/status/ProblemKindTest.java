package io.jumpmq.management.api.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The verdicts, the alert rules and the runbook agree with the table of problems. */
class ProblemKindTest {
    private static final Pattern COMMAND = Pattern.compile("'jumpmq ((?:queues|ring|ctl (?:list_|shovel))[^']*)'");

    private static List<String> alerts() throws IOException {
        return Stream.of(Files.readString(Path.of("src/main/grafana/jumpmq-alerts.yml"))
                        .split("- alert: ", -1))
                .skip(1)
                .toList();
    }

    /** The severities of the alerts that report a kind. */
    private static List<String> alertSeverities(ProblemKind kind) throws IOException {
        Pattern naming = Pattern.compile("(?m)^ +problems:.* " + kind.text() + "( |$)");
        return alerts().stream()
                .filter(naming.asPredicate())
                .map(alert -> alert.replaceFirst("(?s).*?\\n +severity: (\\w+).*", "$1"))
                .toList();
    }

    @ParameterizedTest
    @EnumSource
    void itsAlertsHaveItsSeveritiesAndOneIsCriticalIfItCanBe(ProblemKind kind) throws IOException {
        List<String> severities = alertSeverities(kind);

        assertThat(severities)
                .isSubsetOf(kind.severities().stream().map(Severity::text).toList());
        assertThat(severities.contains("critical")).isEqualTo(kind.severity(true) == Severity.CRITICAL);
    }

    @ParameterizedTest
    @EnumSource
    void theRunbookListsItWithItsSeverities(ProblemKind kind) throws IOException {
        List<String> cells = Files.readAllLines(Path.of("../docs/operate/runbook.md")).stream()
                .filter(line -> line.matches("\\|[^|]*`" + kind.text() + "`[^|]*\\|.*\\| \\[.*\\(#.*"))
                .map(line -> line.split("\\|", -1)[2].replace("*", ", or critical"))
                .toList();

        assertThat(cells).hasSize(1);
        assertThat(Stream.of(Severity.values()).filter(severity -> cells.get(0).contains(severity.text())))
                .containsExactlyElementsOf(kind.severities());
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "KEEPS_UP")
    void aVerdictHasTheNameOfItsProblem(Verdict.Kind verdict) {
        assertThat(ProblemKind.of(verdict).text()).isEqualTo(verdict.text());
    }

    @Test
    void commandsInAlertsNameTheirVirtualHost() throws IOException {
        List<String> commands = COMMAND.matcher(String.join("", alerts()))
                .results()
                .map(match -> match.group(1))
                .toList();

        assertThat(commands).hasSizeGreaterThan(10).allMatch(command -> command.contains("--vhost "));
    }
}
