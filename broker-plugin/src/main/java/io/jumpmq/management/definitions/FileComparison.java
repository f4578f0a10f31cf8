package io.jumpmq.management.definitions;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import io.jumpmq.management.node.KeptObjects.Comparison;
import io.jumpmq.management.node.Node;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Compares all files of {@code load_definitions} together with the catalog. It collects what the files say while a start
 * reads them, whether that start applies them or not. It then lists a problem for each object that differs from them, and
 * logs each element that another file overrides.
 *
 * <p>The files combine as they do on a new broker: the first one defines a queue or an exchange, the bindings of all of
 * them add up, and the last one defines anything else.
 */
final class FileComparison {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.definitions");

    private record Statement(String file, ImportReport.Item item, JsonNode text, Command command) {
        /** The commands alone do not tell, because the same password gets another salt each time. */
        boolean contradicts(Statement other) {
            return !file.equals(other.file) && !command.equals(other.command) && !text.equals(other.text);
        }
    }

    private final boolean skipsUnchanged;
    private String file = "";

    /** The first file that defines each queue, exchange and ring, by section and name. */
    private final Map<List<Object>, String> firstFiles = new HashMap<>();

    /** The last statement about each object that a later element can overwrite. */
    private final Map<Object, Statement> statements = new HashMap<>();

    private final Map<ObjectName, Comparison> kept = new LinkedHashMap<>();
    private final Map<ObjectName, RingInFiles> rings = new LinkedHashMap<>();

    /** The elements that define each policy. */
    private final Map<ImportReport.Item, List<ImportElement>> policies = new LinkedHashMap<>();

    /** The overridden elements, each with its reason. An import may read a file more than once. */
    private final Map<ImportReport.Item, String> overridden = new LinkedHashMap<>();

    /** @param skipsUnchanged whether a restart alone would not import the files again */
    FileComparison(boolean skipsUnchanged) {
        this.skipsUnchanged = skipsUnchanged;
    }

    /** Call it before a file is read. */
    void begin(String name) {
        file = name;
    }

    /** Notes an element that overwrites earlier ones of the same identity. */
    void addOverwriting(Object identity, ImportElement element, Command command) {
        Statement later = new Statement(file, element.item(), element.fields().node(), command);
        Statement earlier = statements.put(identity, later);
        if (earlier != null && earlier.contradicts(later)) {
            overridden.put(earlier.item, "the later file " + file + " replaces its definition in " + earlier.file);
        }
    }

    /**
     * Notes the definition of an object that an import cannot overwrite.
     *
     * @param vhost null if it does not exist yet
     * @return how the existing object differs, and what to do; empty if it does not
     */
    Optional<String> addFixed(
            DefinitionSection section, ObjectName object, Comparison given, @Nullable VirtualHost vhost) {
        String first = firstFiles.computeIfAbsent(List.of(section, object), unused -> file);
        Comparison comparison = skipsUnchanged ? now -> given.problem(now).map(FileComparison::withReimport) : given;
        Optional<Map<String, @Nullable Object>> row = Optional.ofNullable(vhost).flatMap(comparison::problem);
        if (!first.equals(file)) {
            return row.map(found -> found.get("cause") + " The definition in " + first + " comes before that in " + file
                    + ", so correct or remove one of them");
        }
        row.ifPresent(found -> kept.putIfAbsent(object, comparison));
        return row.map(FileComparison::describe);
    }

    /** A row's advice ends with a restart, which alone would not import the file again. */
    private static Map<String, @Nullable Object> withReimport(Map<String, @Nullable Object> row) {
        row.put("advice", row.get("advice") + " " + DefinitionsHash.HOW_TO_IMPORT_AGAIN);
        return row;
    }

    void addPolicy(ImportElement element) {
        policies.computeIfAbsent(element.item(), unused -> new ArrayList<>()).add(element);
    }

    void addBinding(ObjectName ring, ObjectName destination) {
        rings.computeIfAbsent(ring, RingInFiles::new).addBinding(file, destination);
    }

    /** @param hasBindings whether the file has the section {@code bindings} */
    void addRing(ImportElement element, ObjectName ring, Map<ObjectName, Integer> buckets, boolean hasBindings) {
        rings.computeIfAbsent(ring, RingInFiles::new)
                .addBuckets(file, buckets, hasBindings)
                .ifPresent(element::warn);
    }

    /** Logs the differences, and gives the node those that it lists as problems. Call it after the last file. */
    void conclude(Node node) {
        kept.forEach((object, comparison) -> node.keptObjects().add(object.vhost(), comparison));
        ImportReport report = new ImportReport();
        overridden.forEach(report::skipped);
        report.logRemarks();
        rings.forEach((name, ring) -> ring.comparisons().forEach(one -> list(node, name, one)));
        for (List<ImportElement> elements : policies.values()) {
            if (elements.stream().allMatch(ImportElement::isSkipped)) {
                ImportElement last = elements.get(elements.size() - 1);
                node.keptObjects().add(last.vhost(), DefinitionDifferences.ofSkippedPolicy(last));
            }
        }
    }

    /** Lists and logs a ring's difference, if it has one now. */
    private static void list(Node node, ObjectName ring, Comparison comparison) {
        Optional.ofNullable(node.broker().catalog().vhost(ring.vhost()))
                .flatMap(comparison::problem)
                .ifPresent(row -> {
                    node.keptObjects().add(ring.vhost(), comparison);
                    LOG.atLevel(Severity.INFO.text().equals(row.get("severity")) ? Level.INFO : Level.WARN)
                            .log("Ring '{}' in vhost '{}': {}", ring.name(), ring.vhost(), describe(row));
                });
    }

    private static String describe(Map<String, @Nullable Object> row) {
        return row.get("cause") + " " + row.get("advice") + " Next: " + row.get("command");
    }
}
