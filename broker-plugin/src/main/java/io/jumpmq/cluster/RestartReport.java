package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.runtime.MessageStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reports to the catalog which replicas this node has found on its disk, since its directory may have been repaired or
 * restored from an older copy. The report must be committed before the node's start is recorded, because its replicas
 * may lead and follow from then on.
 */
record RestartReport(Incarnation self, ClusterCatalogLog log, MessageStore store, boolean isRestored) {
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    /** Commits the report; the result fails if the call must be retried. Call it on the catalog's loop. */
    CompletableFuture<?> send() {
        // If the directory was copied before the cluster began to replicate queues, its catalog says that no report is
        // needed. So catch up with the log first, by committing a command that all releases know and that does nothing.
        CompletableFuture<Void> caughtUp =
                replicates() ? DONE : log.commit(new Command.ReleaseConnection(self.operator()));
        return caughtUp.thenCompose(unused -> replicates() ? report() : DONE);
    }

    private CompletableFuture<Void> report() {
        List<Command.ReportRestart.Stored> replicas = store.progressAtStart().entrySet().stream()
                .map(replica -> new Command.ReportRestart.Stored(replica.getKey(), replica.getValue()))
                .toList();
        CompletableFuture<Void> renewed =
                store.mayHaveLostData() ? log.commit(new Command.RenewReplicas(self.node())) : DONE;
        return renewed.thenCompose(unused -> log.commit(new Command.ReportRestart(self, replicas, isRestored)));
    }

    private boolean replicates() {
        return log.catalog().cluster().replicates();
    }
}
