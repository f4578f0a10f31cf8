package io.jumpmq.management.definitions;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.IgnoredSettings;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.text.Suggestion;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Imports exchanges and their bindings. {@link RingImport} adds what is particular to rings. */
final class ExchangeImport {
    private static final String KEY = "routing_key";
    private static final String RABBITMQ_LOG = "amq.rabbitmq.log";
    private static final String MODULUS = "x-modulus-hash";
    private static final String MODULUS_ORDER =
            "most keys may get another queue than on RabbitMQ, because JumpMQ numbers the"
                    + " queues in the order of the file's bindings. RabbitMQ 4.3 numbers them by name, and earlier releases in the"
                    + " order in which they were bound. Unless the file has that order, delete the exchange, reorder its"
                    + " bindings, and import the file again";

    private final ImportPlan plan;
    private final RingImport rings;
    private final ExportedBuffers buffers;

    /** The kept exchanges that route by another type than in the file. */
    private final Set<ObjectName> retyped = new HashSet<>();

    ExchangeImport(ImportPlan plan, RingImport rings, ExportedBuffers buffers) {
        this.plan = plan;
        this.rings = rings;
        this.buffers = buffers;
    }

    void add(ImportElement element, Fields fields) {
        ObjectName exchange = ObjectName.exchange(element.vhost(), element.objectName("name"));
        if (exchange.name().equals(RABBITMQ_LOG)) {
            // RabbitMQ declares and exports it unasked, so only a binding to it makes the import incomplete.
            plan.skip(exchange);
            element.warn("it is left out, because JumpMQ publishes its log to no exchange");
            return;
        }
        String type = fields.requiredText("type");
        String routingType =
                type.equals("x-delayed-message") ? fields.object("arguments").text("x-delayed-type", type) : type;
        List<String> known =
                plan.catalog().exchangeTypes().stream().map(ExchangeType::name).toList();
        if (!known.contains(routingType)) {
            plan.skip(exchange);
            element.skip("unsupported exchange type " + routingType + ": no plugin provides it"
                    + alternativeTo(routingType, known));
            return;
        }
        Command.DeclareExchange given = new Command.DeclareExchange(
                exchange.vhost(),
                exchange.name(),
                type,
                fields.truth("durable", true),
                fields.truth("auto_delete", false),
                fields.truth("internal", false),
                element.arguments(),
                plan.node().broker().operator());
        plan.declare(exchange);
        ExchangeRecord existing = plan.existingExchange(exchange);
        if (plan.isStartup() && existing != null) {
            keep(element, given, routingType, existing);
            return;
        }
        Command.DeclareExchange declare =
                routingType.equals(ConsistentHashExchange.NAME) ? rings.declaration(element, given) : given;
        element.warn(IgnoredSettings.ofExchange(type, routingType, declare.arguments()));
        if (existing == null && routingType.equals(MODULUS) && plan.isRabbitMqExport() && plan.applies()) {
            element.warn(MODULUS_ORDER);
        }
        element.add(declare, exchange);
        element.warnAfterwards(now -> DefinitionDifferences.warning(declare, now));
    }

    /** A start leaves an existing exchange as it is, and reports how it differs from the file. */
    private void keep(
            ImportElement element, Command.DeclareExchange given, String routingType, ExchangeRecord existing) {
        ObjectName exchange = ObjectName.exchange(given.vhost(), given.name());
        if (!element.keepIfDifferent(exchange, DefinitionDifferences.of(given))) {
            element.warn(IgnoredSettings.ofExchange(given.type(), routingType, given.arguments()));
            // Restores a delayed exchange's lost holding queue.
            element.add(given.with(existing.arguments()), exchange);
        } else if (!routingType.equals(existing.routingType())) {
            retyped.add(exchange);
        }
    }

    private static String alternativeTo(String type, List<String> known) {
        return type.equals("x-message-deduplication")
                ? "; give its queues the argument x-deduplication-window instead"
                : Suggestion.of(type, known);
    }

    void addBinding(ImportElement element, Fields fields) {
        String type = fields.text("destination_type", "queue");
        if (!type.equals("queue") && !type.equals("exchange")) {
            throw HttpError.badRequest("destination_type must be queue or exchange, not '" + type + "'");
        }
        DestinationKind kind = type.equals("queue") ? DestinationKind.QUEUE : DestinationKind.EXCHANGE;
        ObjectName source = ObjectName.exchange(element.vhost(), element.objectName("source"));
        ObjectName destination = new ObjectName(element.vhost(), kind, element.objectName("destination"));
        if (kind == DestinationKind.QUEUE
                && buffers.contains(destination.name())
                && buffers.hasShovel(destination.name())) {
            return; // The shovel binds its buffer.
        }
        boolean isRing = rings.isRing(source);
        if (isRing) {
            plan.comparison().ifPresent(files -> files.addBinding(source, destination));
        }
        if (plan.isSkipped(source)) {
            element.skip("its source was skipped");
        } else if (retyped.contains(source)) {
            element.skip("its source was kept with another type, for which the binding would mean something else");
        } else if (plan.isSkipped(destination)) {
            element.skip("its destination was skipped");
        } else {
            element.refersTo(List.of(source, destination));
            Command.Bind bind = new Command.Bind(
                    element.vhost(),
                    source.name(),
                    kind,
                    destination.name(),
                    isRing ? weight(fields) : fields.text(KEY, ""),
                    element.arguments(),
                    plan.node().broker().operator());
            if (isRing) {
                rings.addBinding(element, bind);
            } else {
                element.add(bind, bind);
            }
        }
    }

    /** The key of a ring's binding. It is a weight, so a whole number is accepted as well as its text. */
    private static String weight(Fields binding) {
        JsonNode key = binding.node().path(KEY);
        return key.canConvertToExactIntegral() && key.canConvertToInt()
                ? Integer.toString(key.intValue())
                : binding.text(KEY, "");
    }
}
