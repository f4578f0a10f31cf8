package io.jumpmq.store.catalog;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.SegmentScan;
import io.jumpmq.store.format.Watermark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads the catalog's files without changing them. */
public final class CatalogRecovery {
    /**
     * The end of the error message for a missing file. It names every kind of object, because recovery cannot tell what
     * the file held.
     */
    public static final String WITH_ALL =
            "; the queues, exchanges, bindings, users, permissions and policies recorded there are lost";

    private final Disk disk;
    private final List<String> names;
    private final DamageHandler damage;
    private final List<Recorded> changes = new ArrayList<>();
    private final Set<Long> queues = new HashSet<>();

    /**
     * The changes read so far of an incomplete decision. A decision is the atomic list of changes that one request
     * caused, and may span several records.
     */
    private final List<Recorded> undecided = new ArrayList<>();

    /**
     * Where the last decision's changes begin in the list of recovered changes, so that it can be retracted; -1 if the
     * previous record did not complete a decision, or is lost.
     */
    private int lastDecision = -1;

    /** The latest incarnation of each node. */
    private final Map<NodeId, Incarnation> started = new HashMap<>();

    /** Whether the catalog belongs to a cluster. */
    private boolean isShared;

    private long appliedIndex;

    /** A change, and where it was recorded. */
    public record Recorded(Change change, String file, long offset) {}

    /**
     * The result of the recovery.
     *
     * @param generation the number of the current snapshot and journal; 0 if nothing was recorded yet
     * @param isNew whether no catalog exists yet
     * @param isAdopted whether the files have format version 1, which had no manifest
     * @param queues the ids of all recorded queues, including deleted ones that may still have messages
     * @param incarnation the node's last incarnation; null if it is unknown
     * @param isShared whether the catalog belongs to a cluster
     * @param appliedIndex the last applied index of the Raft log; 0 if there is none
     */
    public record Found(
            long generation,
            boolean isNew,
            boolean isAdopted,
            List<Recorded> changes,
            Set<Long> queues,
            @Nullable Incarnation incarnation,
            boolean isShared,
            long appliedIndex) {
        public List<Change> plain() {
            return changes.stream().map(Recorded::change).toList();
        }

        /** This catalog, followed by the changes of a cluster's log up to an index. */
        public Found with(List<Recorded> later, long index) {
            List<Recorded> all = new ArrayList<>(changes);
            all.addAll(later);
            Set<Long> ids = new HashSet<>(queues);
            later.forEach(recorded -> ids.addAll(queueIds(recorded.change())));
            return new Found(generation, isNew, isAdopted, all, ids, incarnation, true, index);
        }
    }

    private CatalogRecovery(Disk disk, DamageHandler damage) throws IOException {
        this.disk = disk;
        this.names = disk.list();
        this.damage = damage;
    }

    /**
     * Reads the files.
     *
     * @param damage receives each problem that is found
     */
    public static Found read(Disk disk, DamageHandler damage) throws IOException {
        return new CatalogRecovery(disk, damage).read();
    }

    private Found read() throws IOException {
        long newest = names.stream().mapToLong(CatalogJournal::number).max().orElse(0);
        if (!names.contains(Manifest.NAME)) {
            return withoutManifest(newest);
        }
        Manifest manifest = damage.attempt(() -> Manifest.read(disk));
        if (manifest == null) {
            return found(newest, false, 0, Watermark.NOTHING);
        }
        Watermark flushed = Objects.requireNonNullElse(damage.attempt(() -> Watermark.read(disk)), Watermark.NOTHING);
        if (flushed.number() > manifest.last()) {
            damage.found(
                    Manifest.NAME,
                    0,
                    "it lists generation " + manifest.last() + ", but generation " + flushed.number() + " was flushed");
            return found(flushed.number(), false, 0, flushed);
        }
        return found(manifest.last(), false, manifest.snapshotBytes(), flushed);
    }

    private Found withoutManifest(long newest) throws IOException {
        if (newest == 0) {
            return new Found(0, true, false, List.of(), Set.of(), null, false, 0);
        }
        if (!Segment.areOfVersion1(disk, names, CatalogJournal::number)) {
            damage.found(Manifest.NAME, 0, "the manifest is missing, but data files exist");
        }
        long snapshot =
                names.stream().mapToLong(CatalogJournal::snapshotNumber).max().orElse(0);
        return found(snapshot, true, 0, Watermark.NOTHING);
    }

    private Found found(long generation, boolean isAdopted, long snapshotBytes, Watermark flushed) throws IOException {
        if (generation > 0) {
            String snapshot = CatalogJournal.snapshotName(generation);
            read(snapshot, generation, snapshotBytes, true);
            String journal = CatalogJournal.journalName(generation);
            if (!isAdopted || names.contains(journal)) {
                read(journal, generation, flushed.endIn(generation), false);
            }
        }
        return new Found(generation, false, isAdopted, changes, queues, incarnation(), isShared, appliedIndex);
    }

