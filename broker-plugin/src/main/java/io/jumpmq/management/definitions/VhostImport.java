package io.jumpmq.management.definitions;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.access.AccessResources;
import io.jumpmq.management.api.parameters.RuntimeParameters;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.Json;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Imports virtual hosts and their limits. An export states their properties twice: as fields, and in {@code metadata}. */
final class VhostImport {
    private static final String METADATA = "metadata";
    private static final String DESCRIPTION = "description";
    private static final String TAGS = "tags";
    private static final String QUEUE_TYPE = "default_queue_type";
    private static final String PROTECTED = "protected_from_deletion";
    private static final List<String> PROPERTIES = List.of(DESCRIPTION, TAGS, QUEUE_TYPE, PROTECTED);

    private record Limits(ImportElement element, Command command) {}

    private final ImportPlan plan;

    /** The virtual hosts of the file, with their default queue types. */
    private final Map<String, String> queueTypes = new HashMap<>();

    /** The limits that the virtual hosts' own elements state. */
    private final Map<String, Limits> limits = new HashMap<>();

    VhostImport(ImportPlan plan) {
        this.plan = plan;
    }

    /** Whether the file declares a virtual host, or the broker already has it. */
    boolean willExist(String vhost) {
        return queueTypes.containsKey(vhost) || plan.catalog().vhost(vhost) != null;
    }

    /** A virtual host's default queue type after the import; empty if it has none. */
    String defaultQueueType(String name) {
        VirtualHost vhost = plan.catalog().vhost(name);
        return queueTypes.getOrDefault(name, vhost == null ? "" : vhost.defaultQueueType());
    }

    void add(ImportElement element, Fields fields) {
        Fields metadata = fields.object(METADATA);
        String type = fields.text(QUEUE_TYPE, metadata.text(QUEUE_TYPE, ""));
        boolean streams = QueueImport.typeNamed(type).equals(QueueImport.STREAM);
        String queueType = streams ? "" : AccessResources.queueType(fields);
        queueTypes.put(element.name(), queueType);
        element.add(new Command.CreateVhost(
                fields.requiredText("name"),
                fields.text(DESCRIPTION, metadata.text(DESCRIPTION, "")),
                AccessResources.tags(
                        (fields.has(TAGS) ? fields : metadata).node().get(TAGS)),
                queueType));
        for (String property : PROPERTIES) {
            if (fields.has(property) && differs(metadata, fields, property)) {
                element.warn(METADATA + "." + property + " is ignored, because the field " + property
                        + " has another value; give both the same one");
            }
        }
        protect(element, fields.has(PROTECTED) ? fields : metadata);
        if (fields.node().path("limits").isObject()
                && !fields.node().path("limits").isEmpty()) {
            Command command = limits(element, element.name(), "limits", fields.object("limits"));
            element.also(command);
            limits.put(element.name(), new Limits(element, command));
        }
        if (fields.node().path("tracing").asBoolean()) {
            element.warn("tracing is not imported: turn it on with 'jumpmq ctl trace_on'");
        }
        if (streams) {
            element.warn(DefinitionImport.NO_STREAMS + ": its default queue type is classic");
        }
    }

    private void protect(ImportElement element, Fields fields) {
        VirtualHost existing = plan.catalog().vhost(element.name());
        if (!fields.truth(PROTECTED, false)) {
            if (fields.has(PROTECTED) && existing != null && existing.isProtected()) {
                element.warn("it stays protected from deletion; DELETE /api/vhosts/NAME/deletion/protection ends that");
            }
        } else {
            element.also(new Command.SetVhostProtection(element.name(), true));
        }
    }

    /** Adds a parameter with a virtual host's limits. It replaces those of the virtual host's own element. */
    void addLimits(ImportElement element, Fields fields) {
        Command command = limits(element, element.vhost(), fields.requiredText("name"), fields.object("value"));
        element.add(command, List.of(RuntimeParameters.LIMITS, element.vhost()));
        Limits earlier = limits.remove(element.vhost());
        if (earlier != null && !earlier.command.equals(command)) {
            earlier.element.omit(earlier.command);
            earlier.element.warn("its limits are ignored, because " + element.place() + " sets other ones");
        }
    }

    private static Command limits(ImportElement element, String vhost, String name, Fields value) {
        element.warnOfUnknownLimits(value, AccessResources.LIMITS);
        return RuntimeParameters.command(RuntimeParameters.LIMITS, vhost, name, value);
    }

    /**
     * The export of one virtual host describes it at the top level, and an import does not apply that. This warns if
     * the export goes back into a virtual host of the same name that differs from the description.
     */
    void compareWithExported(Fields document) {
        String name = document.node().path("original_vhost_name").asText();
        VirtualHost vhost = plan.catalog().vhost(name);
        if (vhost == null || (plan.into() != null && !name.equals(plan.into()))) {
            return;
        }
        Fields now = new Fields(Json.node(Json.text(AccessResources.metadata(vhost))));
        Fields metadata = new Fields(document.node().path(METADATA));
        List<String> differing = PROPERTIES.stream()
                .filter(property -> Stream.of(document, metadata).anyMatch(stated -> differs(stated, now, property)))
                .toList();
        if (!differing.isEmpty()) {
            plan.report()
                    .warn(
                            new ImportReport.Item(METADATA, name, name, "virtual host '" + name + "'"),
                            "the export of one virtual host does not change its " + String.join(" or ", differing)
                                    + "; set that with PUT /api/vhosts, or import an export of the whole broker");
        }
    }

    /** RabbitMQ's export of one virtual host repeats its limits at the top level. Only the parameter applies. */
    void compareWithParameter(Fields document) {
        JsonNode stated = document.node().path("limits");
        boolean agrees = document.node()
                .path(DefinitionSection.PARAMETERS.key())
                .valueStream()
                .anyMatch(parameter -> parameter.path("value").equals(stated));
        if (!stated.isEmpty() && !agrees) {
            plan.report()
                    .warn(
                            new ImportReport.Item("limits", "limits", null, "section 'limits'"),
                            "it is ignored; set these limits in the parameter " + RuntimeParameters.LIMITS);
        }
    }

    /** Whether {@code stated} has a property, and {@code other} gives it another meaning. */
    private static boolean differs(Fields stated, Fields other, String property) {
        return stated.has(property) && !meaning(stated, property).equals(meaning(other, property));
    }

    private static Object meaning(Fields fields, String property) {
        String text = fields.node().path(property).asText("");
        return switch (property) {
            case TAGS -> new TreeSet<>(AccessResources.tags(fields.node().get(TAGS)));
            case QUEUE_TYPE -> QueueImport.typeNamed(text);
            case PROTECTED -> text.equals("true");
            default -> text;
        };
    }
}
