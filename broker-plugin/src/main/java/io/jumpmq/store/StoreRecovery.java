package io.jumpmq.store;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.SiteIds;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.catalog.LeavingMark;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.SegmentRecovery;
import io.jumpmq.store.raft.RaftRecovery;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The recovered contents of a data directory. Reading changes no file, so both node startup and the offline store check
 * use this code.
 */
public record StoreRecovery(CatalogRecovery.Found catalog, SegmentRecovery messages, RaftRecovery.Found consensus) {

    /**
     * Reads all files.
     *
     * @param damage receives each problem that is found
     */
    public static StoreRecovery read(
            StoreDisks disks, MessageSegments.Supply supply, long segmentBytes, DamageHandler damage)
            throws IOException {
        RaftRecovery.Found consensus = RaftRecovery.read(disks.consensus(), damage.in(StoreDisks.CONSENSUS));
        CatalogRecovery.Found catalog = CatalogRecovery.read(disks.catalog(), damage.in(StoreDisks.CATALOG));
        if (new LeavingMark(disks.catalog()).isSet()) {
            damage.in(StoreDisks.CATALOG)
                    .found(
                            LeavingMark.NAME,
                            0,
                            "a recovery or a repair was interrupted while it made this node standalone, and either command completes it");
        }
        SegmentRecovery messages =
                SegmentRecovery.read(disks.messages(), supply, segmentBytes, damage.in(StoreDisks.MESSAGES));
        try {
            agree(catalog, messages, consensus, damage);
            agree(catalog, consensus, damage.in(StoreDisks.CONSENSUS));
            return new StoreRecovery(catalog, messages, consensus);
        } catch (DamagedException e) {
            messages.close();
            throw e;
        }
    }

    /**
     * The ids of the queues and local replicas that have been deleted, so that their messages can be deleted too. An id
     * that the catalog has never recorded does not count as deleted, except in a directory of format version 1.
     */
    Set<Long> deletedQueues(List<Change> current) {
        Set<Long> deleted =
                new HashSet<>(catalog.isAdopted() ? messages.log().index().queues() : catalog.queues());
        Incarnation self = catalog.incarnation();
        deleted.removeAll(SiteIds.in(current, self == null ? null : self.node()));
        return deleted;
    }

    private static void agree(
            CatalogRecovery.Found catalog, SegmentRecovery messages, RaftRecovery.Found consensus, DamageHandler damage)
            throws DamagedException {
        if (catalog.isNew() && !(messages.isNew() && consensus.isNew())) {
            damage.in(StoreDisks.CATALOG)
                    .found(
                            Manifest.NAME,
                            0,
                            "all catalog files are missing, but other store files exist" + CatalogRecovery.WITH_ALL);
        } else if (messages.isNew() && catalog.generation() > 0) {
            damage.in(StoreDisks.MESSAGES)
                    .found(Manifest.NAME, 0, "all message files are missing, but the catalog exists");
        }
        if (!catalog.isAdopted()) {
            for (long queue : messages.log().index().queues()) {
                if (!catalog.queues().contains(queue)) {
                    explain(queue, messages, damage);
                }
            }
        }
    }

    /**
     * Checks that the Raft log belongs to the catalog's node, and that it exists if the catalog has applied entries
     * from it.
     */
    private static void agree(CatalogRecovery.Found catalog, RaftRecovery.Found consensus, DamageHandler damage)
            throws DamagedException {
        NodeId owner = consensus.owner();
        Incarnation node = catalog.incarnation();
        if (consensus.isNew() && catalog.appliedIndex() > 0) {
            damage.found(
                    Manifest.NAME,
                    0,
                    "all Raft log files are missing, but the catalog has applied entries from them"
                            + RaftRecovery.UNSAFE);
        } else if (owner != null && node != null && !owner.equals(node.node())) {
            damage.found(
                    Segment.name(consensus.generation()),
                    Segment.HEAD_BYTES,
                    "it is the log of node " + owner + ", but the catalog belongs to " + node.node()
                            + RaftRecovery.UNSAFE);
        }
    }

    /**
     * Reports damage if a queue that the catalog does not know has a message in the flushed part of the log, because
     * the catalog has then lost the queue. Messages beyond that part are no sign of damage: they reached the disk
     * before their queue's declaration, and were never confirmed as flushed.
     */
    private static void explain(long queue, SegmentRecovery messages, DamageHandler damage) throws DamagedException {
        Watermark first = messages.log().index().firstPlace(queue);
        if (first != null && first.compareTo(messages.flushed()) < 0) {
            damage.in(StoreDisks.MESSAGES)
                    .found(
                            Segment.name(first.number()),
                            first.end(),
                            "a message of queue " + queue + ", which the catalog has no record of");
        }
    }
}
