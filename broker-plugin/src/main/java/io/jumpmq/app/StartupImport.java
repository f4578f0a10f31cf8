package io.jumpmq.app;

import io.jumpmq.management.definitions.Definitions;
import io.jumpmq.management.node.Node;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the definitions files and the cluster name from the settings at each start.
 *
 * @param definitions the contents of the files of {@code load_definitions}
 * @param skipsUnchanged the setting {@code definitions.skip_if_unchanged}
 * @param clusterName empty if it is not set
 */
record StartupImport(Node node, List<byte[]> definitions, boolean skipsUnchanged, String clusterName) {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    /**
     * Imports the definitions and sets the cluster's name.
     *
     * @throws IllegalArgumentException if the catalog refuses the definitions
     */
    void apply() {
        if (!definitions.isEmpty()) {
            new Definitions(node).load(definitions, skipsUnchanged);
        }
        if (!clusterName.isEmpty()) {
            node.broker()
                    .commands()
                    .administer(List.of(Node.nameCluster(clusterName)))
                    .join();
        }
    }

    /**
     * Applies the import in the background once the node has a quorum. A member without a quorum must neither exit nor
     * block its start: an orchestrator may start the other nodes only once this one is ready.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The task logs its failure.
    void applyAfter(CompletableFuture<?> quorum) {
        if (definitions.isEmpty() && clusterName.isEmpty()) {
            return;
        }
        LOG.warn("load_definitions and cluster_name will be applied when this node reaches a quorum");
        quorum.thenRunAsync(this::applyOrLog, task -> {
            Thread thread = new Thread(task, "jumpmq-import");
            thread.setDaemon(true);
            thread.start();
        });
    }

    private void applyOrLog() {
        try {
            apply();
        } catch (RuntimeException e) {
            LOG.error(
                    "Cannot apply load_definitions or cluster_name: {}. Restart the node to try again", e.getMessage());
        }
    }
}
