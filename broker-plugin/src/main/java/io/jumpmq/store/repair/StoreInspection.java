package io.jumpmq.store.repair;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.LogReplay;
import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.StoreRecovery;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.FileFailure;
import io.jumpmq.store.disk.StoreLock;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.SegmentScan;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.QueueIndex;
import io.jumpmq.store.messages.SegmentSummary;
import io.jumpmq.store.raft.NewAddressMark;
import io.jumpmq.store.raft.RestoreMark;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Inspects a data directory that no server is using. It reports the contents, any damage, and how a starting node would
 * react to that damage. It reads the files as startup does, and then also the records that startup skips.
 */
public final class StoreInspection implements AutoCloseable {
    /** The most bytes of a damaged record that are examined. */
    private static final int MAX_GUESS = 1 << 16;

    private final Closeable lock;
    private final StoreDisks disks;

    private final Disk messages;

    private StoreInspection(Closeable lock, StoreDisks disks) {
        this.lock = lock;
        this.disks = disks;

        this.messages = disks.messages();
    }

    /** How a starting node reacts to a piece of damage. */
    public enum Effect {
        /** The server refuses to start. */
        REFUSED,
        /** The server starts, and reports and quarantines the affected message. */
        SET_ASIDE,
        /** The server starts, and no message is affected. */
        HARMLESS
    }

    /**
     * One piece of damage.
     *
     * @param file the file's name, relative to the data directory
     * @param offset the offset in that file
     */
    public record Finding(String file, long offset, String what, Effect effect) {}

    /**
     * The result of an inspection.
     *
     * @param live the number of messages that are not deleted, by queue
     * @param names the queue names, by id
     */
    public record Report(
            List<Finding> findings,
            int files,
            long bytes,
            long records,
            Map<Long, Long> live,
            Map<Long, String> names) {
        public boolean isGood() {
            return findings.isEmpty();
        }

        /** Whether a server would start. */
        public boolean starts() {
            return findings.stream().noneMatch(finding -> finding.effect() == Effect.REFUSED);
        }
    }

    /** Receives a description of each record. */
    public interface Reader {
        void record(String file, long offset, int size, String type, String what) throws IOException;
    }

