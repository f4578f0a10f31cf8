package io.jumpmq.broker.heap;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.plugin.Destination;
import org.jspecify.annotations.Nullable;

/**
 * An object that a command would add to the catalog.
 *
 * @param vhost empty for an object outside virtual hosts
 * @param name for a binding, the name of its destination
 * @param connection null for an operator's object, such as a policy
 * @param isUrgent whether a worker may need the object to reconnect, or an operator to clean up, so that a full heap still admits it
 */
record Creation(
        ObjectKind kind,
        String vhost,
        String name,
        @Nullable ConnectionId connection,
        boolean isUrgent) {

    /** Returns null if the command adds no object, as when that object exists. Call it on the catalog's loop. */
    static @Nullable Creation of(Command command, Catalog catalog) {
        if (command instanceof Command.Bind bind) {
            return of(bind, catalog.vhost(bind.vhost()));
        } else if (command instanceof Command.SetPolicy set) {
            VirtualHost vhost = catalog.vhost(set.vhost());
            boolean exists = vhost != null
                    && vhost.policy(set.policy().name(), set.policy().operator()) != null;
            return exists
                    ? null
                    : ofOperator(ObjectKind.POLICY, set.vhost(), set.policy().name());
        }
        Creation named = named(command);
        return named == null || named.exists(catalog) ? null : named;
    }

    private static @Nullable Creation named(Command command) {
        if (command instanceof Command.DeclareQueue queue) {
            boolean isTemporary = queue.exclusive() || queue.autoDelete();
            return new Creation(ObjectKind.QUEUE, queue.vhost(), queue.name(), queue.connection(), isTemporary);
        } else if (command instanceof Command.DeclareExchange exchange) {
            return new Creation(
                    ObjectKind.EXCHANGE,
                    exchange.vhost(),
                    exchange.name(),
                    exchange.connection(),
                    exchange.autoDelete());
        } else if (command instanceof Command.SetShovel set) {
            return ofOperator(
                    ObjectKind.SHOVEL, set.shovel().vhost(), set.shovel().name());
        } else if (command instanceof Command.CreateVhost create) {
            return ofOperator(ObjectKind.VHOST, "", create.name());
        } else if (command instanceof Command.PutUser put) {
            return ofOperator(ObjectKind.USER, "", put.name());
        } else if (command instanceof Command.SetGlobalParameter set) {
            return ofOperator(ObjectKind.PARAMETER, "", set.name());
        }
        return null;
    }

    private static Creation ofOperator(ObjectKind kind, String vhost, String name) {
        return new Creation(kind, vhost, name, null, true);
    }

    private static @Nullable Creation of(Command.Bind bind, @Nullable VirtualHost vhost) {
        boolean isTemporary = false;
        if (vhost != null) {
            ExchangeRecord source = vhost.exchange(bind.source());
            Destination destination = bind.kind() == DestinationKind.QUEUE
                    ? vhost.queue(bind.destination())
                    : vhost.exchange(bind.destination());
            if (source != null && destination != null && isBound(source, destination, bind)) {
                return null;
            }
            isTemporary = (destination instanceof QueueRecord queue && (queue.isExclusive() || queue.autoDelete()))
                    || (source != null && source.autoDelete());
        }
        return new Creation(ObjectKind.BINDING, bind.vhost(), bind.destination(), bind.connection(), isTemporary);
    }

    /** On a ring, a bind with another weight only replaces the destination's binding. */
    private static boolean isBound(ExchangeRecord source, Destination destination, Command.Bind bind) {
        return source.bindings.contains(new BindingRecord(destination, bind.key(), bind.arguments()))
                || (source.hasRing()
                        && source.bindings.stream()
                                .anyMatch(binding -> binding.destination().equals(destination)));
    }

    /** Whether the object is in the catalog. A binding counts for as long as its destination does. Any thread. */
    boolean exists(Catalog catalog) {
        VirtualHost home = catalog.vhost(vhost);
        return switch (kind) {
            case VHOST -> catalog.vhost(name) != null;
            case USER -> catalog.user(name) != null;
            case PARAMETER -> catalog.globalParameters().containsKey(name);
            case QUEUE -> home != null && home.queue(name) != null;
            case EXCHANGE -> home != null && home.exchange(name) != null;
            case BINDING -> home != null && (home.queue(name) != null || home.exchange(name) != null);
            case POLICY -> home != null && (home.policy(name, false) != null || home.policy(name, true) != null);
            case SHOVEL -> home != null && home.shovel(name) != null;
            case CONNECTION, CHANNEL, CONSUMER, LINK -> false;
        };
    }
}
