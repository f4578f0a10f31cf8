package io.jumpmq.management.definitions;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.node.Node;
import io.jumpmq.text.TextFile;
import java.io.IOException;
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
            return Json.object(TextFile.of(file).text());
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalArgumentException("invalid definitions: " + e.getMessage(), e);
        }
    }

    /**
     * Imports the files of {@code load_definitions} in their order. An existing object that differs from a file is kept,
     * and listed as a problem. The log says what was imported and what was skipped.
     *
     * @param skipsUnchanged whether to import nothing if the cluster has last imported the same files
     * @throws IllegalArgumentException if a file is invalid; the message names the element, and that file has changed
     *     nothing
     */
    public void load(List<byte[]> files, boolean skipsUnchanged) {
        if (!skipsUnchanged) {
            loadEach(files, false);
            return;
        }
        DefinitionsHash hash = DefinitionsHash.of(files);
        if (hash.isStoredIn(node.broker().catalog())) {
            LOG.info(
                    "Definitions: not imported, because they are unchanged and definitions.skip_if_unchanged is set. {}",
                    DefinitionsHash.HOW_TO_IMPORT_AGAIN);
        } else {
            loadEach(files, true);
            node.broker().commands().administer(List.of(hash.store())).join();
        }
    }

    private void loadEach(List<byte[]> files, boolean skipsUnchanged) {
        List<JsonNode> documents = files.stream().map(Definitions::parse).toList();
        StartupFiles startup = new StartupFiles(documents, skipsUnchanged);
        try {
            for (JsonNode document : documents) {
                startup.begin(document);
                load(new Fields(document), null, startup, "");
            }
        } catch (HttpError e) {
            throw new IllegalArgumentException("definitions: " + e.reason(), e);
        }
    }

    /**
     * Imports a request's body. Imports run one at a time, so only one parsed file is in memory.
     *
     * @param into the virtual host that receives all elements; null to import into the whole broker
     * @throws HttpError if the body is invalid; nothing has changed then
     */
    synchronized ImportReport load(byte[] body, @Nullable String into, String user) {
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
