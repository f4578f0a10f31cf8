package io.jumpmq.management.definitions;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.ArgumentChecks;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DeletionProtection;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.IgnoredSetting;
import io.jumpmq.broker.catalog.IgnoredSettings;
import io.jumpmq.broker.catalog.MemberWeight;
import io.jumpmq.broker.catalog.OperatorWeight;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.PolicyConflict;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingSettings;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelArguments;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.catalog.UnprotectedLimit;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.AccessResources;
import io.jumpmq.management.api.DefinitionDifferences;
import io.jumpmq.management.api.Documents;
import io.jumpmq.management.api.GlobalParameterResources;
import io.jumpmq.management.api.MemberResources;
import io.jumpmq.management.api.MissingReplicas;
import io.jumpmq.management.api.NestedRing;
import io.jumpmq.management.api.PolicyResources;
import io.jumpmq.management.api.RingDocuments;
import io.jumpmq.management.api.RuntimeParameters;
import io.jumpmq.management.api.ShovelBacklog;
import io.jumpmq.management.api.ShovelParameters;
import io.jumpmq.management.api.TenantFields;
import io.jumpmq.management.api.TopicPermissionResources;
import io.jumpmq.management.api.UserLimitResources;
import io.jumpmq.management.definitions.ImportCommands.Stage;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.ObjectNames;
import io.jumpmq.management.node.KeptObjects;
import io.jumpmq.management.node.Node;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingState;
import io.jumpmq.text.Suggestion;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One import of a definitions document. Elements that JumpMQ does not support are skipped and reported. The rest is
 * imported as a whole or not at all. An element that exists already with the same definition stays unchanged. Existing
 * users, permissions, policies and other settings are overwritten with the file's values. Pins hold.
 *
 * <p>A queue, exchange or ring that exists with another definition fails the import, except at a node's start. Then the
 * object is <i>kept</i>, and whatever else the file says about it is imported as far as it fits.
 */
final class DefinitionImport {
    private static final String QUEUE_TYPE = "x-queue-type";
    private static final String NO_STREAMS = "streams are not supported";
    private static final String NO_FEDERATION = "federation is not supported";
    private static final String DISCARDS = ShovelSettings.MANDATORY
            + " is set to false, so that the shovel discards unroutable messages, as in RabbitMQ; set it to true to"
            + " make the shovel wait for a route";
    private static final String WAITS = "an unroutable message makes the shovel wait, unlike in RabbitMQ: set "
            + ShovelSettings.MANDATORY + " to false when all nodes are upgraded";

    /** Top-level objects of RabbitMQ's exports that only describe the exported virtual host. */
    private static final Set<String> DESCRIPTIONS = Set.of("metadata", "limits");

    private final Node node;
    private final @Nullable String into;
    private final int nodes;
    private final boolean isStartup;
    private final ImportCommands commands = new ImportCommands();
    private final ImportReport report = new ImportReport();

    /**
     * The skipped queues and exchanges, each as a list of its virtual host, kind and name. Their bindings are skipped
     * too.
     */
    private final Set<List<String>> skipped = new HashSet<>();

    /** The queues and exchanges that are kept although they differ from the file, named as in {@link #skipped}. */
    private final Set<List<String>> kept = new HashSet<>();

    /** The kept exchanges that route by another type than in the file, each as a list of its virtual host and name. */
    private final Set<List<String>> retyped = new HashSet<>();

    /** The seeds of the file's exchanges, each by a list of its virtual host and name. */
    private final Map<List<String>, Long> seeds = new HashMap<>();

    /** The file's bindings with the elements that define them. */
    private final Map<Element, Command.Bind> bindings = new LinkedHashMap<>();

    /** The exchanges whose rings in the file have no seed, each as a list of the file's virtual host and name. */
    private final Set<List<String>> unseededRings = new HashSet<>();

    /** The file's policies that make rings ordered. */
    private final List<Command.SetPolicy> ordering = new ArrayList<>();

    /** The file's policies with the elements that define them, by virtual host. */
    private final Map<String, Map<Policy, Element>> policies = new LinkedHashMap<>();

    /** The virtual hosts of the file, with their default queue types. */
    private final Map<String, String> vhosts = new HashMap<>();

    /** The shovels that exist already or that the file adds, each as a list of its virtual host and name. */
    private final Set<List<String>> shovels = new HashSet<>();

