package io.jumpmq.architecture;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the name of a support class leads to one file, among the sources of the tests and of the product. */
class SupportClassNamesTest {
    private static final Path ROOT = Path.of("..");
    private static final List<String> MODULES =
            List.of("exchange-core", "broker-plugin", "stats-tests", "stats-tests/chi-squared");
    private static final Pattern CLASS = Pattern.compile("`([A-Z]\\w+)[`.]");
    private static final Pattern NO_SUPPORT_CLASS = Pattern.compile("(.*Test|.*IT|package-info|module-info)\\.java");

    @Test
    void noOtherClassHasTheNameOfASupportClass() throws IOException {
        List<Path> support = sources("test", "testing");
        support.removeIf(
                file -> NO_SUPPORT_CLASS.matcher(file.getFileName().toString()).matches());
        Map<Path, List<Path>> byName =
                Stream.concat(support.stream(), sources("main").stream()).collect(groupingBy(Path::getFileName));

        assertThat(support).extracting(Path::getFileName).contains(Path.of("ProductClasses.java"));
        assertThat(support.stream()
                        .map(file -> byName.get(file.getFileName()))
                        .filter(files -> files.size() > 1)
                        .distinct())
                .as("classes with the same name; name each support class for its job")
                .isEmpty();
    }

    @Test
    void theTableOfFixturesNamesOnlyClassesThatExist() throws IOException {
        String page = Files.readString(ROOT.resolve("docs/internals/contributing.md"));
        String section = page.split("### Fixtures", 2)[1].split("\n#", 2)[0];
        List<Path> named = CLASS.matcher(section)
                .results()
                .map(name -> Path.of(name.group(1) + ".java"))
                .toList();

        assertThat(named).isNotEmpty();
        assertThat(sources("main", "test")).extracting(Path::getFileName).containsAll(named);
    }

    /** The Java files in these directories of each module's {@code src}. */
    private static List<Path> sources(String... kinds) throws IOException {
        List<Path> all = new ArrayList<>();
        for (String module : MODULES) {
            for (String kind : kinds) {
                Path directory = ROOT.resolve(Path.of(module, "src", kind, "java"));
                if (Files.isDirectory(directory)) {
                    try (Stream<Path> files = Files.walk(directory)) {
                        files.filter(file -> file.toString().endsWith(".java")).forEach(all::add);
                    }
                }
            }
        }
        return all;
    }
}
