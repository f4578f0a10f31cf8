package io.jumpmq.store.repair;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.SiteIds;
import io.jumpmq.broker.catalog.log.LogReplay;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.Lineage;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.StoreRecovery;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.CatalogRecovery.Recorded;
import io.jumpmq.store.catalog.IncarnationFile;
import io.jumpmq.store.catalog.LeavingMark;
import io.jumpmq.store.catalog.LostDataMark;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.SegmentScan;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.messages.SegmentSummary;
import io.jumpmq.store.repair.StoreInspection.Effect;
import io.jumpmq.store.repair.StoreInspection.Finding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites a store's files without their unreadable parts, and keeps the originals beside them. A repair may be
 * interrupted at any point and run again.
 */
final class StoreRepair {
    /**
     * The preallocated space of a repaired catalog's journal. Little is needed, because the next start creates a new
     * journal.
     */
    private static final long JOURNAL_STEP = 4096;

    private static final String CATALOG_PREFIX = StoreDisks.CATALOG + "/";
    private static final String MESSAGES_PREFIX = StoreDisks.MESSAGES + "/";

    private final StoreDisks disks;

    private final StoreRecovery found;

    StoreRepair(StoreDisks disks, StoreRecovery found) {
        this.disks = disks;

        this.found = found;
    }

    /**
     * Repairs all damage that an inspection has found.
     *
     * @return any further data that was lost, and the objects that were created as replacements
     */
    List<Finding> run(List<Finding> findings, LogReplay replay) throws IOException {
        List<Finding> segments = ofSegments(findings);
        boolean isLeaving = new LeavingMark(disks.catalog()).isSet();
        boolean isMember = isMember();

        if (isMember && segments.size() == findings.size() && !hasLostDeclarations()) {
            // Set the LostDataMark first, because nothing else shows that data was lost once the segments are repaired.
            LostDataMark.set(disks.catalog());
            rewriteCatalog(disks.catalog(), found);
            messages(segments);
            return List.of(new Finding(
                    "catalog/" + LostDataMark.NAME,
                    0,
                    "start the node as usual: its replicas of quorum queues will catch up from the other nodes",
                    Effect.HARMLESS));
        }
        if (!isMember) {
            messages(segments);
            return catalog(found.catalog().changes(), found.catalog().incarnation());
        }
        LogTail tail = tail(findings, replay);
        if (!isLeaving) {
            LeavingMark.set(disks.catalog(), adviceAfterLeaving(), NodeId.random());
        }
        List<Finding> told = new ArrayList<>();
        tail.notes().forEach(note -> told.add(new Finding("consensus/" + Manifest.NAME, 0, note, Effect.HARMLESS)));
        told.addAll(leave(tail, segments));
        return told;
    }

    private static List<Finding> ofSegments(List<Finding> findings) {
        return findings.stream()
                .filter(finding -> finding.file().startsWith(MESSAGES_PREFIX))
                .toList();
    }

    /** Whether the directory belongs to a cluster node, or to one whose conversion to a standalone node was interrupted. */
    boolean isMember() throws IOException {
        return new LeavingMark(disks.catalog()).isSet()
                || found.catalog().isShared()
                || !found.consensus().isNew();
    }

    RecoveryPlan plan(List<Finding> findings, LogReplay replay) throws IOException {
        return RecoveryPlan.of(tail(findings, replay), before());
    }

    /** Continues the catalog with the Raft log, unless an interrupted run has done so or the catalog has lost changes. */
    private LogTail tail(List<Finding> findings, LogReplay replay) throws IOException {
        NodeId node = before();
        List<String> damaged = findings.stream()
                .map(Finding::file)
                .filter(file -> file.startsWith(CATALOG_PREFIX))
                .map(file -> file.substring(CATALOG_PREFIX.length()))
                .toList();
        // An interrupted run may have written the new catalog, but neither the new identity nor the manifest.
        boolean isRewritten = new LeavingMark(disks.catalog()).isSet()
                && !found.catalog().isShared()
                && damaged.contains(Manifest.NAME);
        if (isRewritten || node == null || !node.equals(found.consensus().owner())) {
            return new LogTail(found, List.of());
        }
        boolean hasLostChanges =
                found.catalog().isNew() || damaged.stream().anyMatch(name -> CatalogJournal.number(name) > 0);
        return hasLostChanges ? LogTail.leftOut(found) : LogTail.applied(found, node, replay);
    }

    private List<Finding> leave(LogTail tail, List<Finding> segments) throws IOException {
        messages(segments);
        return new StoreRepair(disks, tail.found()).catalogAlone();
    }