    /** The file's shovels with the elements that define them. */
    private final Map<Element, Shovel> declaredShovels = new LinkedHashMap<>();

    private ExportedBuffers buffers = ExportedBuffers.NONE;
    private boolean isJumpMqExport;
    private boolean isRabbitMqExport;
    private String importer = "";

    /**
     * Prepares an import.
     *
     * @param into the virtual host that receives all elements, whichever one they name; null to import into the whole
     *     broker
     */
    DefinitionImport(Node node, @Nullable String into, boolean isStartup) {
        this.isStartup = isStartup;
        this.node = node;
        this.into = into;
        this.nodes = node.cluster().members().size();
        node.broker().catalog().shovels().forEach(shovel -> shovels.add(List.of(shovel.vhost(), shovel.name())));
    }

    /**
     * Imports a document, and logs the report.
     *
     * @param user the user to record in the history of rings; empty at startup
     * @throws HttpError if an element is invalid; the error names it, and nothing has changed
     */
    ImportReport load(Fields document, String user) {
        isJumpMqExport = DefinitionExport.PRODUCT.equals(
                document.node().path("product_name").textValue());
        isRabbitMqExport = !isJumpMqExport && (document.has("rabbit_version") || document.has("rabbitmq_version"));
        buffers = isJumpMqExport ? ExportedBuffers.in(document) : ExportedBuffers.NONE;
        importer = user;
        document.node()
                .path(DefinitionSection.RINGS.key())
                .valueStream()
                .filter(ring -> !ring.has("seed"))
                .forEach(ring -> unseededRings.add(List.of(
                        ring.path("vhost").asText(), ring.path("exchange").asText())));
        for (DefinitionSection section : DefinitionSection.values()) {
            int index = 0;
            for (Fields fields : document.objects(section.key())) {
                read(new Element(section, index++, fields));
            }
        }
        document.node().properties().forEach(section -> skipIfUnknown(section.getKey(), section.getValue()));
        commands.carryOut(node.broker().commands(), user);
        policies.forEach(this::warnOfPolicies);
        bindings.forEach(this::warnOfBinding);
        declaredShovels.forEach(
                (element, shovel) -> ShovelParameters.warnings(node, shovel).forEach(element::warn));
        report.log();
        return report;
    }

    /**
     * Warns of policies that match the same objects, so that only one of them applies, and of each {@link
     * UnprotectedLimit}. This runs after the import's commands, because only the catalog knows what the policies match.
     */
    private void warnOfPolicies(String name, Map<Policy, Element> elements) {
        VirtualHost vhost = node.broker().catalog().vhost(name);
        if (vhost == null) {
            return;
        }
        elements.forEach(
                (policy, element) -> UnprotectedLimit.warning(vhost, policy).ifPresent(element::warn));
        for (PolicyConflict conflict : PolicyConflict.in(vhost)) {
            Element element = elements.getOrDefault(conflict.displaced(), elements.get(conflict.applied()));
            if (element != null) {
                element.warn(conflict.message());
            }
        }
    }

