package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.plugin.Destination;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Lets applications notice that a single node's restart has ended the transient queues of a transient exchange. Some of them declare
 * their queues only when they find the exchange missing, and the exchange would otherwise drop their messages.
 *
 * <p>Such an exchange is deleted if the restart leaves it no binding. Exchanges that are bound to each other are deleted together or
 * not at all. An exchange that stays is hidden from passive declarations until a client declares it.
 *
 * <p>All declarations pass through this node, so that needs no record in the catalog.
 */
public final class LostQueues {
    private record Name(String vhost, String exchange) {}

    private final Catalog catalog;
    private final Set<Name> undeclared = ConcurrentHashMap.newKeySet();

    public LostQueues(Catalog catalog) {
        this.catalog = catalog;
    }

    /**
     * Notes the exchanges that lose queues because this node starts. Call it on the catalog's loop, while those queues still exist.
     *
     * @return the commands that delete the exchanges that are left without bindings
     */
    public List<Command.DeleteExchange> noteStart(Incarnation now) {
        if (!isOnlyNode()) {
            return List.of();
        }
        List<Command.DeleteExchange> deletions = new ArrayList<>();
        Set<ExchangeRecord> visited = new HashSet<>();
        for (VirtualHost vhost : catalog.inOrder()) {
            for (ExchangeRecord exchange : vhost.exchangesInOrder()) {
                if (!exchange.durable() && queuesOf(exchange).anyMatch(queue -> isLost(queue, now))) {
                    undeclared.add(new Name(exchange.vhost(), exchange.name()));
                    List<ExchangeRecord> group = boundTogether(exchange, visited);
                    if (group.stream().allMatch(member -> keepsNothing(member, now))) {
                        group.forEach(member ->
                                deletions.add(new Command.DeleteExchange(member.vhost(), member.name(), false)));
                    }
                }
            }
        }
        return deletions;
    }

    /** An application must declare an exclusive or auto-delete queue at each connection anyway, and may rely on its exchange. */
    private static boolean isLost(QueueRecord queue, Incarnation now) {
        return queue.endsBefore(now) && !queue.isExclusive() && !queue.autoDelete();
    }

    /** A delayed exchange may hold confirmed messages. */
    private static boolean keepsNothing(ExchangeRecord exchange, Incarnation now) {
        return !exchange.durable()
                && !exchange.isDelayed()
                && queuesOf(exchange).allMatch(queue -> queue.endsBefore(now));
    }

    private static Stream<QueueRecord> queuesOf(ExchangeRecord exchange) {
        return exchange.bindings.stream()
                .map(BindingRecord::destination)
                .filter(Destination::isQueue)
                .map(QueueRecord.class::cast);
    }

    /** An exchange and all those that bindings connect with it in either direction, except for the ones already visited. */
    private static List<ExchangeRecord> boundTogether(ExchangeRecord first, Set<ExchangeRecord> visited) {
        List<ExchangeRecord> group = new ArrayList<>();
        if (visited.add(first)) {
            group.add(first);
        }
        for (int i = 0; i < group.size(); i++) {
            ExchangeRecord member = group.get(i);
            Stream.concat(
                            member.incoming.stream().map(SourcedBinding::source),
                            member.bindings.stream()
                                    .map(BindingRecord::destination)
                                    .filter(destination -> !destination.isQueue())
                                    .map(ExchangeRecord.class::cast))
                    .filter(visited::add)
                    .forEachOrdered(group::add);
        }
        return group;
    }

    /** Notes a command that has succeeded. Any thread. */
    public void noteSuccess(Command command) {
        if (command instanceof Command.DeclareExchange declare) {
            undeclared.remove(new Name(declare.vhost(), declare.name()));
        }
    }

    /** Whether the restart has ended a queue of this exchange, and no client has declared the exchange since. Any thread. */
    public boolean affect(ExchangeRecord exchange) {
        return undeclared.contains(new Name(exchange.vhost(), exchange.name())) && isOnlyNode();
    }

    private boolean isOnlyNode() {
        return catalog.cluster().size() <= 1;
    }
}
