package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.ArgumentChecks;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DelayedExchange;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.ExchangeTypes;
import io.jumpmq.broker.catalog.HoldingNames;
import io.jumpmq.broker.catalog.Inequivalence;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Redeclarations;
import io.jumpmq.broker.catalog.Removal;
import io.jumpmq.broker.catalog.RingSettings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.RefusedException;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.LimitException;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Turns the commands about the exchanges, queues and bindings of a virtual host into changes. It changes no state. */
final class Topology {
    private static final String RESERVED = "amq.";

    private final ExchangeTypes types;
    private final HoldingQueues holding;

    Topology(ExchangeTypes types, HoldingQueues holding) {
        this.holding = holding;
        this.types = types;
    }

    List<Change> declareExchange(VirtualHost vhost, Command.DeclareExchange declare) {
        ExchangeType type = types.require(declare.type());
        ExchangeRecord existing = vhost.exchange(declare.name());
        OrderingRules.requireDeclarable(declare, existing);
        if (existing != null) {
            Inequivalence.require(declare.type(), existing.type(), "type", existing);
            Inequivalence.require(declare.durable(), existing.durable(), "durable", existing);
            Inequivalence.require(declare.autoDelete(), existing.autoDelete(), "auto_delete", existing);
            Inequivalence.require(declare.internal(), existing.internal(), "internal", existing);
            Inequivalence.require(declare.arguments(), existing.arguments(), List.of("alternate-exchange"), existing);
            requireSameSeed(declare, existing);
            return existing.isDelayed() ? holding.declare(vhost, declare) : List.of();
        }
        requireShort("exchange name", declare.name());
        if (declare.name().startsWith(RESERVED)) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED,
                    "exchange name '" + declare.name() + "' contains reserved prefix 'amq.*'");
        }
        requireName(declare, "alternate-exchange");
        Change.ExchangeDeclared declared = new Change.ExchangeDeclared(
                vhost.name(),
                declare.name(),
                declare.type(),
                declare.durable(),
                declare.autoDelete(),
                declare.internal(),
                declare.arguments(),
                declare.connection().node(),
                isSeeded(declare));
        accept(() -> type.create(ExchangeTypes.wanted(declared)));
        if (!types.delays(declare.type())) {
            return List.of(declared);
        }
        // Declare a delayed exchange's holding queue before the exchange, since publishers see each change as soon as
        // it is applied.
        List<Change> changes = new ArrayList<>(holding.declare(vhost, declare));
        changes.add(declared);
        return changes;
    }

    /** Whether the {@code hash-seed} of a new exchange takes effect. Only then is it validated. */
    private static boolean isSeeded(Command.DeclareExchange declare) {
        return DelayedExchange.routingType(declare.type(), declare.arguments()).equals(ConsistentHashExchange.NAME)
                && RingSettings.asksForSeed(declare.arguments())
                && !declare.ignoresSeed();
    }

    /** A declaration of an existing ring may omit its seed, but not change it. An ignored seed is not compared. */
    private static void requireSameSeed(Command.DeclareExchange declare, ExchangeRecord existing) {
        String seed = ConsistentHashExchange.SEED;
        if (existing.hasRing()
                && !existing.ignoresSeed()
                && declare.arguments().has(seed)
                && !ConsistentHashExchange.seed(declare.arguments().get(seed))
                        .equals(OptionalLong.of(existing.seed()))) {
            Inequivalence.require(declare.arguments(), existing.arguments(), List.of(seed), existing);
        }
    }

    /** Another command may have come first, so the exchange may no longer be the one that the proposer saw. */
    List<Change> redeclareExchange(VirtualHost vhost, Command.DeclareExchange declare) {
        ExchangeRecord existing = vhost.exchange(declare.name());
        if (existing == null || existing.durable() || !existing.type().equals(declare.type())) {
            return declareExchange(vhost, declare);
        }
        OrderingRules.requireDeclarable(declare, null);
        requireName(declare, "alternate-exchange");
        return existing.redeclaredBy(declare);
    }

    /** Runs an exchange type's validation, and reports its refusal to the client. */
    private static void accept(Runnable question) {
        try {
            question.run();
        } catch (RefusedException e) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, String.valueOf(e.getMessage()));
        }
    }

    private static void requireName(Command.DeclareExchange declare, String argument) {
        Object value = declare.arguments().get(argument);
        if (declare.arguments().has(argument) && !(value instanceof LongString)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "invalid type '" + Inequivalence.typeOf(value) + "' for arg '" + argument + "' in exchange '"
                            + declare.name() + "' in vhost '" + declare.vhost() + "'");
        }
    }

    List<Change> deleteExchange(VirtualHost vhost, Command.DeleteExchange delete) {
        ExchangeRecord exchange = vhost.exchange(delete.name());
        if (exchange == null) {
            return List.of();
        }
        VirtualHost.requireNotDefault(delete.name());
        if (delete.name().startsWith(RESERVED)) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "deletion of system " + exchange + " not allowed");
        }
        if (delete.ifUnused() && !exchange.bindings.isEmpty()) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, exchange + " in use");
        }
        return new Removal().exchange(exchange).changes();
    }

    List<Change.QueueDeclared> declareQueue(
            VirtualHost vhost, Command.DeclareQueue declare, long id, ClusterRecord cluster) {
        QueueRecord existing = vhost.queue(declare.name());
        if (existing != null) {
            existing.requireAccess(declare.connection());
            Inequivalence.require(declare.durable(), existing.durable(), "durable", existing);
            Inequivalence.require(declare.autoDelete(), existing.autoDelete(), "auto_delete", existing);
            if (declare.exclusive() != existing.isExclusive()) {
                throw existing.locked();
            }
            Redeclarations.requireEquivalent(declare.arguments(), existing, cluster);
            return List.of();
        }
        requireShort("queue name", declare.name());
        if (declare.name().isEmpty()) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "a queue needs a name");
        }
        boolean knowsElastic = cluster.has(CatalogFeature.ELASTIC_QUEUES);
        if (knowsElastic && HoldingNames.exchangeOf(declare.name(), declare.arguments()) != null) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED, "queue name '" + declare.name() + "' contains reserved prefix 'amq.*'");
        }
        requireRoom(vhost, declare.name());
        boolean isElastic = knowsElastic && QueueArguments.asksForElastic(declare.arguments());
        Change.QueueDeclared declared = new Change.QueueDeclared(
                vhost.name(),
                declare.name(),
                id,
                declare.durable(),
                declare.autoDelete(),
                declare.connection().node(),
                declare.exclusive() ? declare.connection() : null,
                declare.arguments(),
                isElastic,
                isElastic && cluster.has(CatalogFeature.TENANTS) && QueueArguments.asksForTenants(declare.arguments()));

        ArgumentChecks.requireValid(declared, cluster);
        return List.of(declared);
    }

    private static void requireRoom(VirtualHost vhost, String name) {
        int max = vhost.limits().maxQueues().orElse(Integer.MAX_VALUE);
        if (vhost.queues.size() >= max && vhost.ordinaryQueues().count() >= max) {
            throw new LimitException(
                    ReplyCode.PRECONDITION_FAILED,
                    "cannot declare queue '" + name + "': queue limit in vhost '" + vhost.name() + "' (" + max
                            + ") is reached");
        }
    }

    List<Change> bind(VirtualHost vhost, Command.Bind bind) {
        Destination destination = destination(vhost, bind.kind(), bind.destination(), bind.connection());
        ExchangeRecord source = vhost.requireExchange(bind.source());
        VirtualHost.requireBindable(bind.source());
        source.requireType();
        requireShort("routing key", bind.key());
        accept(() -> source.router().validate(new BindingRecord(destination, bind.key(), bind.arguments())));
        Change.BindingAdded added = vhost.ringWeights()
                .pinned(new Change.BindingAdded(
                        vhost.name(), bind.source(), bind.kind(), bind.destination(), bind.key(), bind.arguments()))
                .orElse(null);
        if (added == null) {
            return List.of();
        }
        BindingRecord binding = new BindingRecord(destination, added.key(), added.arguments());
        if (!added.key().equals(bind.key())) {
            accept(() -> source.router().validate(binding));
        }
        return source.bindings.contains(binding) ? List.of() : List.of(added);
    }

    /**
     * Refuses a name that is too long for AMQP. The HTTP API could otherwise create an object that no client can use.
     */
    static void requireShort(String what, String text) {
        if (!ShortString.fits(text)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    what + " must not be longer than " + ShortString.MAX_BYTES + " bytes");
        }
    }

    List<Change> unbind(VirtualHost vhost, Command.Unbind unbind) {
        boolean isThere = vhost.exchange(unbind.source()) != null
                && (unbind.kind() == DestinationKind.QUEUE
                        ? vhost.queue(unbind.destination()) != null
                        : vhost.exchange(unbind.destination()) != null);
        if (!isThere) {
            return List.of();
        }
        Destination destination = destination(vhost, unbind.kind(), unbind.destination(), unbind.connection());
        ExchangeRecord source = vhost.requireExchange(unbind.source());
        source.requireType();
        BindingRecord binding = new BindingRecord(destination, unbind.key(), unbind.arguments());
        return source.bindings.contains(binding)
                ? new Removal().binding(source, binding).changes()
                : List.of();
    }

    List<Change> deleteQueue(VirtualHost vhost, Command.DeleteQueue delete) {
        QueueRecord queue = vhost.queue(delete.name());
        return queue == null || queue.id() != delete.id()
                ? List.of()
                : new Removal().queue(queue).changes();
    }

    /** Deletes the contents of a virtual host. */
    static List<Change> empty(VirtualHost vhost) {
        Removal removal = new Removal();
        vhost.queuesInOrder().forEach(removal::queue);
        vhost.exchangesInOrder().forEach(removal::exchange);
        return removal.changes();
    }

    private static Destination destination(
            VirtualHost vhost, DestinationKind kind, String name, ConnectionId connection) {
        Destination destination = vhost.requireDestination(kind, name);
        return destination instanceof QueueRecord queue ? queue.requireAccess(connection) : destination;
    }
}
