package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogBarrier;
import io.jumpmq.broker.catalog.log.CatalogLog.Batch;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.loop.Loop;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers the binds of queues to rings that this node has confirmed without a quorum, because its catalog had those
 * bindings. The majority may have retired such a queue meanwhile. Once the node has caught up, it carries out the bind
 * of each retired queue, so that the queue returns to its ring.
 *
 * <p>A bind is forgotten when its connection closes: a client that reconnects binds again, and the queue of one that
 * has gone must stay retired. This class runs on the catalog's loop.
 */
final class RedeclaredBinds {
    private final Loop loop;
    private final ClusterCatalogLog log;
    private final ClientConnections connections;

    /** Each bind, with the user who sent it. */
    private final Map<Command.Bind, String> binds = new LinkedHashMap<>();

    private boolean isCatchingUp;

    RedeclaredBinds(Loop loop, ClusterCatalogLog log, ClientConnections connections) {
        this.loop = loop;
        this.log = log;
        this.connections = connections;
    }

    /** Records a batch that was confirmed without a quorum. */
    void add(Batch batch) {
        for (Command command : batch.commands()) {
            if (command instanceof Command.Bind bind && bindsQueueToRing(bind)) {
                binds.put(bind, batch.user());
            }
        }
    }

    private boolean bindsQueueToRing(Command.Bind bind) {
        VirtualHost vhost = log.catalog().vhost(bind.vhost());
        ExchangeRecord source = vhost == null ? null : vhost.exchange(bind.source());
        return bind.kind() == DestinationKind.QUEUE && source != null && source.hasRing();
    }

    /** Catches up and reviews the binds, if there are any and the node has a leader. Call it periodically. */
    void tick() {
        binds.keySet().removeIf(bind -> !connections.isOpen(bind.connection()));
        if (binds.isEmpty() || isCatchingUp || log.leader() == null) {
            return;
        }
        isCatchingUp = true;
        Map<Command.Bind, String> earlier = new LinkedHashMap<>(binds);
        log.propose(Command.DeleteQueue.ofNothing(), false, outcome -> {
            isCatchingUp = false;
            if (CatalogBarrier.whyBehind(outcome).isEmpty()) {
                earlier.forEach(this::review);
            }
        });
    }

    private void review(Command.Bind bind, String user) {
        binds.remove(bind);
        if (connections.isOpen(bind.connection()) && hasRetired(bind)) {
            log.propose(new Batch(List.of(bind), user, false, loop.wallMillis()), outcome -> {
                if (outcome instanceof Outcome.NoQuorum || outcome instanceof Outcome.Unknown) {
                    binds.put(bind, user);
                }
            });
        }
    }

    private boolean hasRetired(Command.Bind bind) {
        VirtualHost vhost = log.catalog().vhost(bind.vhost());
        return vhost != null
                && vhost.retirements().allOf(bind.source()).stream()
                        .anyMatch(retirement -> retirement.queue().equals(bind.destination()));
    }
}
