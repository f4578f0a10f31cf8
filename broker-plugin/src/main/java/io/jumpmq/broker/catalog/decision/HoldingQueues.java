package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.HoldingNames;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Computes the catalog changes for <i>holding queues</i>, the hidden quorum queues in which delayed exchanges keep
 * their pending messages. Such a queue is created and deleted with its exchange. It is replicated like any other queue,
 * but clients, policies and limits do not see it.
 */
final class HoldingQueues {

    private final Catalog catalog;
    private final QueueLocator locator;

    HoldingQueues(Catalog catalog) {
        this.catalog = catalog;
        this.locator = new QueueLocator(catalog);
    }

    /** The changes that give a delayed exchange its holding queue, unless it has one. */
    List<Change> declare(VirtualHost vhost, Command.DeclareExchange exchange) {
        QueueRecord existing = vhost.queue(HoldingNames.nameFor(exchange.name()));
        if (existing != null && exchange.name().equals(existing.delayedExchange())) {
            return List.of();
        } else if (existing != null) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "delayed exchange '" + exchange.name() + "' needs the name of " + existing + ": delete that queue");
        }
        Change.QueueDeclared queue = declaration(
                vhost,
                exchange.name(),
                catalog.highestQueueId() + 1,
                exchange.connection().node());
        return locator.place(
                queue,
                List.of(),
                new Command.DeclareQueue(
                        vhost.name(), queue.name(), true, false, false, queue.arguments(), exchange.connection()));
    }

    private static Change.QueueDeclared declaration(
            VirtualHost vhost, String exchange, long id, Incarnation leaderNode) {
        FieldTable arguments =
                FieldTable.of(new TreeMap<>(Map.of(QueueArguments.TYPE, "quorum", HoldingNames.EXCHANGE, exchange)));
        return new Change.QueueDeclared(
                vhost.name(), HoldingNames.nameFor(exchange), id, true, false, leaderNode, null, arguments);
    }

    /** Declares empty holding queues for the exchanges that lose theirs when these changes remove a node. */
    List<Change> replace(List<Change> changes, NodeId forgotten) {
        Incarnation leaderNode = catalog.startedMembers().stream()
                .filter(node -> !node.equals(forgotten))
                .map(catalog::incarnation)
                .filter(Objects::nonNull)
                .min(Comparator.comparing(
                        Incarnation::node, catalog.cluster().availability().bestFirst()))
                .orElse(null);
        boolean replicates = catalog.cluster().replicates() || NodeLifecycle.beginReplication(changes);
        List<Change> added = new ArrayList<>();
        long id = catalog.highestQueueId();
        for (Change change : changes) {
            if (leaderNode != null && change instanceof Change.QueueDeleted deleted) {
                VirtualHost vhost = catalog.requireVhost(deleted.vhost());
                String exchange = vhost.requireQueue(deleted.name()).delayedExchange();
                if (exchange != null && !changes.contains(new Change.ExchangeDeleted(vhost.name(), exchange))) {
                    added.add(declaration(vhost, exchange, ++id, leaderNode));
                    if (replicates) {
                        ReplicaSet set = ReplicaSet.of(new QueueSite(leaderNode, id), ReplicaSet.DEFAULT_SIZE);
                        added.add(new Change.ReplicasChanged(vhost.name(), deleted.name(), set));
                    }
                }
            }
        }
        return added;
    }
}
