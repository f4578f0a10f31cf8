package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.broker.exchange.Declaration;
import io.jumpmq.broker.exchange.WaitingRouter;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.NewExchange;
import io.jumpmq.plugin.Router;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/** The installed exchange types, by name. */
public final class ExchangeTypes {
    private final Map<String, ExchangeType> types = new TreeMap<>();

    ExchangeTypes(Iterable<ExchangeType> types) {
        types.forEach(type -> this.types.put(type.name(), type));
        // If a plugin already provides a type of this name, the plugin's type is kept.
        this.types.putIfAbsent(DelayedExchange.NAME, new DelayedExchange(this::require));
    }

    /** All types, sorted by name. */
    Collection<ExchangeType> all() {
        return Collections.unmodifiableCollection(types.values());
    }

    /**
     * Creates the {@link Router} that holds a declared exchange's bindings and routes its messages. If the exchange's
     * type is not installed, the result is a placeholder that routes nothing.
     */
    Router router(Change.ExchangeDeclared declared) {
        ExchangeType type = types.get(declared.type());
        String routing = DelayedExchange.routingType(declared);
        boolean lacksRouting =
                type instanceof DelayedExchange && (!types.containsKey(routing) || routing.equals(declared.type()));
        return type == null || lacksRouting ? new WaitingRouter() : type.create(wanted(declared));
    }

    /** Whether exchanges of this type delay messages, which they keep in a hidden queue. */
    public boolean delays(String type) {
        return types.get(type) instanceof DelayedExchange;
    }

    /**
     * Returns the type of that name.
     *
     * @throws AmqpException COMMAND_INVALID if there is none
     */
    public ExchangeType require(String name) {
        ExchangeType type = types.get(name);
        if (type == null) {
            String what = name.isEmpty() ? "invalid" : "unknown";
            throw new AmqpException(ReplyCode.COMMAND_INVALID, what + " exchange type '" + name + "'");
        }
        return type;
    }

    /** The parameters from which an exchange's {@link Router} is created. */
    public static NewExchange wanted(Change.ExchangeDeclared declared) {
        boolean ignoresSeed = !declared.seeded()
                && DelayedExchange.routingType(declared).equals(ConsistentHashExchange.NAME)
                && declared.arguments().has(ConsistentHashExchange.SEED);
        return new Declaration(
                declared.vhost(),
                declared.name(),
                ignoresSeed ? declared.arguments().without(ConsistentHashExchange.SEED) : declared.arguments());
    }
}
