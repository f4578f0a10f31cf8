package io.jumpmq.store.repair;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.LogReplay;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.StoreRecovery;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.catalog.CatalogRecovery.Recorded;
import io.jumpmq.store.raft.RaftRecovery;
import io.jumpmq.store.repair.RecoveryPlan.Holding;
import io.jumpmq.store.repair.RecoveryPlan.Part;
import io.jumpmq.text.Amounts;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;

/**
 * The end of a member's Raft log that its catalog lacks. A member flushes an entry before the cluster answers it, but
 * flushes the catalog's journal only later. So a node that leaves its cluster must apply these entries first.
 *
 * <p>The log does not record which entries were committed. All are applied, as they would be if this node were elected:
 * an entry that was not committed belongs to a request whose outcome its client has never learned.
 *
 * @param found the directory as it would be with these entries in its catalog
 * @param notes what the operator must know about these entries, one line each
 */
record LogTail(StoreRecovery found, List<String> notes) {
    /** Applies as many entries as possible. The catalog's own changes must be complete. */
    static LogTail applied(StoreRecovery found, NodeId node, LogReplay replay) {
        CatalogRecovery.Found catalog = found.catalog();
        RaftRecovery.Found log = found.consensus();
        NavigableMap<Long, List<Change>> byIndex =
                replay.run(new Incarnation(node, 0), catalog.plain(), log.snapshot(), log.entries());
        if (byIndex.isEmpty()) {
            return leftOut(found);
        }
        List<String> notes = new ArrayList<>();
        long uncertain = byIndex.tailMap(log.snapshotIndex(), false).values().stream()
                .filter(changes -> !changes.stream().allMatch(StoreRepair::isOfCluster))
                .count();
        if (uncertain > 0) {
            notes.add("The consensus log has " + entries(uncertain) + " with changes that this node had not stored yet."
                    + " It cannot tell whether the cluster had committed them, and keeps them. So a request that failed"
                    + " or got no answer may take effect.");
        }
        List<Change> changes = new ArrayList<>();
        byIndex.values().forEach(changes::addAll);
        notes.addAll(missingTypes(changes));
        changes.addAll(keptMessages(found, node, with(found, changes, byIndex.lastKey()), notes));
        StoreRecovery whole = with(found, changes, byIndex.lastKey());
        notes.addAll(leftOut(whole).notes);
        return new LogTail(whole, List.copyOf(notes));
    }

    /** Applies no entry. */
    static LogTail leftOut(StoreRecovery found) {
        long left = found.consensus().lastIndex() - found.catalog().appliedIndex();
        return new LogTail(
                found,
                left <= 0
                        ? List.of()
                        : List.of(
                                "The consensus log ends with " + entries(left) + " that cannot be applied to this"
                                        + " node's definitions. Any changes there are lost, even if the cluster had committed them."));
    }

    private static String entries(long count) {
        return count + " " + Amounts.plural(count, "entry");
    }

    /** An offline command loads no plugin, so it refuses the declarations of their exchange types. */
    private static List<String> missingTypes(List<Change> changes) {
        List<String> notes = new ArrayList<>();
        for (Change change : changes) {
            Change.Refusal refusal = change instanceof Change.RequestDecided decided ? decided.refusal() : null;
            if (refusal != null && refusal.reply() == ReplyCode.COMMAND_INVALID) {
                notes.add("A request in the consensus log is refused here: " + refusal.text()
                        + ". If a plugin provides that type, repeat the request and its bindings after the start.");
            }
        }
        return notes.stream().distinct().toList();
    }

    /**
     * Returns placements that keep this node's messages of each queue that the entries take away from it, because the
     * nodes that were to keep them are gone. Adds a note for each queue that the entries delete with messages.
     */
    private static List<Change> keptMessages(
            StoreRecovery before, NodeId node, StoreRecovery after, List<String> notes) {
        Catalog later = new CatalogReplay(after.catalog().changes()).catalog();
        List<Change> placements = new ArrayList<>();
        for (QueueRecord queue :
                RecoveryPlan.durableQueues(new CatalogReplay(before.catalog().changes()).catalog())) {
            Holding held = Holding.of(queue, node);
            if (held.part() == Part.NONE) {
                continue;
            }
            VirtualHost vhost = later.vhost(queue.vhost());
            QueueRecord same = vhost == null ? null : vhost.queue(queue.name());
            if (same != null && same.id() == queue.id()) {
                Holding left = Holding.of(same, node);
                if (left.part() == Part.NONE || left.storeId() != held.storeId()) {
                    QueueSite site = new QueueSite(Incarnation.UNKNOWN, held.storeId());
                    placements.add(new Change.QueuePlaced(queue.vhost(), queue.name(), site, null));
                }
            } else if (held.messagesIn(before) > 0) {
                notes.add("The consensus log deletes queue '" + queue.name() + "' in vhost '" + queue.vhost()
                        + "', with the messages that this node still has (" + held.messagesIn(before) + ").");
            }
        }
        return placements;
    }

    private static StoreRecovery with(StoreRecovery found, List<Change> changes, long appliedIndex) {
        String journal = CatalogJournal.journalName(found.catalog().generation());
        List<Recorded> recorded =
                changes.stream().map(change -> new Recorded(change, journal, 0)).toList();
        return new StoreRecovery(found.catalog().with(recorded, appliedIndex), found.messages(), found.consensus());
    }
}
