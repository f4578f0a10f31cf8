package io.jumpmq.management.definitions;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.Authors;
import io.jumpmq.management.api.access.AccessResources;
import io.jumpmq.management.api.access.TopicPermissionResources;
import io.jumpmq.management.api.access.UserLimitResources;
import io.jumpmq.management.api.parameters.GlobalParameterResources;
import io.jumpmq.management.api.parameters.RuntimeParameters;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.Node;
import io.jumpmq.value.AmqpException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One import of a definitions document. Elements that JumpMQ does not support are skipped and reported. The rest is
 * imported as a whole or not at all. An element that exists already with the same definition stays unchanged. Existing
 * users, permissions, policies and other settings are overwritten with the file's values. Pins hold. Where the file
 * states a fact twice and the two differ, the report says which one applies.
 *
 * <p>A queue, exchange or ring that cannot be declared as the file defines it fails the import, except at a node's start.
 * Then the object is <i>kept</i>, and whatever else the file says about it is imported as far as it fits.
 */
final class DefinitionImport {
    static final String NO_STREAMS = "streams are not supported";
    static final String NO_FEDERATION = "federation is not supported";

    /** Top-level objects of RabbitMQ's exports that only describe the exported virtual host. */
    private static final Set<String> DESCRIPTIONS = Set.of("metadata", "limits");

    private final Fields document;
    private final ImportPlan plan;
    private final VhostImport vhosts;
    private final PolicyImport policies;
    private final ShovelImport shovels;
    private final QueueImport queues;
    private final RingImport rings;
    private final ExchangeImport exchanges;

    /**
     * Prepares an import.
     *
     * @param into the virtual host that receives all elements, whichever one they name; null to import into the whole
     *     broker
     * @param startup null unless the document is a file of {@code load_definitions}
     * @param changed the ring that has changed during each earlier attempt at this import
     */
    DefinitionImport(
            Node node,
            Fields document,
            @Nullable String into,
            @Nullable StartupFiles startup,
            List<ObjectName> changed) {
        this.document = document;
        this.plan = new ImportPlan(node, document, into, startup);
        ExportedBuffers buffers = plan.isJumpMqExport() ? ExportedBuffers.in(document) : ExportedBuffers.NONE;
        this.vhosts = new VhostImport(plan);
        this.policies = new PolicyImport(plan);
        this.shovels = new ShovelImport(plan, vhosts);
        this.queues = new QueueImport(plan, vhosts, policies, buffers);
        this.rings = new RingImport(plan, document, changed);
        this.exchanges = new ExchangeImport(plan, rings, buffers);
    }

    /**
     * Imports the document, and logs the report.
     *
     * @param user the user who imports; empty at startup
     * @throws HttpError if an element is invalid; the error names it, and nothing has changed
     */
    ImportReport load(String user) throws RingChangedException {
        for (DefinitionSection section : DefinitionSection.values()) {
            int index = 0;
            for (Fields fields : document.objects(section.key())) {
                read(new ImportElement(plan, section, index++, fields), user);
            }
        }
        document.node().properties().forEach(section -> skipIfUnknown(section.getKey(), section.getValue()));
        vhosts.compareWithExported(document);
        vhosts.compareWithParameter(document);
        plan.carryOut(plan.isStartup() ? Authors.STARTUP : user);
        queues.warnOfLostDeliveryLimit();
        if (plan.applies()) {
            plan.report().log();
        } else {
            plan.report().logRemarks();
        }
        return plan.report();
    }

    /**
     * Reports an unknown section as skipped. Empty sections and top-level strings and numbers, such as versions, define
     * nothing and are not reported.
     */
    private void skipIfUnknown(String key, JsonNode content) {
        List<String> known = Stream.of(DefinitionSection.values())
                .map(DefinitionSection::key)
                .toList();
        if (!content.isEmpty() && !known.contains(key) && !DESCRIPTIONS.contains(key)) {
            String reason = known.stream()
                    .filter(section -> DefinitionSection.isSpeltLike(key, section))
                    .findFirst()
                    .map(section -> "unknown section; did you mean '" + section + "'?")
                    .orElse("unknown section; the sections are " + String.join(", ", known));
            plan.report().skipped(new ImportReport.Item(key, key, null, "section '" + key + "'"), reason);
        }
    }

    /** Reads one element. An error names the element and its position in the file. */
    private void read(ImportElement element, String user) {
        if (plan.into() != null && !element.section().isInVhost()) {
            element.skip(element.section().key() + " cannot be imported into a single virtual host");
            return;
        }
        try {
            element.section().requireFields(element.fields());
            add(element, element.fields(), user);
        } catch (HttpError e) {
            refuse(element, e.reason());
        } catch (AmqpException e) {
            refuse(element, String.valueOf(e.getMessage()));
        }
    }

    /** A file that is only compared stops no node: an earlier start has accepted it, perhaps with an earlier release. */
    private void refuse(ImportElement element, String reason) {
        if (plan.applies()) {
            throw element.refusal(reason);
        }
        element.skip(reason);
    }

    private void add(ImportElement element, Fields fields, String user) {
        switch (element.section()) {
            case VHOSTS -> vhosts.add(element, fields);
            case USERS -> addUser(element, fields);
            case PERMISSIONS ->
                element.add(new Command.SetPermission(
                        element.vhost(), fields.requiredText("user"), AccessResources.permission(fields)));
            case TOPIC_PERMISSIONS ->
                element.add(TopicPermissionResources.command(element.vhost(), fields.requiredText("user"), fields));
            case GLOBAL_PARAMETERS -> addGlobalParameter(element, fields);
            case PARAMETERS -> addParameter(element, fields, user);
            case POLICIES -> policies.add(element, fields, false);
            case QUEUES -> queues.add(element, fields);
            case EXCHANGES -> exchanges.add(element, fields);
            case BINDINGS -> exchanges.addBinding(element, fields);
            case RINGS -> rings.add(element, fields);
        }
    }

    private static void addUser(ImportElement element, Fields fields) {
        String name = fields.requiredText("name");
        element.add(AccessResources.command(name, fields));
        if (fields.node().has("limits")) {
            element.also(new Command.SetUserLimits(name, UserLimitResources.limits(fields.object("limits"))));
            element.warnOfUnknownLimits(fields.object("limits"), UserLimitResources.NAMES);
        }
    }

    /**
     * Adds a global parameter. One whose name begins with "internal" is imported only from a JumpMQ export, where it
     * can only have been set by a user. In RabbitMQ's exports, such parameters hold internal state such as the
     * cluster's id.
     */
    private void addGlobalParameter(ImportElement element, Fields fields) {
        String name = fields.requiredText("name");
        if (DefinitionsHash.isParameter(name)) {
            return;
        } else if (!name.startsWith("internal") || plan.isJumpMqExport()) {
            element.add(GlobalParameterResources.command(name, fields.node().path("value")));
        } else if (!name.equals("internal_cluster_id")) {
            element.skip("names that begin with 'internal' are reserved");
        }
    }

    private void addParameter(ImportElement element, Fields fields, String user) {
        switch (fields.requiredText("component")) {
            case RuntimeParameters.OPERATOR_POLICY -> policies.add(element, fields.object("value"), true);
            case RuntimeParameters.LIMITS -> vhosts.addLimits(element, fields);
            case RuntimeParameters.SHOVEL -> shovels.add(element, fields, user);
            case "federation-upstream", "federation-upstream-set" -> element.skip(NO_FEDERATION);
            default -> element.skip("parameters of this component are not supported");
        }
    }
}
