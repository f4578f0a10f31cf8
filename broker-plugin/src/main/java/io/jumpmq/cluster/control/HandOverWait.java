package io.jumpmq.cluster.control;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Waits until a node in maintenance mode has transferred the leadership of its queues. It does not wait for queue
 * moves, which may copy messages for hours. It runs on the catalog's loop.
 */
final class HandOverWait {
    private static final long POLL_MILLIS = 20;

    private final NodeId self;
    private final Loop loop;
    private final Controller.Host host;
    private final long timeoutMillis;
    private final CompletableFuture<Boolean> done = new CompletableFuture<>();
    private long fewest = Long.MAX_VALUE;
    private long progressMillis;

    HandOverWait(NodeId self, Loop loop, Controller.Host host, long timeoutMillis) {
        this.self = self;
        this.loop = loop;
        this.host = host;
        this.timeoutMillis = timeoutMillis;
    }

    CompletableFuture<Boolean> start() {
        progressMillis = loop.nowMillis();
        poll();
        return done;
    }

    private void poll() {
        long left = left(host.catalog());
        if (left < fewest) {
            fewest = left;
            progressMillis = loop.nowMillis();
        }
        if (left == 0 || loop.nowMillis() - progressMillis >= timeoutMillis || !host.isMajority(host::isConnected)) {
            done.complete(left == 0);
        } else {
            loop.schedule(this::poll, POLL_MILLIS);
        }
    }

    /**
     * The number of leader transfers still to finish. Until the catalog lists this node as in maintenance mode, none
     * has begun, and the number of its replicas is returned instead.
     */
    private long left(Catalog catalog) {
        if (!catalog.cluster().availability().isDrained(self)) {
            return catalog.replicas().replicasOn(self);
        }
        return catalog.replicas().handingOver(self).stream()
                .filter(queue -> !Objects.requireNonNull(queue.replicas()).isMove())
                .count();
    }
}
