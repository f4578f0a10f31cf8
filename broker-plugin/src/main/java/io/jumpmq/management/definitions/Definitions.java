package io.jumpmq.management.definitions;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.node.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Definitions in RabbitMQ's JSON format, extended by the rings so that every key keeps its destination. An import skips
 * and reports what is not supported. The rest is imported as a whole or not at all. An element that exists already with
 * the same definition stays unchanged. Existing users, permissions, policies and other settings are overwritten with
 * the file's values.
 */
public final class Definitions {
    public static final String USERS = "users";
    public static final String VHOSTS = "vhosts";

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.definitions");

    private final DefinitionExport export;
    private final Node node;

    public Definitions(Node node) {
        this.export = new DefinitionExport(node);
        this.node = node;
    }

    Map<String, @Nullable Object> export() {
        return export.all();
    }

    Map<String, @Nullable Object> export(VirtualHost vhost) {
        return export.of(vhost);
    }

    /**
     * The sections of a file that have elements.
     *
     * @throws IllegalArgumentException when it is not a JSON object
     */
    public static Set<String> sections(byte[] file) {
        Set<String> sections = new TreeSet<>();
        parse(file).properties().forEach(section -> {
            if (!section.getValue().isEmpty()) {
                sections.add(section.getKey());
            }
        });
        return sections;
    }

    /**
     * The document in a file's bytes.
     *
     * @throws IllegalArgumentException with line, column and cause when it is not a JSON object
     */
    public static JsonNode parse(byte[] file) {
        try {
            return Json.object(file);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("invalid definitions: " + e.getMessage(), e);
        }
    }

    /**
     * Imports the files of {@code load_definitions} in their order, and then {@linkplain FileComparison compares} them
     * with the catalog. The log says what was imported and what was skipped.
     *
     * @param skipsUnchanged whether only to compare the files if the cluster has last imported the same ones
     * @throws IllegalArgumentException if a file is invalid; the message names the element, and that file has changed
     *     nothing
     * @throws HttpError if the cluster {@linkplain HttpError#lacksQuorum lacks a quorum}; it is safe to load the files again
     */
    public void load(List<DefinitionFile> files, boolean skipsUnchanged) {
        DefinitionsHash hash = DefinitionsHash.ofStart(files);
        boolean applies = !skipsUnchanged || !hash.isStoredIn(node.broker().catalog());
        List<JsonNode> documents =
                files.stream().map(file -> parse(file.content())).toList();
        StartupFiles startup = new StartupFiles(documents, new FileComparison(skipsUnchanged), applies);
        for (int i = 0; i < files.size(); i++) {
            load(files.get(i).name(), documents.get(i), startup);
        }
        if (skipsUnchanged && applies) {
            store(hash);
        }
        startup.comparison().conclude(node);
        if (!applies) {
            LOG.info(
                    "Definitions: not imported, because they are unchanged and definitions.skip_if_unchanged is set. {}",
                    DefinitionsHash.HOW_TO_IMPORT_AGAIN);
        }
    }

    private void load(String file, JsonNode document, StartupFiles startup) {
        LOG.info("Reading definitions from {}", file);
        startup.begin(file, document);
        try {
            load(new Fields(document), null, startup, "");
        } catch (HttpError e) {
            throw e.lacksQuorum()
                    ? e
                    : new IllegalArgumentException("definitions: " + e.reason() + " (in " + file + ")", e);
        }
    }

    private void store(DefinitionsHash hash) {
        Call.await(node.broker().commands().administer(List.of(hash.store())));
    }

    /**
     * Imports a request's body. Imports run one at a time, so only one parsed file is in memory.
     *
     * @param into the virtual host that receives all elements; null to import into the whole broker
     * @param skipsUnchanged whether to import nothing if the last such request has imported the same body completely
     * @throws HttpError if the body is invalid; nothing has changed then
     */
    synchronized ImportReport load(byte[] body, @Nullable String into, String user, boolean skipsUnchanged) {
        if (!skipsUnchanged) {
            return load(body, into, user);
        }
        DefinitionsHash hash = DefinitionsHash.ofRequest(body, into);
        if (hash.isStoredIn(node.broker().catalog())) {
            ImportReport report = ImportReport.ofUnchangedFile();
            report.log();
            return report;
        }
        ImportReport report = load(body, into, user);
        // An incomplete import must be reported again, and must not leave an earlier file's hash either.
        store(report.isComplete() ? hash : hash.ofNoFile());
        return report;
    }

    private ImportReport load(byte[] body, @Nullable String into, String user) {
        JsonNode document;
        try {
            document = parse(body);
        } catch (IllegalArgumentException e) {
            throw HttpError.badRequest(String.valueOf(e.getMessage()));
        }
        return load(new Fields(document), into, null, user);
    }

    /** Starts again if a ring changes meanwhile. This ends, because {@link RingImport} skips a ring that keeps changing. */
    private ImportReport load(Fields document, @Nullable String into, @Nullable StartupFiles startup, String user) {
        List<ObjectName> changed = new ArrayList<>();
        while (true) {
            try {
                return new DefinitionImport(node, document, into, startup, changed).load(user);
            } catch (RingChangedException e) {
                changed.add(e.ring());
            }
        }
    }
}
