package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.metrics.StoreFigures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the catalog what this node's data directory is worth, so that replicas which may lack confirmed messages leave their in-sync sets
 * before they lead or follow. On the catalog's loop.
 *
 * <p>A repair marks the directory. A restored copy has no mark, but an old <em>data version</em>: the node raises that number on disk
 * and then in the catalog, at each start and each second in which it has stored something. So the catalog is never ahead of the
 * directory, unless that was set back.
 */
final class DataReports {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    private static final long PERIOD_MILLIS = 1_000;

    private final Incarnation self;
    private final Loop loop;
    private final ClusterCatalogLog log;
    private final MessageStore store;

    /** The store's totals when the version was last raised. */
    private List<Long> reportedTotals = List.of();

    private long reportedMillis;
    private boolean isInFlight;

    DataReports(Incarnation self, Loop loop, ClusterCatalogLog log, MessageStore store) {
        this.self = self;
        this.loop = loop;
        this.log = log;
        this.store = store;
    }

    /** What must precede the record of this node's start. Fails if it has to be tried again. */
    CompletableFuture<?> beforeStart() {
        if (!cluster().replicates()) {
            return CompletableFuture.completedFuture(null);
        }
        return log.commit(new Command.ReportDataVersion(self, store.dataVersion()))
                .thenCompose(unused -> {
                    warnIfRestored();
                    return store.mayHaveLostData()
                            ? log.commit(new Command.RenewReplicas(self.node()))
                            : CompletableFuture.completedFuture(null);
                })
                .thenCompose(unused -> raise());
    }

    private void warnIfRestored() {
        if (store.dataVersion() < cluster().dataVersion(self.node())) {
            LOG.warn(
                    "This node's data directory is an older copy: it has version {}, and the node had reached {}. Its replicas of"
                            + " quorum queues are out of sync until they have caught up from the other nodes",
                    store.dataVersion(),
                    cluster().dataVersion(self.node()));
        }
    }

    /** Raises the version if this node has replicas, and has stored something since the last time. */
    @SuppressWarnings("FutureReturnValueIgnored") // A later tick repeats what has failed.
    void tick() {
        if (isInFlight
                || loop.nowMillis() - reportedMillis < PERIOD_MILLIS
                || totals().equals(reportedTotals)
                || !self.equals(log.catalog().incarnation(self.node()))
                || log.catalog().replicas().replicasOn(self.node()) == 0) {
            return;
        }
        isInFlight = true;
        raise().whenComplete((unused, failure) -> loop.submit(reports -> reports.isInFlight = false, this));
    }

    private CompletableFuture<?> raise() {
        long next = Math.max(store.dataVersion(), cluster().dataVersion(self.node())) + 1;
        List<Long> totals = totals();
        reportedMillis = loop.nowMillis();
        return store.writeDataVersion(next)
                .thenCompose(unused -> log.onLoop(() -> log.commit(new Command.ReportDataVersion(self, next))))
                .thenRun(() -> reportedTotals = totals);
    }

    private List<Long> totals() {
        StoreFigures figures = store.figures();
        return List.of(figures.messages().written(), figures.liveBytes());
    }

    private ClusterRecord cluster() {
        return log.catalog().cluster();
    }
}
