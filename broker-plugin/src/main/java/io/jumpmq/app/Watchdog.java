package io.jumpmq.app;

import io.jumpmq.app.cluster.Membership;
import io.jumpmq.broker.cluster.Fitness;
import io.jumpmq.management.node.Node;
import io.jumpmq.session.ChannelInfo;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.Connections;
import io.jumpmq.store.DiskStore;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a node out of service while it cannot serve its clients, because its disk has stalled or it is cut off from its
 * cluster. It has its own thread, because a stalled disk blocks the store's threads and the catalog's loop.
 */
final class Watchdog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final long PERIOD_MILLIS = 250;
    private static final String KEYS_LOST = "this node no longer follows its cluster, which may have given this"
            + " connection's keys to other consumers; connect to another node";

    private final Node node;
    private final @Nullable DiskStore store;
    private final @Nullable Membership cluster;
    private final boolean pausesInMinority;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "jumpmq-watchdog");
        thread.setDaemon(true);
        return thread;
    });
    private boolean hasClosedKeyHolders;

    Watchdog(Node node, @Nullable DiskStore store, @Nullable Membership cluster, boolean pausesInMinority) {
        this.node = node;
        this.store = store;
        this.cluster = cluster;
        this.pausesInMinority = pausesInMinority;
    }

    /** Starts the periodic checks. The first one is done when this returns. */
    @SuppressWarnings("FutureReturnValueIgnored") // The task ends with the timer.
    void start() {
        if (store != null || cluster != null) {
            check();
            timer.scheduleWithFixedDelay(this::check, PERIOD_MILLIS, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private synchronized void check() {
        if (timer.isShutdown()) {
            return;
        }
        Fitness fitness = cluster == null ? Fitness.FIT : cluster.fitness();
        String stall = store == null ? "" : store.stalls().check(PERIOD_MILLIS);
        if (cluster != null) {
            cluster.setDiskStalled(!stall.isEmpty());
        }
        String fault = stall.isEmpty() ? fitness.fault() : stall;
        if (node.availability().setFault(fault) && !fault.isEmpty()) {
            LOG.warn("Out of service: {}", fault);
        }
        boolean pauses = pausesInMinority && cluster != null && cluster.isInMinority();
        if (node.availability().pauseInMinority(pauses) && pauses) {
            LOG.warn("This node has lost quorum and refuses clients until it reaches a majority again"
                    + " (cluster.minority = pause)");
        }
        if (fitness.mayHaveLostClaims() && !hasClosedKeyHolders) {
            node.connections().all().forEach(live -> live.loop().submit(Watchdog::closeIfKeyHolder, live));
        }
        hasClosedKeyHolders = fitness.mayHaveLostClaims();
    }

    private static void closeIfKeyHolder(Connections.Live connection) {
        ConnectionInfo info = connection.describe();
        if (info != null && info.channels().stream().anyMatch(Watchdog::holdsKeys)) {
            connection.shutDown(KEYS_LOST);
        }
    }

    /**
     * Whether a channel may be processing messages that must go to one consumer at a time, and that the cluster may
     * give to another consumer while this node is cut off. That is so if the channel has unacknowledged deliveries, and
     * consumes from a replicated queue that is elastic or has a single active consumer. The consumers of a classic
     * queue do not count: they are cancelled anyway when this node loses its link to the queue's node.
     */
    private static boolean holdsKeys(ChannelInfo channel) {
        return channel.unacknowledged() > 0
                && channel.consumers().stream()
                        .map(consumer -> consumer.queue().settings())
                        .anyMatch(queue -> queue.quorum() && (queue.elastic() != null || queue.singleActiveConsumer()));
    }

    @Override
    public synchronized void close() {
        timer.shutdown();
    }
}
