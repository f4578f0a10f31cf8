package io.jumpmq.broker.fence;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.RouteVersion;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * The {@link RouteSource} of a node, as opposed to a router. It routes by the node's own copy of the catalog. A node
 * receives every change without asking, so it catches up just by waiting.
 */
public final class NodeRoutes implements RouteSource {
    /** How long to wait for the catalog to catch up. It equals the time that publishes wait for a failover. */
    private static final long TIMEOUT_MILLIS = 30_000;

    private final CatalogActor commands;
    private final AtomicLong rounds = new AtomicLong(RouteVersion.NO_ROUND);

    public NodeRoutes(CatalogActor commands) {
        this.commands = commands;
    }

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
        return rounds.incrementAndGet();
    }

    @Override
    public void afterChange(Loop from, Runnable then) {
        commands.waits().afterChange(from, then);
    }

    @Override
    public void catchUp(Loop from, long outdated, Receiver<Boolean> done) {
        BooleanSupplier hasChanged = () -> commands.catalog().routingVersion() != outdated;
        commands.waits()
                .await(
                        from,
                        () -> hasChanged.getAsBoolean() || commands.isCutOff(),
                        TIMEOUT_MILLIS,
                        () -> done.receive(hasChanged.getAsBoolean()));
    }
}
