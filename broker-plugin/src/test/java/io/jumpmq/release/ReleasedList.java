package io.jumpmq.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Collects what this build offers to users, and compares it with a checked-in list of what earlier releases offered.
 * The list consists of <i>subjects</i>, such as an HTTP route or a command. Each is followed by its indented
 * <i>items</i>, such as response fields or flags. An item is {@code name: type}, or just {@code name} if any type is
 * allowed.
 *
 * <p>New subjects and items pass. This command adds them to the lists, and never removes anything:
 *
 * <pre>mvn test -pl broker-plugin -am -Dtest='Released*Test' -Dsurefire.failIfNoSpecifiedTests=false
 * -Dreleased.update</pre>
 */
public final class ReleasedList {
    private static final Path DIRECTORY = Path.of("src/test/resources/releases");
    private static final String INDENT = "  ";

    /** The JSON objects whose keys are not compared, because clients choose them. */
    private static final Set<String> OPAQUE = Set.of("client_properties");

    private final Path file;
    private final SortedMap<String, NavigableSet<String>> subjects = new TreeMap<>();

    public ReleasedList(String name) {
        this(DIRECTORY.resolve(name));
    }

    ReleasedList(Path file) {
        this.file = file;
    }

    /** Adds a subject, and items to it. */
    public ReleasedList add(String subject, String... items) {
        subjects.computeIfAbsent(subject, unused -> new TreeSet<>()).addAll(List.of(items));
        return this;
    }

    /** Adds the path of every field of a document, with its type unless it is null. */
    public ReleasedList addFields(String subject, JsonNode document) {
        addFields(subject, "$", document);
        return this;
    }

    private void addFields(String subject, String path, JsonNode value) {
        if (value.isMissingNode()) {
            return;
        }
        add(
                subject,
                value.isNull() ? path : path + ": " + value.getNodeType().name().toLowerCase(Locale.ROOT));
        if (value.isArray()) {
            value.forEach(element -> addFields(subject, path + "[]", element));
        } else if (!OPAQUE.contains(path.substring(path.lastIndexOf('.') + 1))) {
            value.properties().forEach(field -> addFields(subject, path + "." + field.getKey(), field.getValue()));
        }
    }

    /** Fails unless this build has everything that the list has. */
    public void verify() throws IOException {
        if (Boolean.getBoolean("released.update")) {
            update();
        }
        assertThat(recorded().missingFrom(this))
                .as(
                        "Released items that this build has lost or changed. Restore them; or, for a deliberate break, remove"
                                + " them from %s and describe the break in CHANGELOG.md",
                        file)
                .isEmpty();
    }

    /** The subjects of the checked-in list. */
    public List<String> listedSubjects() throws IOException {
        return List.copyOf(recorded().subjects.keySet());
    }

    /** The subjects that this build has and the list lacks. */
    List<String> unlisted() throws IOException {
        return missingFrom(recorded());
    }

    void update() throws IOException {
        ReleasedList all = Files.exists(file) ? recorded() : new ReleasedList(file);
        subjects.forEach((subject, items) -> all.add(subject, items.toArray(String[]::new)));
        List<String> lines = new ArrayList<>();
        all.subjects.forEach((subject, items) -> {
            lines.add(subject);
            items.stream().filter(item -> !isTyped(item, items)).forEach(item -> lines.add(INDENT + item));
        });
        Files.writeString(file, String.join("\n", lines) + "\n");
    }

    private ReleasedList recorded() throws IOException {
        ReleasedList recorded = new ReleasedList(file);
        String subject = "";
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith(INDENT)) {
                recorded.add(subject, line.strip());
            } else {
                subject = line;
                recorded.add(subject);
            }
        }
        return recorded;
    }

    private List<String> missingFrom(ReleasedList other) {
        List<String> missing = new ArrayList<>();
        subjects.forEach((subject, items) -> {
            NavigableSet<String> present = other.subjects.get(subject);
            if (present == null) {
                missing.add(subject);
            } else {
                items.stream()
                        .filter(item -> !present.contains(item) && !isTyped(item, present))
                        .forEach(item -> missing.add(subject + " > " + item));
            }
        });
        return missing;
    }

    private static boolean isTyped(String name, NavigableSet<String> items) {
        String next = items.ceiling(name + ": ");
        return next != null && next.startsWith(name + ": ");
    }
}
