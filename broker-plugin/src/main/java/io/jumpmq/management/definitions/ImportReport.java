package io.jumpmq.management.definitions;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** What became of each element of a definitions file: imported, skipped, or imported with a warning. */
final class ImportReport {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.definitions");

    /** The most elements that one log line names. */
    private static final int MAX_LOGGED_NAMES = 20;

    /**
     * An element of the file, or a whole section.
     *
     * @param vhost its virtual host, or null if it has none
     * @param description such as "queue 'work' in vhost '/'"
     */
    record Item(String section, String name, @Nullable String vhost, String description) {
        private Map<String, Object> document() {
            Map<String, Object> document = new LinkedHashMap<>();
            document.put("section", section);
            document.put("name", name);
            if (vhost != null) {
                document.put("vhost", vhost);
            }
            document.put("description", description);
            return document;
        }
    }

    private record Remark(Item item, String reason) {
        Map<String, Object> document() {
            Map<String, Object> document = item.document();
            document.put("reason", reason);
            return document;
        }
    }

    private final Map<DefinitionSection, List<Item>> imported = new EnumMap<>(DefinitionSection.class);
    private final List<Remark> skipped = new ArrayList<>();
    private final List<Remark> warnings = new ArrayList<>();
    private final List<Remark> unneeded = new ArrayList<>();
    private boolean isUnchanged;

    /** The report of a file that was not imported again. */
    static ImportReport ofUnchangedFile() {
        ImportReport report = new ImportReport();
        report.isUnchanged = true;
        return report;
    }

    void imported(DefinitionSection section, Item item) {
        imported.computeIfAbsent(section, unused -> new ArrayList<>()).add(item);
    }

    void skipped(Item item, String reason) {
        skipped.add(new Remark(item, reason));
    }

    void warn(Item item, String reason) {
        warnings.add(new Remark(item, reason));
    }

    /** Notes an element that an import leaves out as a rule. Only the log names it. */
    void unneeded(Item item, String reason) {
        unneeded.add(new Remark(item, reason));
    }

    boolean isComplete() {
        return skipped.isEmpty();
    }

    /** Whether an element was skipped or has a warning. */
    boolean hasRemarks() {
        return !skipped.isEmpty() || !warnings.isEmpty();
    }

    /** One line such as "Imported 2 users, 10 queues. Skipped 1." */
    private String summary() {
        if (isUnchanged) {
            return "Nothing was imported, because the file is unchanged.";
        }
        String counts = imported.entrySet().stream()
                .map(section -> section.getKey().counted(section.getValue().size()))
                .collect(Collectors.joining(", "));
        return (imported.isEmpty() ? "Nothing was imported." : "Imported " + counts + ".")
                + (skipped.isEmpty() ? "" : " Skipped " + skipped.size() + ".");
    }

    Map<String, Object> document() {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("complete", isComplete());
        document.put("unchanged", isUnchanged);
        document.put("summary", summary());
        document.put(
                "imported",
                imported.values().stream()
                        .flatMap(List::stream)
                        .map(Item::document)
                        .toList());
        document.put("skipped", skipped.stream().map(Remark::document).toList());
        document.put("warnings", warnings.stream().map(Remark::document).toList());
        return document;
    }

    void log() {
        imported.values().forEach(items -> LOG.info("Imported {}", firstNames(items)));
        log(Level.INFO, "Not needed: {}: {}", unneeded);
        logRemarks();
        LOG.info("Definitions: {}", summary());
    }

    /** Logs only what is not fully in effect. */
    void logRemarks() {
        log(Level.WARN, "Not imported: {}: {}", skipped);
        log(Level.WARN, "Imported with a warning: {}: {}", warnings);
    }

    /**
     * Logs one line for each distinct reason, since thousands of elements may share it. The elements that the line does
     * not name are logged at debug level.
     */
    private static void log(Level level, String format, List<Remark> remarks) {
        Map<String, List<Item>> byReason = remarks.stream()
                .collect(Collectors.groupingBy(
                        Remark::reason, LinkedHashMap::new, Collectors.mapping(Remark::item, Collectors.toList())));
        byReason.forEach((reason, items) -> {
            LOG.atLevel(level).log(format, firstNames(items), reason);
            items.stream().skip(MAX_LOGGED_NAMES).forEach(item -> LOG.debug(format, item.description, reason));
        });
    }

    private static String firstNames(List<Item> items) {
        return items.stream().limit(MAX_LOGGED_NAMES).map(Item::description).collect(Collectors.joining(", "))
                + (items.size() > MAX_LOGGED_NAMES ? " and " + (items.size() - MAX_LOGGED_NAMES) + " more" : "");
    }
}
