package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.runtime.MessageStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Tells the catalog what this node has found on its disk. That must precede the record of the node's start, which lets its replicas
 * lead and follow: the directory may have been repaired, or restored from an older copy.
 */
record RestartReport(Incarnation self, ClusterCatalogLog log, MessageStore store, boolean isRestored) {
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    /** Fails if it has to be tried again. On the catalog's loop. */
    CompletableFuture<?> send() {
        // A copy from before replication began learns of it by catching up, with a command that all releases know and
        // that does nothing.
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
