package io.jumpmq.broker.fence;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.RouteVersion;

/**
 * The {@link RouteSource} of a node, as opposed to a router. It routes by the node's own copy of the catalog. A node
 * receives every change without asking, so it catches up just by waiting.
 */
public record NodeRoutes(CatalogActor commands) implements RouteSource {
    /** How long to wait for the catalog to catch up. It equals the time that publishes wait for a failover. */
    private static final long TIMEOUT_MILLIS = 30_000;

    private static final long MAX_POLL_MILLIS = 64;

    @Override
    public long version() {
        Catalog catalog = commands.catalog();
        return catalog.isChanging() ? CHANGING : catalog.routingVersion();
    }

    @Override
    public boolean mayLag() {
        return false;
    }

    @Override
    public long index() {
        return RouteVersion.CURRENT;
    }

    @Override
    public long nextRound() {
        return RouteVersion.NO_ROUND;
    }

    @Override
    public void catchUp(Loop from, long outdated, Receiver<Boolean> done) {
        awaitChange(from, outdated, 0, done);
    }

    private void awaitChange(Loop from, long outdated, long waitedMillis, Receiver<Boolean> done) {
        boolean hasChanged = commands.catalog().routingVersion() != outdated;
        if (hasChanged || waitedMillis >= TIMEOUT_MILLIS || commands.isCutOff()) {
            from.send(from, done, hasChanged);
        } else {
            long delay = Math.min(1 + waitedMillis / 4, MAX_POLL_MILLIS);
            from.schedule(() -> awaitChange(from, outdated, waitedMillis + delay, done), delay);
        }
    }
}
