package io.jumpmq.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the documents' tables and links. */
class DocumentsTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)");
    private static final Pattern CLASS = Pattern.compile("`((?:[a-z0-9]+\\.)*[A-Z][a-z]\\w+)[`.]");
    private static final Pattern RULE = Pattern.compile("\\|( *:?-+:? *\\|)+");

    static Stream<Path> documents() throws IOException {
        List<Path> all = new ArrayList<>();
        for (String folder : List.of("", ".github", "docs", "exchange-core", "stats-tests")) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(folder), folder.equals("docs") ? 2 : 1)) {
                files.filter(file -> file.toString().endsWith(".md")).forEach(all::add);
            }
        }
        assertThat(all).hasSizeGreaterThan(20);
        return all.stream().map(ROOT::relativize).sorted();
    }

    private static List<String> lines(Path document) throws IOException {
        return Files.readAllLines(ROOT.resolve(document));
    }

    /** The rows of each table: lines that begin with a bar and follow each other. */
    private static List<List<String>> tables(Path document) throws IOException {
        List<List<String>> tables = new ArrayList<>();
        boolean within = false;
        for (String line : lines(document)) {
            boolean isRow = line.startsWith("|");
            if (isRow && !within) {
                tables.add(new ArrayList<>());
            }
            if (isRow) {
                tables.get(tables.size() - 1).add(line);
            }
            within = isRow;
        }
        return tables;
    }

    private static String[] cells(String row) {
        assertThat(row).endsWith("|");
        return row.substring(1, row.length() - 1).split("(?<!\\\\)\\|", -1);
    }

    @ParameterizedTest
    @MethodSource("documents")
    void everyTableRowHasAllItsColumns(Path document) throws IOException {
        for (List<String> table : tables(document)) {
            assertThat(table).as("a head, a rule, and rows").hasSizeGreaterThan(2);
            assertThat(table.get(1)).as("below %s", table.get(0)).matches(RULE);
            int columns = cells(table.get(0)).length;
            assertThat(table).allSatisfy(row -> assertThat(cells(row)).as(row).hasSize(columns));
        }
    }

    /** A row whose first cell is empty belongs to the subject above it, so it may equal a row of another subject. */
    @ParameterizedTest
    @MethodSource("documents")
    void noTableRowIsRepeated(Path document) throws IOException {
        for (List<String> table : tables(document)) {
            assertThat(table).filteredOn(row -> !cells(row)[0].isBlank()).doesNotHaveDuplicates();
        }
    }

    @Test
    void theIndexLinksEveryPageOfTheManual() throws IOException {
        Path index = Path.of("docs/README.md");
        List<String> links = documents()
                .filter(page -> page.startsWith("docs") && !page.startsWith("docs/decisions") && !page.equals(index))
                .map(page -> "](" + Path.of("docs").relativize(page) + ")")
                .toList();
        assertThat(ROOT.resolve(index)).content().contains(links);
    }

    @Test
    void theDesignDocumentsNameOnlyClassesThatExist() throws IOException {
        List<Path> sources = new ArrayList<>(List.of(Path.of("TransportImpl.java"))); // A class of proton-j.
        for (String module : List.of("exchange-core", "broker-plugin", "stats-tests", "stats-tests/chi-squared")) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(module).resolve("src"))) {
                files.forEach(sources::add);
            }
        }
        List<String> named = new ArrayList<>();
        for (Path document : documents().toList()) {
            if (document.endsWith("ARCHITECTURE.md") || document.startsWith("docs/decisions")) {
                CLASS.matcher(Files.readString(ROOT.resolve(document)))
                        .results()
                        .forEach(name -> named.add(name.group(1)));
            }
        }
        assertThat(named).hasSizeGreaterThan(100);
        assertThat(named.stream().map(name -> Path.of(name.replace('.', '/') + ".java")))
                .filteredOn(file -> sources.stream().noneMatch(source -> source.endsWith(file)))
                .isEmpty();
    }

    @Test
    void noDifferenceFromRabbitMqIsListedTwice() throws IOException {
        List<String> subjects = tables(Path.of("docs/reference/compatibility.md")).stream()
                .flatMap(table -> table.stream().skip(2)) // Header rows and separator rows may repeat.
                .map(row -> cells(row)[0].strip())
                .toList();
        assertThat(subjects).hasSizeGreaterThan(40).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @MethodSource("documents")
    void everyLinkHasATarget(Path document) throws IOException {
        String text = String.join("\n", lines(document));
        List<String> targets = LINK.matcher(text)
                .results()
                .map((MatchResult link) -> link.group(1))
                .filter(target -> !target.contains(":"))
                .toList();
        for (String target : targets) {
            String[] parts = target.split("#", 2);
            Path file = ROOT.resolve(document);
            if (!parts[0].isEmpty()) {
                file = file.resolveSibling(parts[0]);
            }
            assertThat(file).as("%s in %s", target, document).exists();
            if (parts.length > 1) {
                assertThat(anchors(ROOT.relativize(file.normalize())))
                        .as("%s in %s", target, document)
                        .contains(parts[1]);
            }
        }
    }

    private static List<String> anchors(Path document) throws IOException {
        return lines(document).stream()
                .filter(line -> line.matches("#+ .*"))
                .map(line -> line.replaceFirst("#+ ", "")
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\p{L}\\p{N} _-]", "")
                        .replace(' ', '-'))
                .toList();
    }
}
