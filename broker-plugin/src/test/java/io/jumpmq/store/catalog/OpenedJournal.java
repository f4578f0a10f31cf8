package io.jumpmq.store.catalog;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.DamageHandler;
import java.io.IOException;
import java.util.List;

/** An open journal and its recovered contents. */
public record OpenedJournal(CatalogJournal journal, CatalogRecovery.Found found) {
    public static OpenedJournal open(Disk disk, long step) throws IOException {
        CatalogRecovery.Found found = CatalogRecovery.read(disk, DamageHandler.REFUSED);
        return new OpenedJournal(CatalogJournal.open(disk, found, step), found);
    }

    public List<Change> changes() {
        return found.plain();
    }
}
