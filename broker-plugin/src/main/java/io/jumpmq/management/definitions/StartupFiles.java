package io.jumpmq.management.definitions;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What the import of one file of {@code load_definitions} must know about the other files. They are imported one after
 * another, but must change a ring as one file would.
 */
final class StartupFiles {
    private final FileComparison comparison;
    private final boolean applies;

    /** For each source and destination, the number of files that bind them and are not imported yet. */
    private final Map<List<String>, Integer> bindingFiles = new HashMap<>();

    /** The rings that had no destinations before these files, each with its epoch after the last of them. */
    private final Map<ObjectName, Long> built = new HashMap<>();

    /** The queues and exchanges that the files have declared so far. */
    private final Set<ObjectName> declared = new HashSet<>();

    /** @param applies false if the files are only compared with the catalog */
    StartupFiles(List<JsonNode> documents, FileComparison comparison, boolean applies) {
        this.comparison = comparison;
        this.applies = applies;
        documents.forEach(document -> count(document, 1));
    }

    private void count(JsonNode document, int change) {
        document.path(DefinitionSection.BINDINGS.key())
                .valueStream()
                .map(StartupFiles::ends)
                .distinct()
                .forEach(ends -> bindingFiles.merge(ends, change, Integer::sum));
    }

    private static List<String> ends(JsonNode binding) {
        return List.of(
                binding.path("vhost").asText(),
                binding.path("source").asText(),
                binding.path("destination_type").asText("queue"),
                binding.path("destination").asText());
    }

    FileComparison comparison() {
        return comparison;
    }

    boolean applies() {
        return applies;
    }

    /** Call it before a file is imported. */
    void begin(String file, JsonNode document) {
        comparison.begin(file);
        count(document, -1);
    }

    /** Whether a later file binds the same source and destination. */
    boolean isBoundLater(JsonNode binding) {
        return bindingFiles.getOrDefault(ends(binding), 0) > 0;
    }

    void declare(ObjectName object) {
        declared.add(object);
    }

    boolean hasDeclared(ObjectName object) {
        return declared.contains(object);
    }

    /** Whether a ring gets the files' buckets: it has no destinations, or only those that earlier files have just given it. */
    boolean isUnused(ObjectName ring, ExistingRing existing) {
        return applies && (existing.isEmpty() || Long.valueOf(existing.epoch()).equals(built.get(ring)));
    }

    /** Notes the epoch at which a file has left a ring that {@linkplain #isUnused was unused}. */
    void built(ObjectName ring, long epoch) {
        built.put(ring, epoch);
    }
}