    /** Warns of a binding whose weight a pin overrides, and of a {@link NestedRing}. */
    private void warnOfBinding(Element element, Command.Bind bind) {
        VirtualHost vhost = node.broker().catalog().vhost(bind.vhost());
        ExchangeRecord source = vhost == null ? null : vhost.exchange(bind.source());
        if (vhost == null || source == null) {
            return;
        }
        OperatorWeight pin = vhost.operatorWeights().pin(bind.source(), bind.kind(), bind.destination());
        if (pin != null && !Integer.toString(pin.weight()).equals(bind.key())) {
            element.warn("its weight is pinned at " + pin.weight() + "; 'jumpmq ring unpin' ends that");
        }
        if (bind.kind() == DestinationKind.EXCHANGE) {
            NestedRing.of(source, vhost.exchange(bind.destination()))
                    .ifPresent(nested -> element.warn(nested.message()));
        }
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
            report.skipped(
                    new ImportReport.Item(key, key, null, "section '" + key + "'"),
                    known.stream()
                            .filter(section -> DefinitionSection.isSpeltLike(key, section))
                            .findFirst()
                            .map(section -> "unknown section; did you mean '" + section + "'?")
                            .orElse("unknown section; the sections are " + String.join(", ", known)));
        }
    }

    /** An element of a section, which is either added or skipped. */
    private final class Element {
        final DefinitionSection section;
        final Fields fields;
        final String name;
        final String place;

        /** Whether it refers to a kept object, which may refuse what the file's object would accept. */
        boolean concernsKept;

        Element(DefinitionSection section, int index, Fields fields) {
            this.section = section;
            this.fields = fields;
            this.name = section.nameOf(fields.node());
            this.place = section.key() + "[" + index + "]" + (name.isEmpty() ? "" : " ('" + name + "')");
        }

        String vhost() {
            String vhost = into == null ? fields.text("vhost") : into;
            if (vhost == null) {
                throw section.missing("vhost");
            }
            return vhost;
        }

        /** The queue or exchange that a field names. */
        String objectName(String field) {
            return resolve(fields.requiredText(field));
        }

        String resolve(String object) {
            return ObjectNames.resolve(node.broker().catalog(), vhost(), object);
        }

        FieldTable arguments() {
            return EncodedArguments.read(fields, this::warn);
        }

        void add(Command... carriedOut) {
            for (Command command : carriedOut) {
                also(command);
            }
            report.imported(section, item());
            fields.node()
                    .fieldNames()
                    .forEachRemaining(field -> section.meantBy(field, fields.node())
                            .ifPresent(meant ->
                                    warn("the field '" + field + "' is ignored; did you mean '" + meant + "'?")));
        }

        /** Adds a further command for this element, after the element itself was added. */
        void also(Command command) {
            commands.add(stageOf(section, command), place, command, this::isDispensable);
        }

        private boolean isDispensable(String refusal) {
            if (concernsKept) {
                warn("it does not fit an object that was kept: " + refusal);
            }
            return concernsKept;
        }

        /** At startup, skips this element and lists a problem if an existing object differs from it. Returns whether one does. */
        boolean keepIfDifferent(String kind, String object, KeptObjects.Comparison comparison) {
            VirtualHost vhost = node.broker().catalog().vhost(vhost());
            Optional<Map<String, @Nullable Object>> problem =
                    isStartup && vhost != null ? comparison.problem(vhost) : Optional.empty();
            problem.ifPresent(row -> {
                skip(row.get("cause") + " " + row.get("advice") + " Next: " + row.get("command"));
                concernsKept = true;
                if (kept.add(List.of(vhost(), kind, object))) {
                    node.keptObjects().add(vhost(), comparison);
                }
            });
            return problem.isPresent();
        }

        void skip(String reason) {
            report.skipped(item(), reason);
        }

        void warn(String reason) {
            report.warn(item(), reason);
        }

        private ImportReport.Item item() {
            String vhost =
                    section.isInVhost() ? vhost() : fields.node().path("vhost").textValue();
            String description = section.describe(fields.node()) + (vhost == null ? "" : " in vhost '" + vhost + "'");
            return new ImportReport.Item(section.key(), name, vhost, description);
        }
    }

    private Stage stageOf(DefinitionSection section, Command command) {
        if (command instanceof Command.SetVhostLimits set) {
            VirtualHost vhost = node.broker().catalog().vhost(set.vhost());
            boolean isLooser = vhost != null
                    && set.limits().maxQueues().orElse(Integer.MAX_VALUE)
                            > vhost.limits().maxQueues().orElse(Integer.MAX_VALUE);
            return isLooser ? Stage.ACCESS : Stage.LIMITS;
        } else if (command instanceof Command.SetShovel) {
            return Stage.SHOVELS;
        } else if (command instanceof Command.DeclareExchange
                || (command instanceof Command.Bind bind && isForbiddenByOrdering(bind))) {
            return Stage.EXCHANGES;
        }
        return section.isInVhost() ? Stage.TOPOLOGY : Stage.ACCESS;
    }

    /**
     * Whether this is an exchange-to-exchange binding from an exchange that one of the file's policies may make an
     * ordered ring. An ordered ring refuses such a binding, so it is created before the policies. All other bindings
     * keep the file's order, because that order determines a ring's buckets if the file does not list them.
     */
    private boolean isForbiddenByOrdering(Command.Bind bind) {
        return bind.kind() == DestinationKind.EXCHANGE
                && ordering.stream()
                        .anyMatch(set -> set.vhost().equals(bind.vhost())
                                && set.policy().pattern().fits(bind.source()));
    }

    /** Reads one element. An error names the element and its position in the file. */
    private void read(Element element) {
        if (into != null && !element.section.isInVhost()) {
            element.skip(element.section.key() + " cannot be imported into a single virtual host");
            return;
        }
        try {
            element.section.requireFields(element.fields);
            add(element, element.fields);
        } catch (HttpError e) {
            throw HttpError.badRequest(element.place + ": " + e.reason());
        } catch (AmqpException e) {
            throw HttpError.badRequest(element.place + ": " + e.getMessage());
        }
    }

    private void add(Element element, Fields fields) {
        switch (element.section) {
            case VHOSTS -> addVhost(element, fields);
            case USERS -> addUser(element, fields);
            case PERMISSIONS ->
                element.add(new Command.SetPermission(
                        element.vhost(), fields.requiredText("user"), AccessResources.permission(fields)));
            case TOPIC_PERMISSIONS ->
                element.add(TopicPermissionResources.command(element.vhost(), fields.requiredText("user"), fields));
            case GLOBAL_PARAMETERS -> addGlobalParameter(element, fields);
            case PARAMETERS -> addParameter(element, fields);
            case POLICIES -> addPolicy(element, fields, false);
            case QUEUES -> addQueue(element, fields);
            case EXCHANGES -> addExchange(element, fields);
            case BINDINGS -> addBinding(element, fields);
            case RINGS -> addRing(element, fields);
        }
    }

    private void addVhost(Element element, Fields fields) {
        Fields metadata = fields.object("metadata");

        String type = fields.text("default_queue_type", metadata.text("default_queue_type", ""));
        boolean streams = type.equals("stream") || type.equals("rabbit_stream_queue");
        String queueType = streams ? "" : AccessResources.queueType(fields);
        vhosts.put(element.name, queueType);
        element.add(new Command.CreateVhost(
                fields.requiredText("name"),
                fields.text("description", metadata.text("description", "")),
                AccessResources.tags(
                        (fields.has("tags") ? fields : metadata).node().get("tags")),
                queueType));
        if (fields.truth("protected_from_deletion", metadata.truth("protected_from_deletion", false))) {
            if (DeletionProtection.isSupported(node.broker().catalog().cluster())) {
                element.also(new Command.SetVhostProtection(element.name, true));
            } else {
                element.warn("it is not protected from deletion: import it again when all nodes are upgraded");
            }
        }
        if (fields.node().path("limits").isObject()
                && !fields.node().path("limits").isEmpty()) {
            element.also(RuntimeParameters.command(
                    RuntimeParameters.LIMITS, element.name, "limits", fields.object("limits")));
            warnOfUnknownLimits(element, fields.object("limits"), AccessResources.LIMITS);
        }
        if (fields.node().path("tracing").asBoolean()) {
            element.warn("tracing is not imported: turn it on with 'jumpmq ctl trace_on'");
        }
        if (streams) {
            element.warn(NO_STREAMS + ": its default queue type is classic");
        }
    }

    private static void addUser(Element element, Fields fields) {
        String name = fields.requiredText("name");
        Command user = AccessResources.command(name, fields);
        if (fields.node().has("limits")) {
            element.add(user, new Command.SetUserLimits(name, UserLimitResources.limits(fields.object("limits"))));
            warnOfUnknownLimits(element, fields.object("limits"), UserLimitResources.NAMES);
        } else {
            element.add(user);
        }
    }

    private static void warnOfUnknownLimits(Element element, Fields limits, List<String> known) {
        limits.node().fieldNames().forEachRemaining(limit -> {
            if (!known.contains(limit)) {
                element.warn("the limit '" + limit + "' is ignored; the limits are " + String.join(" and ", known));
            }
        });
    }

    /**
     * Adds a global parameter. One whose name begins with "internal" is imported only from a JumpMQ export, where it
     * can only have been set by a user. In RabbitMQ's exports, such parameters hold internal state such as the
     * cluster's id.
     */
    private void addGlobalParameter(Element element, Fields fields) {
        String name = fields.requiredText("name");
        if (!name.startsWith("internal") || isJumpMqExport) {
            element.add(GlobalParameterResources.command(name, fields.node().path("value")));
        } else if (!name.equals("internal_cluster_id")) {
            element.skip("names that begin with 'internal' are reserved");
        }
    }

    private void addParameter(Element element, Fields fields) {
        String component = fields.requiredText("component");
        switch (component) {
            case RuntimeParameters.OPERATOR_POLICY -> addPolicy(element, fields.object("value"), true);
            case RuntimeParameters.LIMITS -> {
                element.add(RuntimeParameters.command(
                        component, element.vhost(), fields.requiredText("name"), fields.object("value")));
                warnOfUnknownLimits(element, fields.object("value"), AccessResources.LIMITS);
            }
            case RuntimeParameters.SHOVEL -> addShovel(element, fields);
            case "federation-upstream", "federation-upstream-set" -> element.skip(NO_FEDERATION);
            default -> element.skip("parameters of this component are not supported");
        }
    }

    /**
     * Adds a shovel. One that cannot run is skipped instead of failing the import, so that a node still starts with a
     * definitions file that release 0.2.0 accepted.
     */
    private void addShovel(Element element, Fields fields) {
        Catalog catalog = node.broker().catalog();
        String vhost = element.vhost();
        if (catalog.vhost(vhost) == null && !vhosts.containsKey(vhost)) {
            element.skip("its virtual host does not exist");
            return;
        }
        try {
            String user = fields.text(RuntimeParameters.DECLARED_BY, "");
            Shovel given = new Shovel(vhost, element.name, user, ShovelParameters.value(fields));
            boolean wouldWait = isRabbitMqExport && given.waitsByDefault();
            boolean discards = wouldWait && catalog.cluster().allKnow(Shovel.LASTING_BUFFERS);
            Shovel shovel = discards ? given.discarding() : given;
            List<String> key = List.of(vhost, shovel.name());
            shovel.requireAcceptable(catalog.cluster(), shovels.size() - (shovels.contains(key) ? 1 : 0));
            ChangeCodec.require(new Change.ShovelSet(shovel));
            checkArguments(element, shovel);
            ShovelBacklog.dropUnusedBuffers(node.broker(), shovel, importer);
            shovels.add(key);
            declaredShovels.put(element, shovel);
            element.add(new Command.SetShovel(shovel));
            if (wouldWait) {
                element.warn(discards ? DISCARDS : WAITS);
            }
        } catch (HttpError | AmqpException e) {
            element.skip(String.valueOf(e.getMessage()));
        }
    }

    /** Refuses a shovel's invalid arguments. In JumpMQ's own export it only warns: release 0.3.0 stored them unchecked. */
    private void checkArguments(Element element, Shovel shovel) {
        try {
            ShovelArguments.requireValid(shovel, node.broker().catalog());
        } catch (AmqpException e) {
            if (!isJumpMqExport) {
                throw e;
            }
            element.warn(String.valueOf(e.getMessage()));
        }
    }

    private void addPolicy(Element element, Fields policy, boolean operator) {
        if (!operator && !isJumpMqExport && policy.text("apply-to", "all").equals("streams")) {
            element.skip(NO_STREAMS);
            return;
        }
        Command.SetPolicy command =
                PolicyResources.command(element.vhost(), element.fields.requiredText("name"), policy, operator);
        element.add(command);
        policies.computeIfAbsent(command.vhost(), vhost -> new LinkedHashMap<>())
                .put(command.policy(), element);
        if (Boolean.TRUE.equals(command.policy().definition().get("ordered"))) {
            ordering.add(command);
        }
        MissingReplicas.of(command.policy(), nodes).ifPresent(element::warn);
        if (command.policy().definition().keySet().stream().anyMatch(key -> key.startsWith("federation-"))) {
            element.warn(NO_FEDERATION);
        }
    }

    /**
     * The type of a queue that the file gives none. JumpMQ's own export names every type but classic. A queue that exists
     * without a type also stays as it is, because earlier releases imported it so.
     */
    private String defaultType(Element element, String name) {
        VirtualHost vhost = node.broker().catalog().vhost(element.vhost());
        QueueRecord existing = vhost == null ? null : vhost.queue(name);
        if (isJumpMqExport
                || (existing != null && !QueueArguments.isQuorum(existing.arguments()))
                || !element.fields.truth("durable", true)
                || element.fields.truth("auto_delete", false)) {
            return "";
        }
        return vhosts.getOrDefault(element.vhost(), vhost == null ? "" : vhost.defaultQueueType());
    }

    private void addQueue(Element element, Fields fields) {
        String name = element.objectName("name");
        if (buffers.contains(name)) {
            skipped.add(List.of(element.vhost(), "queue", name));
            if (!buffers.hasShovel(name)) {
                element.skip("it is the buffer of a shovel that the file does not have");
            }
            return;
        }
        FieldTable arguments = element.arguments();
        String type = fields.text("type", defaultType(element, name));
        if (type.equals("stream") || "stream".equals(arguments.text(QUEUE_TYPE))) {
            skipped.add(List.of(element.vhost(), "queue", name));
            element.skip(NO_STREAMS);
            return;
        }
        if ((type.equals("quorum") || type.equals(QueueArguments.ELASTIC_TYPE)) && arguments.get(QUEUE_TYPE) == null) {
            arguments = arguments.with(QUEUE_TYPE, new LongString(type.getBytes(UTF_8)));
        }
        arguments = withoutInvalid(element, arguments, ArgumentChecks.faultsOfOptions(arguments));
        Command.DeclareQueue declare = new Command.DeclareQueue(
                element.vhost(),
                name,
                fields.truth("durable", true),
                false,
                fields.truth("auto_delete", false),
                arguments,
                node.broker().operator());
        VirtualHost vhost = node.broker().catalog().vhost(element.vhost());
        if (!isStartup || vhost == null || vhost.queue(name) == null) {
            element.add(declare);
        } else if (!element.keepIfDifferent("queue", name, DefinitionDifferences.of(declare))) {
            element.add(); // A declaration could be refused for a value that is only spelt differently.
        }
        List<FieldTable> earlier =
                fields.objects("earlier_arguments").stream().map(Fields::table).toList();
        if (!earlier.isEmpty()) {
            element.also(new Command.ChangeQueue(element.vhost(), name, FieldTable.EMPTY, List.of(), earlier));
        }
        List<MemberWeight> weights = MemberResources.weights(fields.object("member_weights"));
        if (!weights.isEmpty()) {
            element.also(new Command.SetMemberWeights(element.vhost(), name, weights));
        }
        List<TenantOverride> overrides = TenantFields.overrides(fields.object("tenant_overrides"));
        if (!overrides.isEmpty()) {
            element.also(new Command.OverrideTenants(
                    element.vhost(), name, overrides, node.clock().nowMillis()));
        }
        MissingReplicas.of(arguments, nodes).ifPresent(element::warn);
        warn(element, IgnoredSettings.ofQueue(arguments));
    }

    /**
     * Removes the invalid arguments of an element that JumpMQ has exported, with a warning for each. Earlier releases
     * stored some arguments unchecked, and an invalid one had no effect there.
     */
    private FieldTable withoutInvalid(Element element, FieldTable arguments, Map<String, String> faults) {
        if (!isJumpMqExport) {
            return arguments;
        }
        FieldTable valid = arguments;
        for (Map.Entry<String, String> fault : faults.entrySet()) {
            element.warn("the argument " + fault.getKey() + " is left out: " + fault.getValue());
            valid = valid.without(fault.getKey());
        }
        return valid;
    }

    private static void warn(Element element, List<IgnoredSetting> ignored) {
        ignored.stream()
                .filter(setting -> !MissingReplicas.covers(setting))
                .forEach(setting -> element.warn(setting.toString()));
    }

    private void addExchange(Element element, Fields fields) {
        String name = element.objectName("name");
        String type = fields.requiredText("type");
        String routingType =
                type.equals("x-delayed-message") ? fields.object("arguments").text("x-delayed-type", type) : type;
        if (node.broker().catalog().exchangeTypes().stream()
                .noneMatch(known -> known.name().equals(routingType))) {
            skipped.add(List.of(element.vhost(), "exchange", name));
            element.skip("unsupported exchange type " + routingType + ": no plugin provides it"
                    + alternativeTo(routingType));
            return;
        }
        Command.DeclareExchange declare = new Command.DeclareExchange(
                element.vhost(),
                name,
                type,
                fields.truth("durable", true),
                fields.truth("auto_delete", false),
                fields.truth("internal", false),
                element.arguments(),
                node.broker().operator());
        ExchangeRecord existing = existingExchange(element.vhost(), name);
        if (isStartup && existing != null) {
            if (!element.keepIfDifferent("exchange", name, DefinitionDifferences.of(declare))) {
                warn(element, IgnoredSettings.ofExchange(type, routingType, declare.arguments()));
                element.add(declare.with(existing.arguments())); // Restores a delayed exchange's lost holding queue.
            } else if (!routingType.equals(existing.routingType())) {
                retyped.add(List.of(element.vhost(), name));
            }
            return;
        }
        FieldTable arguments = declare.arguments();
        if (routingType.equals(ConsistentHashExchange.NAME)) {
            arguments = withoutInvalid(element, arguments, ringFaults(fields, arguments));
            seeds.put(
                    List.of(element.vhost(), name),
                    ConsistentHashExchange.seed(arguments.get(ConsistentHashExchange.SEED))
                            .orElse(0));
        }
        warn(element, IgnoredSettings.ofExchange(type, routingType, arguments));
        element.add(declare.with(arguments));
    }

    /** A ring's invalid arguments. A seed is among them if it had no effect on the exported ring. */
    private Map<String, String> ringFaults(Fields exchange, FieldTable arguments) {
        Map<String, String> faults = RingSettings.faults(arguments);
        if (RingSettings.asksForSeed(arguments)
                && unseededRings.contains(
                        List.of(exchange.node().path("vhost").asText(), exchange.requiredText("name")))) {
            faults.putIfAbsent(
                    ConsistentHashExchange.SEED,
                    "the file's ring has no seed, and keeps its placement; to use the seed, remove the ring from the file");
        }
        return faults;
    }

    private @Nullable ExchangeRecord existingExchange(String vhostName, String name) {
        VirtualHost vhost = node.broker().catalog().vhost(vhostName);
        return vhost == null ? null : vhost.exchange(name);
    }

    private String alternativeTo(String type) {
        return type.equals("x-message-deduplication")
                ? "; give its queues the argument x-deduplication-window instead"
                : Suggestion.of(
                        type,
                        node.broker().catalog().exchangeTypes().stream()
                                .map(known -> known.name())
                                .toList());
    }

    private void addBinding(Element element, Fields fields) {
        String type = fields.text("destination_type", "queue");
        if (!type.equals("queue") && !type.equals("exchange")) {
            throw HttpError.badRequest("destination_type must be queue or exchange, not '" + type + "'");
        }
        String source = element.objectName("source");
        String destination = element.objectName("destination");
        if (type.equals("queue") && buffers.contains(destination) && buffers.hasShovel(destination)) {
            return; // The shovel binds its buffer.
        }
        if (skipped.contains(List.of(element.vhost(), "exchange", source))) {
            element.skip("its source was skipped");
        } else if (retyped.contains(List.of(element.vhost(), source))) {
            element.skip("its source was kept with another type, for which the binding would mean something else");
        } else if (skipped.contains(List.of(element.vhost(), type, destination))) {
            element.skip("its destination was skipped");
        } else {
            element.concernsKept = kept.contains(List.of(element.vhost(), "exchange", source))
                    || kept.contains(List.of(element.vhost(), type, destination));
            Command.Bind bind = new Command.Bind(
                    element.vhost(),
                    source,
                    type.equals("queue") ? DestinationKind.QUEUE : DestinationKind.EXCHANGE,
                    destination,
                    fields.text("routing_key", ""),
                    element.arguments(),
                    node.broker().operator());
            if (!repeatsOperatorsWeight(bind)) {
                element.add(bind);
            }
            bindings.put(element, bind);
        }
    }

    /** Whether a binding exists with a weight that an operator has set. Binding it again would forget its client's key. */
    private boolean repeatsOperatorsWeight(Command.Bind bind) {
        VirtualHost vhost = node.broker().catalog().vhost(bind.vhost());
        OperatorWeight set =
                vhost == null ? null : vhost.operatorWeights().of(bind.source(), bind.kind(), bind.destination());
        if (vhost == null
                || set == null
                || !bind.arguments().isEmpty()
                || !bind.key().equals(Integer.toString(set.weight()))) {
            return false;
        }
        RingMember member = new RingMember(vhost.requireDestination(bind.kind(), bind.destination()));
        return Rings.require(vhost, bind.source()).state().weights().getOrDefault(member, -1) == set.weight();
    }

    private void addRing(Element element, Fields fields) {
        String vhost = element.vhost();
        String exchange = element.objectName("exchange");
        RingDocuments.Contents written = RingDocuments.read(fields);
        Command.RingArray array = new Command.RingArray(
                written.array().algorithm(),
                written.array().epoch(),
                resolved(element, written.array().runs()));
        RingDocuments.Contents ring =
                new RingDocuments.Contents(array, written.seed(), resolved(element, written.pins()));
        if (skipped.contains(List.of(vhost, "exchange", exchange))) {
            element.skip("its exchange was skipped");
            return;
        } else if (array.runs().stream().anyMatch(run -> isIn(skipped, vhost, run))) {
            element.skip("one of its destinations was skipped, so the ring is built from the other bindings");
            return;
        } else if (element.keepIfDifferent("exchange", exchange, DefinitionDifferences.of(exchange, ring))) {
            return;
        }
        ExchangeRecord existing = existingExchange(vhost, exchange);
        ring.misfit(existing == null ? seeds.getOrDefault(List.of(vhost, exchange), ring.seed()) : existing.seed())
                .ifPresent(reason -> {
                    throw HttpError.badRequest(reason);
                });
        if (existing == null || mayReplace(element, node.broker().catalog().requireVhost(vhost), exchange, array)) {
            element.concernsKept = kept.contains(List.of(vhost, "exchange", exchange))
                    || array.runs().stream().anyMatch(run -> isIn(kept, vhost, run));
            element.add(new Command.RestoreRing(vhost, exchange, array, OptionalLong.empty()));
            addPins(element, exchange, ring.pins());
        }
    }

    private static List<Command.Weight> resolved(Element element, List<Command.Weight> weights) {
        return weights.stream()
                .map(one -> new Command.Weight(one.kind(), element.resolve(one.destination()), one.weight()))
                .toList();
    }

    private static boolean isIn(Set<List<String>> objects, String vhost, Command.Weight weight) {
        return objects.contains(List.of(vhost, Documents.kind(weight.kind()), weight.destination()));
    }

    /**
     * Whether an existing ring may be replaced. The element is skipped if it contradicts a pin.
     *
     * @throws HttpError if the file's ring lacks a destination that is bound now, since that binding would silently be lost
     */
    private static boolean mayReplace(Element element, VirtualHost vhost, String exchange, Command.RingArray array) {
        RingState<RingMember> now = Rings.require(vhost, exchange).state();
        List<Destination> others = DefinitionDifferences.othersOn(now, array);
        if (!others.isEmpty()) {
            Destination other = others.get(0);
            throw HttpError.badRequest(Documents.kind(other) + " '" + Documents.name(other)
                    + "' is bound to the exchange now and is not on this ring: unbind it"
                    + " first, or import the ring by itself");
        }
        Map<OperatorWeight, Integer> weights = new LinkedHashMap<>();
        for (Command.Weight run : array.runs()) {
            OperatorWeight set = vhost.operatorWeights().of(exchange, run.kind(), run.destination());
            if (set != null) {
                weights.merge(set, run.weight(), Integer::sum);
            }
        }
        weights.entrySet().removeIf(entry -> entry.getKey().weight() == entry.getValue());
        Optional<OperatorWeight> pin =
                weights.keySet().stream().filter(OperatorWeight::pinned).findFirst();
        if (pin.isPresent()) {
            element.skip("the weight of '" + pin.get().destination() + "' is pinned at "
                    + pin.get().weight() + ", so the ring is built from its bindings; 'jumpmq ring unpin' ends that");
            return false;
        }
        Map<RingMember, Integer> current = now.weights();
        weights.keySet().stream()
                .filter(set -> set.weight()
                        == current.getOrDefault(
                                new RingMember(vhost.requireDestination(set.kind(), set.destination())), 0))
                .forEach(set -> element.warn("it replaces the weight " + set.weight()
                        + " that an operator had set for '" + set.destination() + "'"));
        return true;
    }

    /** Adds the pins of a ring, except for destinations that are pinned already. */
    private void addPins(Element element, String exchange, List<Command.Weight> pins) {
        VirtualHost vhost = node.broker().catalog().vhost(element.vhost());
        List<Command.Weight> added = pins.stream()
                .filter(pin -> !isIn(skipped, element.vhost(), pin))
                .filter(pin ->
                        vhost == null || vhost.operatorWeights().pin(exchange, pin.kind(), pin.destination()) == null)
                .toList();
        if (added.isEmpty()) {
            return;
        } else if (node.broker().catalog().cluster().allKnow(ClusterRecord.OPERATOR_WEIGHTS)) {
            element.also(new Command.PinWeights(element.vhost(), exchange, added));
        } else {
            element.warn("its weights are not pinned: import it again when all nodes are upgraded");
        }
    }
}
