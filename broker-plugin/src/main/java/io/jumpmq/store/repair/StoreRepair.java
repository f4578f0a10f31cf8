package io.jumpmq.store.repair;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueMove;
import io.jumpmq.broker.catalog.QueueSite;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.StoreRecovery;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.CatalogRecovery.Recorded;
import io.jumpmq.store.catalog.IncarnationFile;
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
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes a store's files anew without what cannot be read. Old files are kept beside the new ones. It may be broken off at any moment and
 * begun again.
 */
final class StoreRepair {
    /** The next start makes a journal anew. */
    private static final long JOURNAL_STEP = 4096;

    private final StoreDisks disks;

    private final StoreRecovery found;

    StoreRepair(StoreDisks disks, StoreRecovery found) {
        this.disks = disks;

        this.found = found;
    }

    /**
     * Writes segments anew, and what says which there are.
     *
     * @param damaged names of files with something wrong
     */
    void messages(Collection<String> damaged) throws IOException {
        NavigableMap<Long, Segment> segments = new TreeMap<>();
        found.messages().log().segments().all().forEach(segment -> segments.put(segment.number, segment));
        Set<Long> missing = new HashSet<>();
        damaged.stream()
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
                end = segment.end;
                moved = false;
            }
            last = number;
        }
        new Watermark(last, end).create(disks.messages());
        new Manifest(all.isEmpty() ? 1 : last - all.size() + 1, last, 0).create(disks.messages());
    }

    /** A segment with the records that can be read, at the places where they come to lie now; its end. */
    private long rewrite(long number, @Nullable Segment segment, byte[] start) throws IOException {
        List<byte[]> payloads = new ArrayList<>();
        payloads.add(start);
        if (segment != null) {
            keep(disks.messages(), segment.file.name());
            salvage(segment, payloads);
        }
        ByteBuffer content = Segment.content(number, payloads);
        disks.messages().delete(SegmentSummary.name(number));
        disks.messages().replace(Segment.name(number), content);
        return content.limit();
    }

    private static void salvage(Segment segment, List<byte[]> into) throws IOException {
        long size = segment.file.size();
        long to = segment.end > Segment.HEAD_BYTES ? Math.min(segment.end, size) : size;
        SegmentScan scan = new SegmentScan(segment.file, segment.number, Segment.HEAD_BYTES, to);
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

    /** It tells where the one before it ends; its first record keeps its size. */
    private void moveStart(Segment segment, byte[] start) throws IOException {
        segment.file.write(Records.encode(List.of(start), segment.number, Segment.HEAD_BYTES), Segment.HEAD_BYTES);
        segment.file.flush();
    }

    /**
     * Begins a new generation of the catalog with what can be made again. Messages whose queue is not known come into one
     * of their own.
     *
     * @return what was given up with what could not be read, and what was made in its place
     */
    List<Finding> catalog() throws IOException {
        return catalog(found.catalog().changes(), found.catalog().incarnation());
    }

    /**
     * The same. A node of a cluster leaves it, for what it has lost others hold it to: it is a new node then, on its own, and keeps the
     * queues that were at home on it.
     */
    List<Finding> catalogAlone() throws IOException {
        if (!found.catalog().isShared() && found.consensus().isNew()) {
            return catalog();
        }
        NodeId before = before();
        List<Finding> told = new ArrayList<>(catalog(
                found.catalog().changes().stream()
                        .filter(recorded -> !isOfCluster(recorded.change()))
                        .map(recorded -> atHome(recorded, before))
                        .toList(),
                Incarnation.ofNewNode()));
        for (String name : disks.consensus().list()) {
            if (!name.contains(Disk.DAMAGED_SUFFIX)) {
                keep(disks.consensus(), name);
                disks.consensus().delete(name);
            }
        }
        told.add(new Finding(
                "catalog/" + IncarnationFile.NAME,
                0,
                "this is now a new standalone node; remove the old node" + (before == null ? "" : " " + before)
                        + " with 'jumpmq cluster forget'",
                Effect.HARMLESS));
        return told;
    }

    /** Which node it was; null: nobody knows. */
    private @Nullable NodeId before() {
        Incarnation incarnation = found.catalog().incarnation();
        return incarnation == null ? found.consensus().owner() : incarnation.node();
    }

    private static boolean isOfCluster(Change change) {
        return change instanceof Change.NodeStarted
                || change instanceof Change.ClusterFounded
                || change instanceof Change.MemberPut
                || change instanceof Change.MemberRemoved
                || change instanceof Change.CatalogVersionRaised
                || change instanceof Change.Diverged
                || change instanceof Change.LogApplied
                || change instanceof Change.RequestDecided;
    }

    /** A queue of the node that this was is one of the node that it will be. */
    private static Recorded atHome(Recorded recorded, @Nullable NodeId before) {
        if (recorded.change() instanceof Change.QueuePlaced placed) {
            return new Recorded(atHome(placed, before), recorded.file(), recorded.offset());
        }
        return recorded.change() instanceof Change.QueueDeclared queue
                        && (before == null || queue.home().node().equals(before))
                ? new Recorded(queue.at(Incarnation.UNKNOWN), recorded.file(), recorded.offset())
                : recorded;
    }

    /** Of one that was moving, the node keeps what it has. */
    private static Change atHome(Change.QueuePlaced placed, @Nullable NodeId before) {
        QueueMove move = placed.move();
        QueueSite site = move != null && move.from().node().node().equals(before) ? move.from() : placed.home();
        boolean isHere = before == null || site.node().node().equals(before);
        return new Change.QueuePlaced(
                placed.vhost(), placed.name(), isHere ? new QueueSite(Incarnation.UNKNOWN, site.id()) : site, null);
    }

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
        Watermark.NOTHING.create(disks.catalog());
        Manifest.EMPTY.create(disks.catalog());
        if (incarnation != null) {
            IncarnationFile.create(disks.catalog(), incarnation);
        }
        CatalogJournal journal = new CatalogJournal(disks.catalog(), newest, JOURNAL_STEP);
        journal.snapshot(replay.catalog().snapshot(), Set.of());
        journal.close();
        return told;
    }

    /** The ids of queues that have messages, and of which the catalog has never heard. */
    private List<Long> messagesOfUnknown() {
        return found.messages().log().index().queues().stream()
                .filter(queue -> !found.catalog().queues().contains(queue))
                .filter(queue -> found.messages().log().index().firstPlace(queue) != null)
                .sorted()
                .toList();
    }

    /** Keeps a file as it is, beside what an earlier repair, or a beginning of this one, has kept of it. */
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
