package io.jumpmq.cluster.router;

import io.jumpmq.broker.catalog.log.CatalogWaits;
import io.jumpmq.broker.fence.RouteSource;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.cluster.router.CatalogFollower.Progress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Tells a router's fences (see {@code RouteFence}) which version of the catalog their publishes are routed by, and
 * fetches the newest catalog from a node when a fence asks for it. Fences that ask at the same time share one request.
 */
final class RouterRoutes implements RouteSource {
    private final Loop loop;
    private final RouterCatalogLog log;
    private final Supplier<Progress> progress;
    private final AtomicLong rounds = new AtomicLong(RouteVersion.NO_ROUND);

    /** The fences that wait for the next request. Use it only on the catalog's loop. */
    private List<Consumer<Boolean>> waiting = new ArrayList<>();

    private boolean isAsking;

    /** @param loop the catalog's loop */
    RouterRoutes(Loop loop, RouterCatalogLog log, Supplier<Progress> progress) {
        this.loop = loop;
        this.log = log;
        this.progress = progress;
    }

    @Override
    public long version() {
        return progress.get().isChangingRoutes()
                ? CHANGING
                : log.machine().catalog().routingVersion();
    }

    @Override
    public boolean mayLag() {
        return true;
    }

    @Override
    public long index() {
        return progress.get().index();
    }

    @Override
    public long nextRound() {
        return rounds.incrementAndGet();
    }

    @Override
    public void afterChange(Loop from, Runnable then) {
        log.machine().waits().await(from, () -> version() != CHANGING, CatalogWaits.NO_TIMEOUT, then);
    }

    @Override
    public void catchUp(Loop from, long outdated, Receiver<Boolean> done) {
        from.<Consumer<Boolean>>send(loop, this::add, isDone -> loop.send(from, done, isDone));
    }

    private void add(Consumer<Boolean> fence) {
        waiting.add(fence);
        ask();
    }

    private void ask() {
        if (isAsking || waiting.isEmpty()) {
            return;
        }
        List<Consumer<Boolean>> asked = waiting;
        waiting = new ArrayList<>();
        isAsking = true;
        log.catchUp(isDone -> {
            isAsking = false;
            asked.forEach(fence -> fence.accept(isDone));
            ask();
        });
    }
}
