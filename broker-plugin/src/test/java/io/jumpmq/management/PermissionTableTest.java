package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.PermissionScene.Outcome;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the table {@code management/permissions.txt}, and checks that it has every changing route and verb. */
class PermissionTableTest {
    private static final List<String> OPERATIONS = List.of("configure", "write", "read");
    private static final String ADMINISTRATOR = "administrator";
    private static final Pattern READING_VERB =
            Pattern.compile("(list|check|await)_\\w+|\\w*status|alarms|authenticate_user"
                    + "|consistent_hash_exchange_ring_state|environment|export_definitions|hash_password|listeners"
                    + "|memory_breakdown|node_health_check|peek|ping|report|server_version|stuck|tenants|version");

    /** @param answer a part of the answer to a permitted user; empty if the request succeeds */
    record Row(List<String> givens, List<String> needs, String request, String answer) {
        /** The tag that the request needs; empty for an AMQP operation. */
        String tag() {
            return needs.get(0).contains(":") ? "" : needs.get(0);
        }

        List<String> permissions() {
            return needs.stream().filter(need -> need.contains(":")).toList();
        }

        @Override
        public String toString() {
            return request;
        }
    }

    static List<Row> rows() throws IOException {
        List<Row> rows = new ArrayList<>();
        List<String> givens = new ArrayList<>();
        try (InputStream table = PermissionTableTest.class.getResourceAsStream("/management/permissions.txt")) {
            for (String line : new String(Objects.requireNonNull(table).readAllBytes(), UTF_8)
                    .lines()
                    .toList()) {
                if (line.startsWith("given ")) {
                    givens.add(line.substring("given ".length()));
                } else if (!line.isBlank() && !line.startsWith("#")) {
                    String[] cells = line.split(" +\\| ", -1);
                    rows.add(new Row(
                            List.copyOf(givens),
                            List.of(cells[0].split(" ", -1)),
                            cells[1],
                            cells.length > 2 ? cells[2] : ""));
                    givens.clear();
                }
            }
        }
        return rows;
    }

    @ParameterizedTest
    @MethodSource("rows")
    @Tag("slow")
    void aRequestNeedsExactlyWhatItsRowLists(Row row, @TempDir Path directory) throws Exception {
        try (PermissionScene scene = new PermissionScene(directory)) {
            for (String given : row.givens) {
                scene.prepare(given);
            }
            for (String missing : row.permissions()) {
                scene.grant(row.tag(), patterns(List.of(missing), "^(?!(%s)$)"));
                assertRefused(scene, row, missing);
            }
            if (!row.tag().isEmpty()) {
                scene.grant(tagsWithout(row.tag()), List.of(".*", ".*", ".*"));
                assertRefused(scene, row, "the tag");
            }
            if (!row.tag().isEmpty() && !row.tag().equals(ADMINISTRATOR)) {
                scene.grant("monitoring,policymaker", List.of());
                assertRefused(scene, row, "access to the virtual host");
            }

            scene.grant(row.tag(), patterns(row.permissions(), "^(%s)$"));
            Outcome control = scene.attempt(row.request);
            assertThat(control.isRefused()).as("%s: %s", row, control.text()).isFalse();
            assertThat(control.succeeded()).as("%s: %s", row, control.text()).isEqualTo(row.answer.isEmpty());
            assertThat(control.text()).contains(row.answer);
        }
    }

    private static void assertRefused(PermissionScene scene, Row row, String missing) throws Exception {
        String before = scene.state();
        Outcome outcome = scene.attempt(row.request);
        assertThat(outcome.isRefused())
                .as("%s without %s: %s", row, missing, outcome.text())
                .isTrue();
        assertThat(scene.state()).as("%s without %s", row, missing).isEqualTo(before);
    }

    /** For each operation, a pattern in which {@code %s} is replaced by the names that these permissions give for it. */
    private static List<String> patterns(List<String> permissions, String form) {
        return OPERATIONS.stream()
                .map(operation -> form.formatted(permissions.stream()
                        .filter(permission -> permission.startsWith(operation + ":"))
                        .map(permission -> permission.substring(operation.length() + 1))
                        .map(name -> name.equals("BUFFER") ? "(amq.gen|shovel)-.*" : name)
                        .collect(joining("|"))))
                .toList();
    }

    /** All tags that do not include the rights of this one. */
    private static String tagsWithout(String tag) {
        return switch (tag) {
            case ADMINISTRATOR -> "monitoring,policymaker,impersonator";
            case "policymaker" -> "monitoring,impersonator";
            default -> "impersonator";
        };
    }

    @Test
    void theTagMonitoringAllowsNoChange() throws IOException {
        assertThat(rows()).noneMatch(row -> row.tag().equals("monitoring"));
    }

    @Test
    void everyChangingRouteHasARow() throws Exception {
        List<String> routes = ChangingRoutes.all();
        List<String> covered = rows().stream()
                .map(row -> row.request.replaceFirst("^(\\S+) (\\S+).*", "$1 /api/$2"))
                .flatMap(request -> routes.stream()
                        .filter(route -> request.matches(route.replaceAll("\\{\\w+}", "[^/]+")))
                        .min(Comparator.comparingLong(
                                route -> route.chars().filter(c -> c == '{').count()))
                        .stream())
                .toList();
        assertThat(covered).as("the routes in permissions.txt").containsAll(routes);
    }

    /** The verbs in a command's help, each of which begins a line. */
    private static Stream<String> verbs(String command) {
        return Pattern.compile("(?m)^  ([a-z][a-z_-]+)")
                .matcher(CommandLineRun.of(command, "help").out())
                .results()
                .map(verb -> verb.group(1));
    }

    @Test
    void everyChangingVerbHasARow() throws IOException {
        for (String command : Set.of("ctl", "queues")) {
            List<String> covered = rows().stream()
                    .filter(row -> row.request.startsWith(command + " "))
                    .map(row -> row.request.replace("-p v ", "").split(" ", -1)[1])
                    .toList();
            List<String> changing = verbs(command)
                    .filter(READING_VERB.asMatchPredicate().negate())
                    .toList();
            assertThat(changing).isNotEmpty();
            assertThat(covered)
                    .as("the verbs of %s in permissions.txt", command)
                    .containsAll(changing);
        }
    }
}