    /** As {@link #run}, but a cluster node becomes a standalone node even if nothing is damaged. */
    List<Finding> recover(List<Finding> findings, LogReplay replay) throws IOException {
        LogTail tail = tail(findings, replay);
        LeavingMark.set(
                disks.catalog(),
                "Start this node first and without --join or cluster_formation settings: it founds a new cluster. Then start new nodes with empty"
                        + " data directories and --join; quorum queues get new replicas by themselves."
                        + " If you only want its messages, start it without the cluster options instead.",
                recoveredIdentity(RecoveryPlan.of(tail, before()).cluster()));
        return leave(tail, ofSegments(findings));
    }

    /** An interrupted recovery may have erased the cluster's id, but has left the identity in its mark. */
    private NodeId recoveredIdentity(@Nullable UUID cluster) throws IOException {
        if (cluster != null) {
            return Lineage.recoveredFrom(cluster);
        }
        return new LeavingMark(disks.catalog()).isSet() ? LeavingMark.identity(disks.catalog()) : NodeId.random();
    }

    /**
     * Whether the catalog has lost a queue's declaration: flushed messages belong to a queue id above the highest that
     * it knows. An unknown lower id belongs to a deleted queue.
     */
    private boolean hasLostDeclarations() {
        long highest = new CatalogReplay(found.catalog().changes()).catalog().highestQueueId();
        return messagesOfUnknown().stream()
                .filter(queue -> queue > highest)
                .map(found.messages().log().index()::firstPlace)
                .anyMatch(first ->
                        first != null && first.compareTo(found.messages().flushed()) < 0);
    }

    /**
     * Writes the recovered catalog, unchanged, as a new snapshot. The next start deletes the messages of queues that
     * are not in it.
     */
    static void rewriteCatalog(Disk disk, StoreRecovery found) throws IOException {
        CatalogJournal journal = CatalogJournal.open(disk, found.catalog(), JOURNAL_STEP);
        try {
            journal.snapshot(
                    found.catalog().plain(), queuesBeyond(found, found.catalog().plain()));
        } finally {
            journal.close();
        }
    }

    /** The queue ids that are in the message log's index, but not in this catalog. */
    private static Set<Long> queuesBeyond(StoreRecovery found, List<Change> catalog) {
        Set<Long> beyond = new HashSet<>(found.messages().log().index().queues());
        beyond.removeAll(SiteIds.in(catalog));
        return beyond;
    }

    /**
     * Rewrites the damaged segments and the manifest.
     *
     * @param findings the findings in the message log
     */
    private void messages(List<Finding> findings) throws IOException {
        List<String> damaged = findings.stream().map(StoreRepair::messageFile).toList();
        NavigableMap<Long, Segment> segments = new TreeMap<>();
        found.messages().log().segments().all().forEach(segment -> segments.put(segment.number, segment));
        if (!segments.isEmpty() && !damaged.contains(Segment.name(segments.lastKey()))) {
            found.messages().flushTail(); // The repair will record this data as flushed.
        }
        Set<Long> missing = new HashSet<>();
        // Only a refusal reports a missing segment. A quarantined message names the segment that it came from, which
        // compaction may have deleted since.
        findings.stream()
                .filter(finding -> finding.effect() == Effect.REFUSED)
                .map(StoreRepair::messageFile)
                .map(Segment::number)
                .filter(number -> number > 0 && !segments.containsKey(number))
                .forEach(missing::add);
        Set<Long> all = new HashSet<>(segments.keySet());
        all.addAll(missing);
        long last = 0;
        long end = 0;
        boolean moved = false;
        for (long number : all.stream().sorted().toList()) {
            Segment segment = segments.get(number);
            boolean follows = number == last + 1;
            byte[] start = Records.payload(Records.START, follows ? last : 0, follows ? end : 0);
            if (segment == null || damaged.contains(segment.file.name())) {
                end = rewrite(number, segment, start);
                moved = true;
            } else {
                if (moved) {
                    moveStart(segment, start);
                }
                end = segment.end();
                moved = false;
            }
            last = number;
        }
        new Watermark(last, end).create(disks.messages());
        new Manifest(all.isEmpty() ? 1 : last - all.size() + 1, last, 0).create(disks.messages());
    }

    private static String messageFile(Finding finding) {
        return finding.file().substring(MESSAGES_PREFIX.length());
    }

    /** Rewrites a segment with only its readable records, at new offsets, and returns its new end. */
    private long rewrite(long number, @Nullable Segment segment, byte[] start) throws IOException {
        List<byte[]> payloads = new ArrayList<>();
        payloads.add(start);
        if (segment != null) {
            keep(disks.messages(), segment.file.name());
            salvage(segment, payloads);
        }
        ByteBuffer content = Segment.content(number, segment == null ? 0 : segment.secret, payloads);
        disks.messages().delete(SegmentSummary.name(number));
        disks.messages().replace(Segment.name(number), content);
        return content.limit();
    }

