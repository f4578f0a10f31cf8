package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The transient exchanges that a single node has kept through its restart, and that no client has declared since.
 *
 * <p>AMQP lets a program expect that such an exchange is gone, so the first declaration may differ from it. That
 * declaration then replaces it, and keeps its bindings and its ring unless it routes in another way. Later declarations
 * must match, as usual.
 *
 * <p>All declarations pass through this node, so the set needs no record in the catalog. The catalog's loop changes it,
 * and any thread may call {@link #contains}.
 */
public final class LeftoverExchanges {
    private static final String ALTERNATE = "alternate-exchange";

    /** The arguments of a ring that do not select a key's destination. */
    private static final List<String> RING_SETTINGS =
            RingSettings.KEYS.stream().map(RingSettings::argument).toList();

    private final Catalog catalog;
    private final Set<ExchangeRecord> undeclared = ConcurrentHashMap.newKeySet();

    public LeftoverExchanges(Catalog catalog) {
        this.catalog = catalog;
    }

    /** Notes the transient exchanges of this node's earlier incarnations, if it is the only node. */
    public void collect(Incarnation now) {
        if (isOnlyNode()) {
            catalog.vhosts().stream()
                    .flatMap(vhost -> vhost.exchanges().stream())
                    .filter(exchange -> !exchange.durable() && !exchange.home().equals(now))
                    .forEach(undeclared::add);
        }
    }

    private boolean isOnlyNode() {
        return catalog.cluster().size() <= 1;
    }

    /** Whether a command declares a leftover exchange. */
    public boolean contains(Command command) {
        return command instanceof Command.DeclareExchange declare && find(declare) != null;
    }

    private @Nullable ExchangeRecord find(Command.DeclareExchange declare) {
        VirtualHost vhost = catalog.vhost(declare.vhost());
        ExchangeRecord exchange = vhost == null ? null : vhost.exchange(declare.name());
        return exchange != null && undeclared.contains(exchange) && isOnlyNode() ? exchange : null;
    }

    /**
     * The commands that carry out a declaration. If they are refused, the exchange stays left over, because they take
     * effect together or not at all.
     */
    public List<Command> declare(Command.DeclareExchange declare) {
        ExchangeRecord leftover = find(declare);
        if (leftover == null) {
            return List.of(declare);
        } else if (matches(declare, leftover) || holdsNewMessages(leftover)) {
            undeclared.remove(leftover);
            return List.of(declare);
        }
        List<Command> commands = new ArrayList<>();
        commands.add(new Command.DeleteExchange(declare.vhost(), declare.name(), false));
        commands.add(declare);
        if (routesAlike(declare, leftover)) {
            rebind(leftover, leftover.bindings.stream(), declare, commands);
        }
        leftover.incoming.stream()
                .map(SourcedBinding::source)
                .distinct()
                .filter(source -> source != leftover && !goesWith(source, leftover))
                .forEach(source -> rebind(
                        source,
                        source.bindings.stream().filter(one -> one.destination() == leftover),
                        declare,
                        commands));
        return commands;
    }

    /** Deleting a delayed exchange would drop the messages that it has confirmed since the restart. */
    private static boolean holdsNewMessages(ExchangeRecord exchange) {
        return exchange.isDelayed() && exchange.counters().in() > 0;
    }

    /** A declaration may omit the arguments that it may omit at any other time. */
    private static boolean matches(Command.DeclareExchange declare, ExchangeRecord exchange) {
        return declare.type().equals(exchange.type())
                && !declare.durable()
                && declare.autoDelete() == exchange.autoDelete()
                && declare.internal() == exchange.internal()
                && hasSameArguments(
                        declare, exchange, name -> !declare.arguments().has(name) && !name.equals(ALTERNATE));
    }

    private static boolean routesAlike(Command.DeclareExchange declare, ExchangeRecord exchange) {
        return declare.type().equals(exchange.type())
                && hasSameArguments(declare, exchange, name -> RING_SETTINGS.contains(name) || name.equals(ALTERNATE));
    }

    /** An argument without effect is never a difference, because the clients of one exchange may disagree about it. */
    private static boolean hasSameArguments(
            Command.DeclareExchange declare, ExchangeRecord exchange, Predicate<String> isIgnored) {
        return Stream.of(declare.arguments(), exchange.arguments())
                .flatMap(arguments -> effectiveNames(arguments, exchange).stream())
                .filter(isIgnored.negate())
                .allMatch(name -> Inequivalence.same(declare.arguments(), exchange.arguments(), name));
    }

    private static Set<String> effectiveNames(FieldTable arguments, ExchangeRecord exchange) {
        Set<String> names = new HashSet<>(arguments.toMap().keySet());
        IgnoredSettings.ofExchange(exchange.type(), exchange.routingType(), arguments)
                .forEach(ignored -> names.remove(ignored.key()));
        return names;
    }

    /** Whether deleting an exchange also deletes an auto-delete exchange that is bound to it. */
    private static boolean goesWith(ExchangeRecord source, ExchangeRecord deleted) {
        return source.autoDelete() && source.bindings.stream().allMatch(one -> one.destination() == deleted);
    }

    /** Adds the commands that restore bindings. A ring is restored first, so that the binds move no key. */
    private static void rebind(
            ExchangeRecord source,
            Stream<BindingRecord> bindings,
            Command.DeclareExchange declare,
            List<Command> commands) {
        if (source.router() instanceof ConsistentHashRouter ring && !source.bindings.isEmpty()) {
            commands.add(new Command.RestoreRing(
                    source.vhost(), source.name(), Rings.array(ring.state()), OptionalLong.empty()));
        }
        bindings.forEach(binding -> {
            ConnectionId owner = binding.destination() instanceof QueueRecord queue ? queue.owner() : null;
            commands.add(new Command.Bind(
                    source.vhost(),
                    source.name(),
                    DestinationKind.of(binding.destination()),
                    binding.destination().name(),
                    binding.key(),
                    binding.table(),
                    owner == null ? declare.connection() : owner));
        });
    }
}
