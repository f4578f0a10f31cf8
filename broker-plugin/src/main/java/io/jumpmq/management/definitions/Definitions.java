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

/**
 * Definitions in RabbitMQ's JSON format, extended by the rings so that every key keeps its destination. An import skips
 * and reports what is not supported. The rest is imported as a whole or not at all. An element that exists already with
 * the same definition stays unchanged. Existing users, permissions, policies and other settings are overwritten with
 * the file's values.
 */
public final class Definitions {
    public static final String USERS = "users";
    public static final String VHOSTS = "vhosts";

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
     * Imports a file of {@code load_definitions}. An existing object that differs from the file is kept, and listed as a
     * problem. The log says what was imported and what was skipped.
     *
     * @throws IllegalArgumentException if the file is invalid; the message names the element, and nothing has changed
     */
    public void load(byte[] file) {
        try {
            load(new Fields(parse(file)), null, true, "");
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
        return load(new Fields(document), into, false, user);
    }

    /** Starts again if a ring changes meanwhile. This ends, because {@link RingImport} skips a ring that keeps changing. */
    private ImportReport load(Fields document, @Nullable String into, boolean isStartup, String user) {
        List<ObjectName> changed = new ArrayList<>();
        while (true) {
            try {
                return new DefinitionImport(node, document, into, isStartup, changed).load(user);
            } catch (RingChangedException e) {
                changed.add(e.ring());
            }
        }
    }
}