    private static void salvage(Segment segment, List<byte[]> into) throws IOException {
        long size = segment.file.size();
        long to = segment.end() > Segment.HEAD_BYTES ? Math.min(segment.end(), size) : size;
        SegmentScan scan = segment.scan(Segment.HEAD_BYTES, to);
        do {
            while (scan.next()) {
                byte type = scan.type();
                boolean makesSense = !RecordFormatter.what(
                                scan.buffer(), scan.payloadAt(), scan.length(), queue -> "queue " + queue)
                        .isEmpty();
                if (makesSense && type != Records.START && type != Records.FLUSHED && type != Records.STOPPED) {
                    byte[] payload = new byte[scan.length()];
                    scan.buffer().get(scan.payloadAt(), payload);
                    into.add(payload);
                }
            }
        } while (scan.skip());
    }

    /**
     * Overwrites a segment's first record, which says where the previous segment ends, after that segment was
     * rewritten. The record's size does not change.
     */
    private void moveStart(Segment segment, byte[] start) throws IOException {
        segment.file.write(Records.encode(List.of(start), segment.salt(), Segment.HEAD_BYTES), Segment.HEAD_BYTES);
        segment.file.flush();
    }

    /**
     * Turns a cluster member into a standalone node with a new identity, if it has lost part of its catalog or Raft
     * log, or its catalog has diverged from the cluster's. It cannot safely remain a member, because its peers assume
     * that it has the same data as they do. The node keeps its queues and replicas, and takes over the other nodes'
     * queues without their messages.
     */
    private List<Finding> catalogAlone() throws IOException {
        disks.catalog().delete(LostDataMark.NAME);
        NodeId before = before();
        List<Finding> told = new ArrayList<>(catalog(
                found.catalog().changes().stream()
                        .filter(recorded -> !isOfCluster(recorded.change()))
                        .map(recorded -> atHome(recorded, before))
                        .toList(),
                new Incarnation(LeavingMark.identity(disks.catalog()), 1)));
        for (String name : disks.consensus().list()) {
            if (!name.contains(Disk.DAMAGED_SUFFIX)) {
                keep(disks.consensus(), name);
                disks.consensus().delete(name);
            }
        }
        told.add(new Finding(
                "catalog/" + IncarnationFile.NAME, 0, LeavingMark.advice(disks.catalog()), Effect.HARMLESS));
        new LeavingMark(disks.catalog()).clear();
        return told;
    }

    private String adviceAfterLeaving() {
        NodeId before = before();
        boolean hasDiverged = found.catalog().plain().stream().anyMatch(Change.Diverged.class::isInstance);
        String onlyHere = hasDiverged ? "all its queues, which the cluster may lack" : "its classic queues";
        return "this is now a new standalone node; remove the old node" + (before == null ? "" : " " + before)
                + " with 'jumpmq cluster forget'. To rejoin, save the messages of " + onlyHere + ", then run"
                + " 'jumpmq cluster join HOST:PORT --discard'; quorum queues get new replicas by themselves";
    }

    /** The node's identity before the repair; null if it is unknown. */
    private @Nullable NodeId before() {
        Incarnation incarnation = found.catalog().incarnation();
        return incarnation == null ? found.consensus().owner() : incarnation.node();
    }

    static boolean isOfCluster(Change change) {
        return change instanceof Change.NodeStarted
                || change instanceof Change.ClusterFounded
                || change instanceof Change.MemberPut
                || change instanceof Change.MemberRemoved
                || change instanceof Change.NodeTagged
                || change instanceof Change.CatalogVersionRaised
                || change instanceof Change.AvailabilityChanged
                || change instanceof Change.LeaderElected
                || change instanceof Change.Diverged
                || change instanceof Change.LogApplied
                || change instanceof Change.RequestDecided;
    }

    /** Reassigns a queue to the node's new identity. */
    private static Recorded atHome(Recorded recorded, @Nullable NodeId before) {
        if (recorded.change() instanceof Change.QueuePlaced placed) {
            return new Recorded(atHome(placed, before), recorded.file(), recorded.offset());
        } else if (recorded.change() instanceof Change.ReplicasChanged changed) {
            return new Recorded(atHome(changed, before), recorded.file(), recorded.offset());
        }
        return recorded.change() instanceof Change.QueueDeclared queue
                ? new Recorded(queue.at(Incarnation.UNKNOWN), recorded.file(), recorded.offset())
                : recorded;
    }

