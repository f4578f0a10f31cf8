package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.control.Controller;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the {@link Controller} access to this node's catalog log and peers, and logs the controller's warnings. It runs
 * on the catalog's loop.
 */
record ControllerHost(ClusterCatalogLog log, Peers peers, Liveness liveness, PeerStatus status)
        implements Controller.Host {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    @Override
    public Catalog catalog() {
        return log.catalog();
    }

    @Override
    public @Nullable NodeId leader() {
        return log.leader();
    }

    @Override
    public boolean isMajority(Predicate<NodeId> counts) {
        Engine engine = log.engine();
        return engine != null && engine.isRunning() && Voting.isMajority(engine.voters(), counts);
    }

    @Override
    public boolean isConnected(NodeId node) {
        return peers.isConnected(node);
    }

    @Override
    public void judgePeers(long nowMillis) {
        liveness.update(nowMillis);
        status.updateView();
    }

    @Override
    public void sendHeartbeats(long spareDiskBytes, long extensionMillis) {
        liveness.sendHeartbeats(spareDiskBytes, extensionMillis);
    }

    @Override
    public void lacksDiskSpace(QueueRecord queue) {
        LOG.warn(
                "Cannot add a replica to {}: no node has free disk space for twice its size. Free disk space or consume its"
                        + " messages; the node retries every minute",
                queue);
    }

    @Override
    public void propose(Command command, Consumer<Boolean> answer) {
        log.propose(command, false, outcome -> {
            if (command instanceof Command.ReportReach report
                    && outcome.changes().size() > 1) {
                logFailover(report, outcome.changes().size() - 1);
            }
            answer.accept(outcome.failure() == null);
        });
    }

    private void logFailover(Command.ReportReach report, int queues) {
        LOG.info(
                "Changed the leader or the in-sync replicas of {} queues. Nodes down: {}. Links down: {}",
                queues,
                report.down().stream().map(log::nameOf).toList(),
                report.cuts().stream()
                        .map(cut -> log.nameOf(cut.one()) + " to " + log.nameOf(cut.other()))
                        .toList());
    }
}
