package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.IgnoredSetting;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.parameters.MissingReplicas;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.ObjectNames;
import io.jumpmq.management.node.KeptObjects;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An element of a definitions file, which an import either adds with its commands or skips. */
final class ImportElement {
    private static final String RING_REMEDY = ". To import the file's bindings alone, which may place keys differently,"
            + " delete this entry from \"rings\", or that whole section";

    private final ImportPlan plan;
    private final DefinitionSection section;
    private final Fields fields;
    private final String name;
    private final String place;
    private final List<Command> commands = new ArrayList<>();

    /** The command that states what it defines; null until it is added. */
    private @Nullable Command definition;

    /** Whether it refers to a kept object, which may refuse what the file's object would accept. */
    private boolean concernsKept;

    /** Whether a node's start has found or declared all objects that it refers to. Clients of other nodes may delete them. */
    private boolean expectsItsObjects;

    private @Nullable String skipReason;

    ImportElement(ImportPlan plan, DefinitionSection section, int index, Fields fields) {
        this.plan = plan;
        this.section = section;
        this.fields = fields;
        this.name = section.nameOf(fields.node());
        this.place = section.key() + "[" + index + "]" + (name.isEmpty() ? "" : " ('" + name + "')");
    }

    DefinitionSection section() {
        return section;
    }

    Fields fields() {
        return fields;
    }

    String name() {
        return name;
    }

    /** Its position in the file, for messages. */
    String place() {
        return place;
    }

    /** The error that refuses the whole file because of this element. */
    HttpError refusal(String reason) {
        return HttpError.badRequest(place + ": " + reason + (section == DefinitionSection.RINGS ? RING_REMEDY : ""));
    }

    @Nullable Command definition() {
        return definition;
    }

    List<Command> commands() {
        return commands;
    }

    boolean isSkipped() {
        return skipReason != null;
    }

    @Nullable String skipReason() {
        return skipReason;
    }

    String vhost() {
        String vhost = plan.into() == null ? fields.text("vhost") : plan.into();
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
        return ObjectNames.resolve(plan.catalog(), vhost(), object);
    }

    FieldTable arguments() {
        return EncodedArguments.read(fields, this::warn);
    }

    /** Adds it with the command that defines it. */
    void add(Command command) {
        add(
                command,
                List.of(
                        section,
                        item().description(),
                        fields.node().path("exchange").asText()));
    }

    /**
     * The same, for an element whose description does not identify it.
     *
     * @param identity is equal for elements that define the same object
     */
    void add(Command command, Object identity) {
        definition = command;
        commands.add(command);
        ImportElement earlier = plan.add(this, identity);
        if (earlier != null && section.overwrites() && !command.equals(earlier.definition)) {
            earlier.warn("a later element of the file replaces it: " + place);
        }
        if (section.overwrites() && section != DefinitionSection.RINGS) {
            plan.comparison().ifPresent(files -> files.addOverwriting(identity, this, command));
        }
        fields.node()
                .fieldNames()
                .forEachRemaining(field -> section.meantBy(field, fields.node())
                        .ifPresent(
                                meant -> warn("the field '" + field + "' is ignored; did you mean '" + meant + "'?")));
    }

    /** Adds a further command, after the element itself was added. */
    void also(Command command) {
        commands.add(command);
    }

    /** Adds commands that run before its others. */
    void first(List<Command> earlier) {
        commands.addAll(0, earlier);
    }

    /** Leaves out one of its commands, because the catalog already has its result or another command replaces it. */
    void omit(Command command) {
        commands.remove(command);
    }

    /** Notes the objects that it refers to. A start continues without this element if one of them was kept and refuses it, or is
     * deleted meanwhile. */
    void refersTo(List<ObjectName> objects) {
        concernsKept |= objects.stream().anyMatch(plan::isKept);
        expectsItsObjects = plan.startup()
                .filter(files -> objects.stream().allMatch(one -> files.hasDeclared(one) || plan.willExist(one)))
                .isPresent();
    }

    /** Reports that the catalog has refused one of its commands, and returns whether the import continues without it. */
    boolean dispenseWith(Command command, AmqpException refusal) {
        boolean isDeleted = expectsItsObjects && refusal.reply() == ReplyCode.NOT_FOUND;
        if (!isDeleted && !concernsKept) {
            return false;
        }
        String reason =
                (isDeleted ? "an object was deleted during the import: " : "it does not fit an object that was kept: ")
                        + refusal.getMessage();
        if (command.equals(definition)) {
            skip(reason);
        } else {
            warn(reason);
        }
        return true;
    }

    /** At startup, skips it and keeps an existing object that differs from it. Returns whether one does. */
    boolean keepIfDifferent(ObjectName object, KeptObjects.Comparison comparison) {
        Optional<String> difference = plan.comparison()
                .flatMap(files -> files.addFixed(
                        section, object, comparison, plan.catalog().vhost(vhost())));
        difference.ifPresent(reason -> {
            skip(reason);
            concernsKept = true;
            plan.keep(object);
        });
        return difference.isPresent();
    }

    void skip(String reason) {
        skipReason = reason;
        plan.report().skipped(item(), reason);
    }

    void warn(String reason) {
        plan.report().warn(item(), reason);
    }

    void warn(List<IgnoredSetting> ignored) {
        ignored.stream().filter(setting -> !MissingReplicas.covers(setting)).forEach(one -> warn(one.toString()));
    }

    void warnOfUnknownLimits(Fields limits, List<String> known) {
        limits.node().fieldNames().forEachRemaining(limit -> {
            if (!known.contains(limit)) {
                warn("the limit '" + limit + "' is ignored; the limits are " + String.join(" and ", known));
            }
        });
    }

    /** Looks for a warning in its virtual host, once the import's commands have run. */
    void warnAfterwards(Function<VirtualHost, Optional<String>> warning) {
        String vhost = vhost();
        plan.afterwards(() -> Optional.ofNullable(plan.catalog().vhost(vhost))
                .flatMap(warning)
                .ifPresent(this::warn));
    }

    /**
     * Removes the invalid arguments of an element that JumpMQ has exported, with a warning for each. Earlier releases
     * stored some arguments unchecked, and an invalid one had no effect there.
     */
    FieldTable withoutInvalid(FieldTable arguments, Map<String, String> faults) {
        if (!plan.isJumpMqExport()) {
            return arguments;
        }
        FieldTable valid = arguments;
        for (Map.Entry<String, String> fault : faults.entrySet()) {
            warn("the argument " + fault.getKey() + " is left out: " + fault.getValue());
            valid = valid.without(fault.getKey());
        }
        return valid;
    }

    ImportReport.Item item() {
        String vhost =
                section.isInVhost() ? vhost() : fields.node().path("vhost").textValue();
        String description = section.describe(fields.node()) + (vhost == null ? "" : " in vhost '" + vhost + "'");
        return new ImportReport.Item(section.key(), name, vhost, description);
    }
}
