package io.jumpmq.store.repair;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.StoreRecovery;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.Segment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Upgrades a data directory from an earlier format. The version of the catalog's snapshot counts as the directory's
 * version, so the catalog is rewritten. Message segments stay as they are, because each format extends the one before.
 */
final class StoreMigration {
    private final StoreDisks disks;
    private final StoreRecovery found;

    StoreMigration(StoreDisks disks, StoreRecovery found) {
        this.disks = disks;
        this.found = found;
    }

    /** What an upgrade changes; empty if the directory has the current format. */
    List<String> describe() throws IOException {
        int version = version();
        if (version == Segment.VERSION) {
            return List.of();
        }
        List<String> changes = new ArrayList<>();
        changes.add("Store format " + version + " becomes " + Segment.VERSION
                + ". Earlier releases cannot open the directory afterwards; keep a copy if you may go back.");
        changes.add("The catalog is rewritten" + (found.catalog().isAdopted() ? " and manifests are added." : "."));
        changes.add(String.format(
                Locale.ROOT,
                "Message segments stay as they are (%,d bytes of messages).",
                found.messages().log().index().liveBytes()));
        if (found.catalog().isShared()) {
            new CatalogReplay(found.catalog().changes())
                    .catalog().vhosts().stream()
                            .flatMap(vhost -> vhost.queues().stream())
                            .sorted(Comparator.comparingLong(QueueRecord::id))
                            .forEach(queue -> describe(queue, changes));
        }
        return changes;
    }

    private void describe(QueueRecord queue, List<String> changes) {
        String name = "'" + queue.name() + "' in vhost '" + queue.vhost() + "'";
        Incarnation self = found.catalog().incarnation();
        if (queue.move() != null) {
            changes.add("The move of queue " + name + " is finished when both of its nodes run.");
        }
        if (queue.settings().quorum()
                && queue.replicas() == null
                && self != null
                && queue.leaderNode().node().equals(self.node())) {
            changes.add(String.format(
                    Locale.ROOT,
                    "Quorum queue %s (%,d bytes) is copied to other nodes once all nodes are upgraded.",
                    name,
                    found.messages()
                            .log()
                            .index()
                            .inventory(queue.site().id(), Map.of())
                            .bytes()));
        }
    }

    private int version() throws IOException {
        long generation = found.catalog().generation();
        if (generation == 0) {
            return Segment.VERSION;
        }
        try (Disk.File snapshot = disks.catalog().open(CatalogJournal.snapshotName(generation))) {
            return Segment.checkHead(snapshot, generation);
        }
    }

    /**
     * Converts the directory. It may be interrupted and run again. It keeps the record of a clean shutdown, so the next
     * start marks only delivered messages as redelivered.
     */
    void run() throws IOException {
        found.messages().adopt();
        StoreRepair.rewriteCatalog(disks.catalog(), found);
    }
}