    /**
     * Reads the incarnation from the {@link IncarnationFile}. If that file is lost and the catalog knows only one node,
     * returns that node's last incarnation.
     */
    private @Nullable Incarnation incarnation() throws IOException {
        Incarnation its = null;
        if (names.contains(IncarnationFile.NAME)) {
            its = damage.attempt(() -> IncarnationFile.read(disk));
        } else if (!started.isEmpty()) {
            damage.found(IncarnationFile.NAME, 0, "the file is missing; it identified node " + started());
        }
        if (its == null) {
            return started.size() == 1 ? started.values().iterator().next() : null;
        }
        Incarnation recorded = started.get(its.node());
        boolean isKnown = recorded == null
                ? started.isEmpty() || isShared // A cluster's catalog may not list a new node yet.
                : its.equals(recorded) || recorded.endedBefore(its);
        if (!isKnown) {
            damage.found(
                    IncarnationFile.NAME, 0, "it identifies node " + its + ", but the catalog belongs to " + started());
        }
        return isKnown || recorded == null ? its : recorded;
    }

    private String started() {
        return started.values().stream().map(Incarnation::toString).collect(Collectors.joining(" or "));
    }

    /**
     * Reads a file's records.
     *
     * @param end the offset up to which the file must have valid records
     * @param isWhole whether the file ends with its last record, as a snapshot does
     */
    private void read(String name, long generation, long end, boolean isWhole) throws IOException {
        if (!names.contains(name)) {
            damage.found(name, 0, "the file is missing" + WITH_ALL);
            return;
        }
        try (Disk.File file = disk.open(name)) {
            damage.attempt(() -> Segment.checkHead(file, generation));
            if (isWhole && end > 0 && file.size() != end) {
                damage.found(
                        name,
                        Math.min(file.size(), end),
                        "it has " + file.size() + " bytes, expected " + end + lost(file.size(), end));
            }
            SegmentScan scan = new SegmentScan(file, generation, Segment.HEAD_BYTES, file.size());
            boolean more;
            do {
                while (scan.next()) {
                    record(name, scan);
                }
                boolean isEnd =
                        isWhole ? scan.offset() >= file.size() : scan.offset() >= end && !scan.isMoreKnownFlushed();
                if (isEnd) {
                    return;
                }
                long from = scan.offset();
                more = scan.skip();
                lastDecision = -1;
                undecided.clear();
                damage.found(
                        name,
                        from,
                        "corrupt or missing record in flushed data"
                                + lost(from, more ? scan.nextOffset() : Math.max(end, from)));
            } while (more);
        }
    }

    /** Describes the loss of a range. Which objects it held is unknown. */
    private static String lost(long from, long to) {
        return from >= to
                ? ""
                : "; queues, exchanges, bindings, users, permissions or policies recorded from offset " + from + " to "
                        + to + " are lost";
    }

    /** Reads one record of a decision. The changes take effect only with the decision's last record. */
    private void decision(String name, SegmentScan scan) throws IOException {
        List<Change> part = Records.changes(scan.buffer(), scan.payloadAt(), scan.length());
        if (part == null) {
            damage.found(name, scan.offset(), "invalid record of metadata changes");
            return;
        }
        part.forEach(change -> undecided.add(new Recorded(change, name, scan.offset())));
        if (scan.type() == Records.DECIDED) {
            lastDecision = changes.size();
            undecided.forEach(this::found);
            undecided.clear();
        }
    }

    private void retract(String name, long offset) throws IOException {
        if (lastDecision < 0) {
            damage.found(name, offset, "a rollback record has no preceding change");
            return;
        }
        changes.subList(lastDecision, changes.size()).clear();
        lastDecision = -1;
    }

    private static Set<Long> queueIds(Change change) {
        if (change instanceof Change.QueueDeclared declared) {
            return Set.of(declared.id());
        }
        return change instanceof Change.Placement placed ? placed.sites() : Set.of();
    }

    private void found(Recorded one) {
        queues.addAll(queueIds(one.change()));
        if (one.change() instanceof Change.NodeStarted start) {
            started.put(start.node().node(), start.node());
        } else if (one.change() instanceof Change.ClusterFounded) {
            isShared = true;
        } else if (one.change() instanceof Change.LogApplied applied) {
            appliedIndex = applied.index();
        }
        changes.add(one);
    }

    private void record(String name, SegmentScan scan) throws IOException {
        switch (scan.type()) {
            case Records.CHANGE -> {
                Change change = ChangeCodec.decode(scan.buffer().slice(scan.payloadAt() + 1, scan.length() - 1));
                if (change == null) {
                    damage.found(name, scan.offset(), "invalid metadata change");
                    return;
                }
                lastDecision = -1;
                found(new Recorded(change, name, scan.offset()));
            }
            case Records.DECIDING, Records.DECIDED -> decision(name, scan);
            case Records.RETRACTED -> retract(name, scan.offset());
            case Records.QUEUE_DELETED -> queues.add(scan.buffer().getLong(scan.payloadAt() + 1));
            case Records.FLUSHED -> {}
            default -> damage.found(name, scan.offset(), "unknown record type " + scan.type());
        }
    }
}
