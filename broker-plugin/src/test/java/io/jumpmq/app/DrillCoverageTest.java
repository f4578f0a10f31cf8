package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.management.api.status.ProblemKind;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each critical kind of problem, and each refusal of a start, has a drill. */
class DrillCoverageTest {
    private static final List<Drill> DRILLS = Stream.of(
                    NodeDrillsIT.class,
                    QueueDrillsIT.class,
                    ConsumerDrillsIT.class,
                    StartDrillsIT.class,
                    CopyDrillsIT.class,
                    HeapExhaustionIT.class,
                    OtherReleaseDrillsIT.class)
            .flatMap(type -> Stream.of(type.getDeclaredMethods()))
            .flatMap((Method method) -> Stream.ofNullable(method.getAnnotation(Drill.class)))
            .toList();

    @Test
    void eachCriticalKindOfProblemHasOne() {
        assertThat(DRILLS.stream().flatMap(drill -> Stream.of(drill.value())))
                .containsAll(Stream.of(ProblemKind.values())
                        .filter(kind -> kind.severities().contains(ProblemKind.Severity.CRITICAL))
                        .toList());
    }

    @Test
    void eachRefusalInTheManualHasOne() throws IOException {
        String section = Files.readString(Path.of("../docs/reference/errors.md"))
                .replaceFirst("(?s).*\n## The node does not start\n(.*?)\n## .*", "$1");
        List<String> texts = Pattern.compile("(?m)^\\| `([^`]+)`")
                .matcher(section)
                .results()
                .map(row -> row.group(1))
                .toList();

        assertThat(DRILLS.stream().flatMap(drill -> Stream.of(drill.refusals())).distinct())
                .containsExactlyInAnyOrderElementsOf(texts);
    }
}