    /** Converts a replica set into the placement of an unreplicated queue that uses this node's replica. */
    private static Change atHome(Change.ReplicasChanged changed, @Nullable NodeId before) {
        Replica own = before == null ? null : changed.replicas().replicaOn(before);
        QueueSite site = own == null ? changed.replicas().site() : new QueueSite(Incarnation.UNKNOWN, own.storeId());
        return atHome(new Change.QueuePlaced(changed.vhost(), changed.name(), site, null), before);
    }

    /**
     * Reassigns a queue's placement to the node's new identity. A move of the queue between nodes is cancelled; if the
     * queue was moving away from this node, it stays here.
     */
    private static Change atHome(Change.QueuePlaced placed, @Nullable NodeId before) {
        QueueMove move = placed.move();
        QueueSite site = move != null && move.from().node().node().equals(before) ? move.from() : placed.home();
        return new Change.QueuePlaced(
                placed.vhost(), placed.name(), new QueueSite(Incarnation.UNKNOWN, site.id()), null);
    }

    /**
     * Writes a new snapshot from the changes that can still be applied. A queue is created for each queue id that has
     * messages but no declaration.
     */
    private List<Finding> catalog(List<Recorded> changes, @Nullable Incarnation incarnation) throws IOException {
        CatalogReplay replay = new CatalogReplay(changes);
        List<Finding> told = new ArrayList<>();
        for (Change change : replay.restore(messagesOfUnknown())) {
            told.add(new Finding(
                    "catalog/" + Manifest.NAME, 0, "created to replace lost data: " + change, Effect.HARMLESS));
        }
        replay.refused()
                .forEach((recorded, why) -> told.add(new Finding(
                        "catalog/" + recorded.file(),
                        recorded.offset(),
                        "discarded because it depends on lost data: " + why,
                        Effect.HARMLESS)));
        long newest = found.catalog().generation();
        for (String name : disks.catalog().list()) {
            if (CatalogJournal.number(name) > 0) {
                newest = Math.max(newest, CatalogJournal.number(name));
                keep(disks.catalog(), name);
            }
        }
        List<Change> snapshot = replay.catalog().snapshotWithHistories();
        Set<Long> deleted = queuesBeyond(found, snapshot);
        deleted.retainAll(deletedQueues());
        long next = newest + 1;
        Manifest manifest = CatalogJournal.writeGeneration(disks.catalog(), next, snapshot, deleted);
        // The order matters if the repair is interrupted. Once the watermark names the new generation, recovery reads
        // that generation, so the old identity is no longer needed to find this node's queues. Until the manifest names
        // it too, recovery reports damage, so the node cannot start with the new catalog and the old identity.
        new Watermark(next, Segment.HEAD_BYTES).create(disks.catalog());
        if (incarnation != null) {
            IncarnationFile.create(disks.catalog(), incarnation);
        }
        manifest.create(disks.catalog());
        CatalogJournal.deleteOtherGenerations(disks.catalog(), next);
        return told;
    }

    /** The ids of queues whose deletion the catalog has recorded, even if the message log has lost it. */
    private Set<Long> deletedQueues() {
        // SiteIds reads snapshots, and would overlook a deletion among the recorded changes.
        CatalogReplay replay = new CatalogReplay(found.catalog().changes());
        replay.restore(List.of());
        List<Change> discarded =
                replay.refused().keySet().stream().map(Recorded::change).toList();
        Set<Long> deleted = new HashSet<>(found.catalog().queues());
        deleted.removeAll(SiteIds.in(replay.catalog().snapshot()));
        deleted.removeAll(SiteIds.in(discarded));
        return deleted;
    }

    /** The ids of queues that have messages but no record in the catalog. */
    private List<Long> messagesOfUnknown() {
        return found.messages().log().index().queues().stream()
                .filter(queue -> !found.catalog().queues().contains(queue))
                .filter(queue -> found.messages().log().index().firstPlace(queue) != null)
                .sorted()
                .toList();
    }

    /** Saves a copy of a damaged file, without overwriting a copy from an earlier or interrupted repair. */
    private static void keep(Disk disk, String name) throws IOException {
        ByteBuffer content = disk.read(name);
        List<String> files = disk.list();
        String kept = name + Disk.DAMAGED_SUFFIX;
        for (int copy = 2; files.contains(kept); copy++) {
            if (disk.read(kept).equals(content)) {
                return;
            }
            kept = name + Disk.DAMAGED_SUFFIX + "." + copy;
        }
        disk.replace(kept, content);
    }
}
