package io.jumpmq.app.cluster;

import io.jumpmq.app.startup.StartReport;
import io.jumpmq.cluster.ClusterNode;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.watch.InternalErrors;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Makes a new node found or join a cluster. It repeats peer discovery until this node may found a cluster, or another
 * node admits it to an existing one. It runs on the thread that starts the node.
 */
final class ClusterFormation {
    /**
     * If no expected cluster size is configured, the list of discovered nodes counts as complete once it has another
     * node, and has not changed for this long. A node that finds only itself cannot tell whether DNS is incomplete.
     */
    static final long SETTLE_MILLIS = 10_000;

    private static final long PAUSE_MILLIS = 500;

    private static final String NOT_READY_PODS =
            " (a headless service in Kubernetes needs publishNotReadyAddresses: true)";

    /** Asks a node to admit this one to its cluster. */
    interface Admission {
        CompletableFuture<?> ask(String host, int port);
    }

    private final ClusterSettings settings;
    private final ClusterNode node;
    private final StartReport report;
    private final CompletableFuture<?> givenUp;

    /**
     * Prepares the formation.
     *
     * @param givenUp completed when the node is stopped, which ends all waiting with an {@link IOException}
     */
    ClusterFormation(ClusterSettings settings, ClusterNode node, StartReport report, CompletableFuture<?> givenUp) {
        this.settings = settings;
        this.node = node;
        this.report = report;
        this.givenUp = givenUp;
    }

    /**
     * Decides whether this node founds the cluster. It asks the other nodes until one has a cluster, or enough have
     * answered that they have none. Even the designated founder must ask: it may have lost its disk after founding a
     * cluster, and a node that does not answer may be in that cluster.
     */
    boolean isToFound() throws IOException {
        Discovery discovery = settings.discovery();
        if (!discovery.mayFound()) {
            return false;
        }
        Discovery.Seeds seeds = discovery.lookUp();
        long changedNanos = System.nanoTime();
        while (true) {
            List<String> silent = new ArrayList<>();
            if (anyHasCluster(seeds.others(), silent)) {
                return false;
            }
            long unchangedMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - changedNanos);
            Optional<String> obstacle = obstacle(settings, seeds, silent, unchangedMillis);
            if (obstacle.isEmpty()) {
                return true;
            }
            report.at(obstacle.get());
            pause();
            Discovery.Seeds next = discovery.lookUp();
            changedNanos = next.equals(seeds) ? changedNanos : System.nanoTime();
            seeds = next;
        }
    }

    private boolean anyHasCluster(List<InetSocketAddress> others, List<String> silent) throws IOException {
        for (InetSocketAddress other : others) {
            requireWanted();
            try {
                if (node.hasCluster(other.getHostString(), other.getPort()).join()) {
                    return true;
                }
            } catch (CompletionException e) {
                InternalErrors.logIfInternal("asking another node", e);
                silent.add(Discovery.print(other) + ": " + reason(e));
            }
        }
        return false;
    }

    /**
     * Why a node that has discovered no existing cluster must still wait; empty if it may create a new cluster now.
     *
     * @param silent the nodes that have not answered, each with the reason
     * @param unchangedMillis how long lookups have had this result
     */
    static Optional<String> obstacle(
            ClusterSettings settings, Discovery.Seeds seeds, List<String> silent, long unchangedMillis) {
        Discovery discovery = settings.discovery();
        int seen = seeds.others().size() + 1;
        if (!seeds.isFirst()) {
            return Optional.of(
                    seeds.others().isEmpty()
                            ? noAddresses(discovery)
                            : "waiting for the node with the lowest address in " + discovery + " to found a cluster");
        } else if (discovery.isDynamic() && seen < settings.expectedSize().orElse(2)) {
            return Optional.of(tooFewNodes(settings, seen)
                    + " (Kubernetes needs podManagementPolicy: Parallel and publishNotReadyAddresses: true)");
        } else if (seeds.others().size() - silent.size() < seeds.answersNeeded()) {
            return Optional.of(
                    "waiting for other nodes to respond before founding a cluster (" + String.join("; ", silent) + ")");
        } else if (discovery.isDynamic() && settings.expectedSize().isEmpty() && unchangedMillis < SETTLE_MILLIS) {
            return Optional.of("waiting " + SETTLE_MILLIS / 1_000 + " s for more nodes to appear in " + discovery
                    + " before founding a cluster, because " + ClusterOptions.EXPECTED_SIZE.key() + " is not set");
        }
        return Optional.empty();
    }

    private static String tooFewNodes(ClusterSettings settings, int seen) {
        String hint = ClusterOptions.EXPECTED_SIZE.key();
        return settings.expectedSize()
                .map(size -> "found " + seen + " of " + size + " nodes (" + hint + ") in " + settings.discovery()
                        + "; waiting for the others before founding a cluster")
                .orElse("found no other node in " + settings.discovery() + "; for a cluster of one node, set " + hint
                        + " = 1. Waiting for another node before founding a cluster");
    }

    private static String noAddresses(Discovery discovery) {
        return "waiting for " + discovery + " to resolve to addresses" + NOT_READY_PODS;
    }

    /**
     * Asks the other nodes in turn until one admits this node, or this node's copy of the catalog log shows which
     * cluster it belongs to.
     */
    void join(Admission admission) throws IOException {
        String answer = "no response yet";
        for (int attempt = 0; node.cluster() == null; attempt++) {
            List<InetSocketAddress> others = settings.discovery().lookUp().others();
            if (others.isEmpty()) {
                report.at(noAddresses(settings.discovery()));
            } else {
                InetSocketAddress contact = others.get(attempt % others.size());
                report.at("joining the cluster of " + Discovery.print(contact) + " (" + answer + ")");
                try {
                    CompletableFuture.anyOf(admission.ask(contact.getHostString(), contact.getPort()), givenUp)
                            .join();
                    requireWanted();
                    return;
                } catch (CompletionException e) {
                    InternalErrors.logIfInternal("joining the cluster", e);
                    answer = reason(e);
                }
            }
            pause();
        }
    }

    void requireWanted() throws IOException {
        if (givenUp.isDone()) {
            throw new IOException("the node was stopped during startup");
        }
    }

    /** The message that a future failed with. */
    static String reason(Exception failure) {
        return String.valueOf(
                Objects.requireNonNullElse(failure.getCause(), failure).getMessage());
    }

    private void pause() throws IOException {
        givenUp.copy()
                .completeOnTimeout(null, PAUSE_MILLIS, TimeUnit.MILLISECONDS)
                .join();
        requireWanted();
    }
}