    /**
     * Opens a directory.
     *
     * @throws IOException when it cannot be read, or a server uses it
     */
    public static StoreInspection open(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new IOException("there is no store in " + directory + ": not a directory");
        }
        if (!Files.isReadable(directory) || !Files.isExecutable(directory)) {
            throw FileFailure.of(directory, "read", new AccessDeniedException(directory.toString()));
        }
        if (!Files.exists(directory.resolve("messages")) && !Files.exists(directory.resolve("catalog"))) {
            throw new IOException(
                    "there is no store in " + directory + ": it has no 'messages' or 'catalog' directory");
        }
        StoreLock lock = StoreLock.take(directory, "run this command on a copy");
        return new StoreInspection(lock, StoreDisks.of(directory));
    }

    /** As {@link #open(Path)}, for the given disks, which may be simulated. */
    public static StoreInspection open(Closeable lock, StoreDisks disks) {
        return new StoreInspection(lock, disks);
    }

    /** Reads and verifies all files. */
    public Report check() throws IOException {
        return dump((file, offset, size, type, what) -> {});
    }

    /** Reads all files, and passes each record to the reader. */
    public Report dump(Reader reader) throws IOException {
        try (Look look = new Look(reader)) {
            return look.report();
        }
    }

    /**
     * Rewrites each damaged file without its unreadable parts, and keeps the original beside it. A cluster member whose
     * catalog or Raft log is damaged, or whose catalog has diverged, becomes a standalone node.
     *
     * @param replay decides the end of such a member's Raft log
     * @return the findings of {@link #check}, followed by the repair's own reports, such as further losses and the
     *     objects that it created
     */
    public List<Finding> repair(LogReplay replay) throws IOException {
        try (Look look = new Look((file, offset, size, type, what) -> {})) {
            List<Finding> findings = new ArrayList<>(look.report().findings());
            if (!findings.isEmpty()) {
                findings.addAll(new StoreRepair(disks, look.found).run(findings, replay));
            }
            return findings;
        }
    }

    /** What {@link #recover} would keep; empty if the directory belongs to a standalone node. */
    public Optional<RecoveryPlan> planRecovery(LogReplay replay) throws IOException {
        try (Look look = new Look((file, offset, size, type, what) -> {})) {
            StoreRepair repair = new StoreRepair(disks, look.found);
            return repair.isMember() ? Optional.of(repair.plan(look.refused, replay)) : Optional.empty();
        }
    }

    /**
     * Takes a node out of its cluster without the other nodes, and repairs any damage. It may be interrupted and run again.
     *
     * @return further losses, the objects that it has created, and the next step
     */
    public List<Finding> recover(LogReplay replay) throws IOException {
        try (Look look = new Look((file, offset, size, type, what) -> {})) {
            return new StoreRepair(disks, look.found).recover(look.report().findings(), replay);
        }
    }

    /**
     * Converts the directory to this release's format, as a start would.
     *
     * @param isDryRun changes nothing
     * @return what the upgrade changes, one sentence each; empty if the directory has the current format
     * @throws io.jumpmq.store.format.DamagedException if a start would refuse the directory
     */
    public List<String> migrate(boolean isDryRun) throws IOException {
        StoreRecovery found = StoreRecovery.read(disks, NoSupply.INSTANCE, 0, DamageHandler.REFUSED);
        try {
            StoreMigration migration = new StoreMigration(disks, found);
            List<String> changes = migration.describe();
            if (!isDryRun && !changes.isEmpty()) {
                migration.run();
            }
            return changes;
        } finally {
            found.messages().close();
        }
    }

    /**
     * Marks the directory as restored from a backup, so that the node knows that its Raft log may be out of date.
     *
     * @return false if the directory belongs to a standalone node, which needs no mark
     */
    public boolean markRestored() throws IOException {
        boolean isMember = disks.consensus().list().contains(Manifest.NAME);
        if (isMember) {
            RestoreMark.set(disks.consensus());
        }
        return isMember;
    }

    /** Allows a directory that is {@linkplain #markRestored marked as restored} to replace its node at another address. */
    public void allowNewAddress() throws IOException {
        NewAddressMark.set(disks.consensus());
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }

    /** One pass over all files. */
    private final class Look implements AutoCloseable {
        private final Reader reader;
        private final List<Finding> findings = new ArrayList<>();
        private final Map<Long, String> names = new HashMap<>();
        private final List<Finding> refused = new ArrayList<>();
        final StoreRecovery found;
        private final MessageSegments log;
        private final CatalogReplay replay;
        private int files;
        private long bytes;
        private long records;

        Look(Reader reader) throws IOException {
            this.reader = reader;
            this.found = StoreRecovery.read(
                    disks,
                    NoSupply.INSTANCE,
                    0,
                    (file, offset, what) -> refused.add(new Finding(file, offset, what, Effect.REFUSED)));
            this.log = found.messages().log();
            this.replay = new CatalogReplay(found.catalog().changes());
            replay.refused()
                    .forEach((recorded, why) -> refused.add(new Finding(
                            "catalog/" + recorded.file(),
                            recorded.offset(),
                            "cannot replay this change: " + why,
                            Effect.REFUSED)));
            found.catalog().changes().forEach(recorded -> {
                if (recorded.change() instanceof Change.QueueDeclared queue) {
                    names.put(queue.id(), named(queue.vhost(), queue.name()));
                } else if (recorded.change() instanceof Change.Placement queue) {
                    queue.sites().forEach(site -> names.put(site, named(queue.vhost(), queue.name())));
                }
            });
        }

        private static String named(String vhost, String queue) {
            return "queue '" + queue + "' in vhost '" + vhost + "'";
        }

        Report report() throws IOException {
            for (Finding one : refused) {
                findings.add(new Finding(one.file(), one.offset(), one.what() + guess(one), one.effect()));
            }
            if (replay.catalog().cluster().diverged() != null) {
                String what = "this node's catalog has diverged from its cluster's; a repair makes it a standalone node"
                        + " with all messages of its queues and replicas";
                findings.add(new Finding("catalog/" + Manifest.NAME, 0, what, Effect.HARMLESS));
            }
            for (Finding finding : refused) {
                nameLost(finding);
            }
            nameLostWithContent();
            for (String name : disks.catalog().list().stream().sorted().toList()) {
                if (CatalogJournal.number(name) > 0) {
                    walk(StoreDisks.CATALOG, name, CatalogJournal.number(name), Long.MAX_VALUE, null);
                }
            }
            long generation = found.consensus().generation();
            if (!found.consensus().isNew() && disks.consensus().list().contains(Segment.name(generation))) {
                walk(StoreDisks.CONSENSUS, Segment.name(generation), generation, Long.MAX_VALUE, null);
            }
            for (Segment segment : log.segments().all()) {
                boolean wasRead = found.messages().wasRead(segment);
                walk(StoreDisks.MESSAGES, segment.file.name(), segment.salt(), segment.end(), wasRead ? null : segment);
            }
            for (DamagedMessage message : log.index().quarantine().all().toList()) {
                String what = describe(message.queue(), message.position()) + " cannot be read and is quarantined";
                findings.add(new Finding("messages/" + message.file(), message.offset(), what, Effect.SET_ASIDE));
            }
            Map<Long, Long> live = new TreeMap<>();
            for (long queue : log.index().queues()) {
                QueueIndex index = log.index().known(queue);
                long messages = index == null ? 0 : index.countMessages();
                if (messages > 0) {
                    live.put(queue, messages);
                }
            }
            return new Report(List.copyOf(findings), files, bytes, records, live, Map.copyOf(names));
        }

        private String describe(long queue, long position) {
            MessageSegments.Slot slot = log.index().find(queue, position);
            return (slot != null && slot.isState() ? "state record " : "message ") + position + " of " + queue(queue);
        }

        private String queue(long id) {
            return names.getOrDefault(id, "queue " + id);
        }

        /**
         * Passes a file's records to the reader.
         *
         * @param summed the file's segment, if recovery has read only its summary file, so that any damage must be
         *     reported here; null if recovery has read the file itself and already reported its damage
         */
        private void walk(String directory, String name, long salt, long end, @Nullable Segment summed)
                throws IOException {
            String path = directory + "/" + name;
            try (Disk.File file = disks.of(directory).open(name)) {
                files++;
                bytes += file.size();
                SegmentScan scan = new SegmentScan(file, salt, Segment.HEAD_BYTES, Math.min(file.size(), end));
                boolean more = true;
                while (more) {
                    while (scan.next()) {
                        record(path, scan);
                    }
                    long gap = scan.offset();
                    more = scan.skip();
                    if (summed != null && gap < summed.end()) {
                        findDamage(path, summed, gap, more ? scan.nextOffset() : summed.end());
                    }
                }
            }
        }

        private void record(String path, SegmentScan scan) throws IOException {
            records++;
            ByteBuffer in = scan.buffer();
            String what = RecordFormatter.what(in, scan.payloadAt(), scan.length(), this::queue);
            reader.record(
                    path,
                    scan.offset(),
                    scan.size(),
                    RecordFormatter.type(in, scan.payloadAt()),
                    what.isEmpty() ? "makes no sense" : what);
        }

        /** Lists the messages of a missing segment, if its summary still exists. */
        private void nameLost(Finding finding) throws IOException {
            long number = finding.file().startsWith("messages/")
                    ? Segment.number(finding.file().substring("messages/".length()))
                    : -1;
            boolean isThere = log.segments().all().stream().anyMatch(segment -> segment.number == number);
            if (number < 0 || isThere || !messages.list().contains(SegmentSummary.name(number))) {
                return;
            }
            for (SegmentSummary.Message message :
                    SegmentSummary.messages(messages.read(SegmentSummary.name(number)), number)) {
                String what = describe(message.queue(), message.position()) + " is lost, unless it was acknowledged";
                findings.add(new Finding(finding.file(), message.offset(), what, Effect.REFUSED));
            }
        }

        /** Lists the messages whose shared content the damage may have taken. */
        private void nameLostWithContent() {
            for (DamagedMessage message : found.messages().withoutContent()) {
                String what = describe(message.queue(), message.position())
                        + " is lost with the body that it shared, unless it was acknowledged";
                findings.add(new Finding("messages/" + message.file(), message.offset(), what, Effect.REFUSED));
            }
        }

        /** Reports a corrupt range in a segment that startup would not read, because the segment has a summary file. */
        private void findDamage(String path, Segment segment, long from, long to) {
            List<DamagedMessage> lost = log.index().messagesIn(segment, from, to);
            for (DamagedMessage message : lost) {
                String what = describe(message.queue(), message.position()) + " cannot be read";
                findings.add(new Finding(path, message.offset(), what, Effect.SET_ASIDE));
            }
            int before = findings.size();
            log.index().tables().lost().forEach((queue, table) -> {
                if (table.segment() == segment && table.offset() >= from && table.offset() < to) {
                    String what = "the assignment table of " + queue(queue)
                            + " cannot be read; the queue will assign its keys anew";
                    findings.add(new Finding(path, table.offset(), what, Effect.HARMLESS));
                }
            });
            if (lost.isEmpty() && findings.size() == before) {
                findings.add(new Finding(path, from, "corrupt record; its data is no longer needed", Effect.HARMLESS));
            }
        }

        /** Describes what a damaged record appears to have been. */
        private String guess(Finding finding) throws IOException {
            String[] path = finding.file().split("/", 2);
            Disk disk = disks.of(path[0]);
            String name = path[1];
            if (finding.offset() < Segment.HEAD_BYTES || !disk.list().contains(name)) {
                return "";
            }
            try (Disk.File file = disk.open(name)) {
                int length = (int) Math.min(MAX_GUESS, file.size() - finding.offset());
                if (length <= Records.ENVELOPE) {
                    return "";
                }
                ByteBuffer in = ByteBuffer.allocate(length);
                file.read(in, finding.offset());
                int told = in.getInt(0);
                int payload = told > 0 && told <= length - Records.ENVELOPE ? told : length - Records.ENVELOPE;
                String what = RecordFormatter.what(in, Records.ENVELOPE, payload, this::queue);
                return what.isEmpty()
                        ? ""
                        : "; the record appears to be: " + RecordFormatter.type(in, Records.ENVELOPE) + " " + what;
            }
        }

        @Override
        public void close() throws IOException {
            found.messages().close();
        }
    }

    /** An inspection never creates a segment. */
    private enum NoSupply implements MessageSegments.Supply {
        INSTANCE;

        @Override
        public Disk.File take(long number, long size) throws IOException {
            throw new IOException("an inspection is read-only");
        }

        @Override
        public boolean isReady(long size) {
            return false;
        }

        @Override
        public void giveBack(String name, long size) throws IOException {
            throw new IOException("an inspection is read-only");
        }
    }
}
