package io.jumpmq.store;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogWaits;
import java.util.List;
import java.util.Set;

/**
 * A fake for tests of the catalog's log, which needs no real catalog. Whatever its commands, each batch results in one
 * change, which creates a virtual host named after the batch's user.
 */
public class VhostOfUser implements CatalogLog.Machine {
    @Override
    public CatalogLog.Decision decide(CatalogLog.Batch batch) {
        List<Change> changes = List.of(new Change.VhostCreated(batch.user(), "", Set.of()));
        return new CatalogLog.Decision(changes, changes, true);
    }

    @Override
    public void apply(List<Change> changes) {}

    @Override
    public List<Change> snapshot() {
        return List.of();
    }

    @Override
    public CatalogWaits waits() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Catalog catalog() {
        throw new IllegalStateException("nobody has to ask for it");
    }

    @Override
    public void schedule(Runnable action, long delayMillis) {}
}
