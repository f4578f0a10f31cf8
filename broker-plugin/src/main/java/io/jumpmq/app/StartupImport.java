package io.jumpmq.app;

import io.jumpmq.app.cluster.Membership;
import io.jumpmq.management.definitions.DefinitionFile;
import io.jumpmq.management.definitions.Definitions;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.Node;
import io.jumpmq.watch.InternalErrors;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the definitions files and the cluster name from the settings at each start. A member without a quorum must
 * neither exit nor block its start, because an orchestrator may start the other nodes only once this one is ready. So if
 * the quorum is missing before or during the import, the import continues in the background.
 */
final class StartupImport implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final long RETRY_MILLIS = 200;

    private final Node node;
    private final @Nullable Membership cluster;
    private final List<DefinitionFile> definitions;
    private final boolean skipsUnchanged;
    private final String clusterName;
    private final CountDownLatch closed = new CountDownLatch(1);

    StartupImport(Node node, @Nullable Membership cluster, JumpMq.Builder settings) {
        this.node = node;
        this.cluster = cluster;
        this.definitions = List.copyOf(settings.definitions);
        this.skipsUnchanged = settings.skipsUnchangedDefinitions;
        this.clusterName = settings.clusterName;
    }

    /**
     * Imports the definitions and sets the cluster's name, now or when the node has a quorum.
     *
     * @throws IllegalArgumentException if the catalog refuses the definitions now
     */
    void start() {
        if ((definitions.isEmpty() && clusterName.isEmpty()) || tryToApply()) {
            return;
        }
        LOG.warn("load_definitions and cluster_name will be applied when this node reaches a quorum");
        Thread thread = new Thread(this::retry, "jumpmq-import");
        thread.setDaemon(true);
        thread.start();
    }

    /** Returns false if the quorum is missing. A part may have been applied then, and applying it again is harmless. */
    private boolean tryToApply() {
        if (cluster != null && !cluster.caughtUp().isDone()) {
            return false;
        }
        try {
            apply();
            return true;
        } catch (HttpError e) {
            if (cluster != null && e.lacksQuorum()) {
                return false;
            }
            throw new IllegalArgumentException("definitions: " + e.reason(), e);
        }
    }

    private void apply() {
        if (!definitions.isEmpty()) {
            new Definitions(node).load(definitions, skipsUnchanged);
        }
        if (!clusterName.isEmpty()) {
            Call.await(node.broker().commands().administer(List.of(Node.nameCluster(clusterName))));
        }
    }

    private void retry() {
        try {
            while (!closed.await(RETRY_MILLIS, TimeUnit.MILLISECONDS)) {
                if ((cluster == null || !cluster.isInMinority()) && tryToApply()) {
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            InternalErrors.logIfInternal("importing definitions", e);
            LOG.error(
                    "Cannot apply load_definitions or cluster_name: {}. Restart the node to try again", e.getMessage());
        }
    }

    /** Ends the wait for a quorum. */
    @Override
    public void close() {
        closed.countDown();
    }
}
