package io.jumpmq.management.definitions;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.ArgumentChecks;
import io.jumpmq.broker.catalog.AtMostOnceWarning;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.IgnoredSettings;
import io.jumpmq.broker.catalog.MemberWeight;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.contents.MemberResources;
import io.jumpmq.management.api.contents.TenantFields;
import io.jumpmq.management.api.parameters.MissingReplicas;
import io.jumpmq.management.http.Fields;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Imports queues. RabbitMQ's exports state a queue's type twice: as a field, and as an argument, which decides. */
final class QueueImport {
    static final String STREAM = "stream";
    private static final String CLASSIC = "classic";
    private static final String QUORUM = "quorum";
    private static final String NO_DEFAULT_LIMIT = "RabbitMQ 4 stops redelivering a quorum queue's message at a default"
            + " delivery limit of 20, but JumpMQ has no default limit, so a message that always fails is redelivered for"
            + " ever. To keep the limit, set jumpmq.quorum_queue.default_delivery_limit = 20 on all nodes, or add"
            + " delivery-limit to the queues' policies. Imported quorum queues without a limit: ";

    private final ImportPlan plan;
    private final VhostImport vhosts;
    private final PolicyImport policies;
    private final ExportedBuffers buffers;

    /** The file's queues that the broker did not have. */
    private final Set<ObjectName> created = new HashSet<>();

    QueueImport(ImportPlan plan, VhostImport vhosts, PolicyImport policies, ExportedBuffers buffers) {
        this.plan = plan;
        this.vhosts = vhosts;
        this.policies = policies;
        this.buffers = buffers;
    }

    /** The usual name of a queue type. Some exports of RabbitMQ name the type's Erlang module instead. */
    static String typeNamed(String name) {
        return switch (name) {
            case "", "undefined", "rabbit_classic_queue" -> CLASSIC;
            case "rabbit_quorum_queue" -> QUORUM;
            case "rabbit_stream_queue" -> STREAM;
            default -> name;
        };
    }

    void add(ImportElement element, Fields fields) {
        ObjectName queue = ObjectName.queue(element.vhost(), element.objectName("name"));
        if (buffers.contains(queue.name())) {
            plan.skip(queue);
            if (!buffers.hasShovel(queue.name())) {
                element.skip("it is the buffer of a shovel that the file does not have");
            }
            return;
        }
        VirtualHost vhost = plan.catalog().vhost(queue.vhost());
        QueueRecord existing = vhost == null ? null : vhost.queue(queue.name());
        FieldTable arguments = element.arguments();
        String type = typeNamed(fields.text("type", defaultType(element, existing)));
        if (type.equals(STREAM) || STREAM.equals(arguments.text(QueueArguments.TYPE))) {
            plan.skip(queue);
            element.skip(DefinitionImport.NO_STREAMS);
            return;
        }
        arguments = withType(element, arguments, type);
        arguments = element.withoutInvalid(arguments, ArgumentChecks.faultsOfOptions(arguments));
        Command.DeclareQueue declare = new Command.DeclareQueue(
                queue.vhost(),
                queue.name(),
                fields.truth("durable", true),
                false,
                fields.truth("auto_delete", false),
                arguments,
                plan.node().broker().operator());
        plan.declare(queue);
        if (existing == null) {
            created.add(queue);
        }
        if (element.keepIfDifferent(queue, DefinitionDifferences.of(declare))) {
            plan.add(element, queue); // Its weights and overrides still apply.
        } else {
            element.add(declare, queue);
            element.warnAfterwards(now -> DefinitionDifferences.warning(declare, now));
            if (plan.isStartup() && existing != null) {
                element.omit(declare); // It could be refused for a value that is only spelt differently.
                element.refersTo(List.of(queue));
            }
        }
        addState(element, fields, queue);
        MissingReplicas.of(arguments, plan.nodes()).ifPresent(element::warn);
        element.warn(IgnoredSettings.ofQueue(arguments));
        element.warnAfterwards(now -> Optional.ofNullable(now.queue(queue.name()))
                .filter(imported -> !policies.warnsOfAtMostOnce(imported))
                .flatMap(AtMostOnceWarning::of));
    }

    /** Warns once if new queues lose RabbitMQ 4's default delivery limit. Their policies must be in effect by now. */
    void warnOfLostDeliveryLimit() {
        if (!plan.isRabbitMq4Export() || plan.node().broker().queues().defaultDeliveryLimit() < Integer.MAX_VALUE) {
            return;
        }
        long unlimited = created.stream()
                .flatMap(queue -> Stream.ofNullable(plan.catalog().vhost(queue.vhost()))
                        .flatMap(vhost -> Stream.ofNullable(vhost.queue(queue.name()))))
                .map(QueueRecord::settings)
                .filter(settings ->
                        settings.quorum() && settings.deliveryLimit().isEmpty())
                .count();
        if (unlimited > 0) {
            plan.report()
                    .warn(
                            new ImportReport.Item("queues", "queues", null, "section 'queues'"),
                            NO_DEFAULT_LIMIT + unlimited);
        }
    }

    /**
     * The type of a queue that the file gives none. JumpMQ's own export names every type but classic. A queue that exists
     * without a type also stays as it is, because earlier releases imported it so.
     */
    private String defaultType(ImportElement element, @Nullable QueueRecord existing) {
        if (plan.isJumpMqExport()
                || (existing != null && !QueueArguments.isQuorum(existing.arguments()))
                || !element.fields().truth("durable", true)
                || element.fields().truth("auto_delete", false)) {
            return "";
        }
        return vhosts.defaultQueueType(element.vhost());
    }

    /** Adds the type to arguments that have none, and warns if the field {@code type} has no effect. */
    private static FieldTable withType(ImportElement element, FieldTable arguments, String type) {
        String argument = arguments.text(QueueArguments.TYPE);
        if (argument != null) {
            if (element.fields().has("type") && !type.equals(typeNamed(argument))) {
                element.warn("the type " + type + " is ignored, because the argument " + QueueArguments.TYPE + " is "
                        + argument + "; give both the same value");
            }
            return arguments;
        } else if (type.equals(QUORUM) || type.equals(QueueArguments.ELASTIC_TYPE)) {
            return arguments.get(QueueArguments.TYPE) == null
                    ? arguments.with(QueueArguments.TYPE, new LongString(type.getBytes(UTF_8)))
                    : arguments;
        } else if (!type.equals(CLASSIC)) {
            element.warn("the type '" + type + "' is unknown, so the queue is a classic one; the types are classic,"
                    + " quorum and elastic");
        }
        return arguments;
    }

    /** Adds what changes of the queue and operators have left on it. */
    private void addState(ImportElement element, Fields fields, ObjectName queue) {
        List<FieldTable> earlier =
                fields.objects("earlier_arguments").stream().map(Fields::table).toList();
        if (!earlier.isEmpty()) {
            element.also(new Command.ChangeQueue(queue.vhost(), queue.name(), FieldTable.EMPTY, List.of(), earlier));
        }
        List<MemberWeight> weights = MemberResources.weights(fields.object("member_weights"));
        if (!weights.isEmpty()) {
            element.also(new Command.SetMemberWeights(queue.vhost(), queue.name(), weights));
        }
        List<TenantOverride> overrides = TenantFields.overrides(fields.object("tenant_overrides"));
        if (!overrides.isEmpty()) {
            element.also(new Command.OverrideTenants(
                    queue.vhost(), queue.name(), overrides, plan.node().clock().wallMillis()));
        }
    }
}
