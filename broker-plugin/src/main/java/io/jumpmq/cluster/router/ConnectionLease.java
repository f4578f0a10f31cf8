package io.jumpmq.cluster.router;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;

/**
 * A range of a node's connection numbers, lent to one router's {@link Uplink}. The cluster's catalog thus sees the
 * router's clients as connections of that node. Queues that they declare are placed on that node. When the uplink or
 * the node is lost, their exclusive queues are deleted, like those of any closed connection.
 *
 * @param number the lease's number, from 1; the node's own connections have 0
 */
record ConnectionLease(Incarnation node, long number) {
    private static final int CONNECTION_BITS = 40;

    /** The highest lease number that fits in a connection id. */
    static final long MAX_NUMBER = (1L << (Long.SIZE - 1 - CONNECTION_BITS)) - 1;

    static long numberOf(ConnectionId connection) {
        return connection.number() >>> CONNECTION_BITS;
    }

    private ConnectionId lend(ConnectionId own) {
        return new ConnectionId(node, number << CONNECTION_BITS | own.number());
    }

    /** Translates the connection id in a router's command into the leased one. */
    Command toNode(Command command) {
        if (command instanceof Command.DeclareQueue queue) {
            return new Command.DeclareQueue(
                    queue.vhost(),
                    queue.name(),
                    queue.durable(),
                    queue.exclusive(),
                    queue.autoDelete(),
                    queue.arguments(),
                    lend(queue.connection()));
        } else if (command instanceof Command.DeclareExchange exchange) {
            return new Command.DeclareExchange(
                    exchange.vhost(),
                    exchange.name(),
                    exchange.type(),
                    exchange.durable(),
                    exchange.autoDelete(),
                    exchange.internal(),
                    exchange.arguments(),
                    lend(exchange.connection()),
                    exchange.ignoresSeed());
        } else if (command instanceof Command.Bind bind) {
            return new Command.Bind(
                    bind.vhost(),
                    bind.source(),
                    bind.kind(),
                    bind.destination(),
                    bind.key(),
                    bind.arguments(),
                    lend(bind.connection()));
        } else if (command instanceof Command.Unbind unbind) {
            return new Command.Unbind(
                    unbind.vhost(),
                    unbind.source(),
                    unbind.kind(),
                    unbind.destination(),
                    unbind.key(),
                    unbind.arguments(),
                    lend(unbind.connection()));
        } else if (command instanceof Command.ReleaseConnection release) {
            return new Command.ReleaseConnection(lend(release.connection()));
        }
        return command;
    }

    /**
     * Translates the owner of an exclusive queue back into the router's own connection id, if it is from this lease.
     */
    Change toRouter(Change change, Incarnation router) {
        if (change instanceof Change.QueueDeclared queue) {
            ConnectionId owner = queue.owner();
            if (owner != null && owner.node().equals(node) && numberOf(owner) == number) {
                ConnectionId own = new ConnectionId(router, owner.number() & ((1L << CONNECTION_BITS) - 1));
                return new Change.QueueDeclared(
                        queue.vhost(),
                        queue.name(),
                        queue.id(),
                        queue.durable(),
                        queue.autoDelete(),
                        queue.home(),
                        own,
                        queue.arguments(),
                        queue.elastic(),
                        queue.tenants(),
                        queue.texts());
            }
        }
        return change;
    }
}
