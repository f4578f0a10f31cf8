package io.jumpmq.store;

import static io.jumpmq.store.StoreDisks.CATALOG;
import static io.jumpmq.store.StoreDisks.CONSENSUS;
import static io.jumpmq.store.StoreDisks.MESSAGES;

import io.jumpmq.broker.runtime.Backup;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.IncarnationFile;
import io.jumpmq.store.catalog.LostDataMark;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.LogSecret;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.messages.SegmentSummary;
import io.jumpmq.store.raft.RestoreMark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A backup of the flushed part of a running store, which is what a power loss would leave. It keeps the files open
 * until they are copied. Flushed bytes never change, and an open file outlives its deletion, so the store can go on
 * writing and compacting meanwhile.
 *
 * <p>The order matters. The message files are opened before the catalog's, so that the copied catalog knows the queues
 * of all copied messages. The Raft log is opened last, because it must contain the entries that the catalog has
 * applied.
 */
final class OpenBackup implements Backup {
    private static final int ATTEMPTS = 5;

    private final StoreDisks disks;
    private final List<Disk.File> opened = new ArrayList<>();
    private final List<Part> parts = new ArrayList<>();
    private final List<Part> manifests = new ArrayList<>();

    private interface Source {
        void read(ByteBuffer into, long offset) throws IOException;
    }

    private record Part(File file, Source source) {}

    private OpenBackup(StoreDisks disks) {
        this.disks = disks;
    }

    /** Opens all files, and starts over if the store deletes one before it is open. */
    static Backup of(StoreDisks disks) throws IOException {
        for (int attempt = 1; ; attempt++) {
            OpenBackup backup = new OpenBackup(disks);
            try {
                backup.open();
                return backup;
            } catch (IOException e) {
                backup.close();
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private void open() throws IOException {
        // Choose the catalog's snapshot and journal before opening the messages, because a later snapshot may omit a
        // deleted queue that still has messages in this backup.
        Manifest catalog = Manifest.read(disks.catalog());
        openMessages();
        long generation = catalog.last();
        Watermark flushed = flushed(CATALOG, generation, Segment.HEAD_BYTES);
        add(CATALOG, CatalogJournal.snapshotName(generation), Long.MAX_VALUE);
        add(CATALOG, CatalogJournal.journalName(generation), flushed.end());
        requireUnchanged(CATALOG, catalog);
        for (String name : disks.catalog().list()) {
            if (name.equals(IncarnationFile.NAME) || name.equals(LostDataMark.NAME)) {
                // Copied into memory, because the store may replace the file.
                parts.add(part(CATALOG + "/" + name, disks.catalog().read(name)));
            }
        }
        addManifest(CATALOG, catalog, flushed);
        if (disks.consensus().list().contains(Manifest.NAME)) {
            openConsensus();
        }
        parts.addAll(manifests);
    }

    private void openMessages() throws IOException {
        long first = Manifest.read(disks.messages()).first();
        // Compaction copies live messages to the end of the log before it removes their segment from the manifest.
        // Reading the flushed offset after the manifest ensures that the backup includes those copies.
        Watermark flushed = Watermark.read(disks.messages());
        for (long number = first; number < flushed.number(); number++) {
            add(MESSAGES, Segment.name(number), Long.MAX_VALUE);
        }
        add(MESSAGES, Segment.name(flushed.number()), flushed.end());
        List<String> names = disks.messages().list();
        for (long number = first; number < flushed.number(); number++) {
            if (names.contains(SegmentSummary.name(number))) {
                add(MESSAGES, SegmentSummary.name(number), Long.MAX_VALUE);
            }
        }
        if (names.contains(LogSecret.NAME)) {
            add(MESSAGES, LogSecret.NAME, Long.MAX_VALUE);
        }
        addManifest(MESSAGES, new Manifest(first, flushed.number(), 0), flushed);
    }

    private void openConsensus() throws IOException {
        Manifest manifest = Manifest.read(disks.consensus());
        Watermark flushed = flushed(CONSENSUS, manifest.last(), manifest.snapshotBytes());
        if (manifest.last() > 0) {
            add(CONSENSUS, Segment.name(manifest.last()), flushed.end());
        }
        requireUnchanged(CONSENSUS, manifest);
        parts.add(part(CONSENSUS + "/" + RestoreMark.NAME, RestoreMark.content()));
        addManifest(CONSENSUS, manifest, flushed);
    }

    private Watermark flushed(String folder, long generation, long atLeast) throws IOException {
        return new Watermark(
                generation, Math.max(atLeast, Watermark.read(disks.of(folder)).endIn(generation)));
    }

    private void requireUnchanged(String folder, Manifest before) throws IOException {
        if (!Manifest.read(disks.of(folder)).equals(before)) {
            throw new IOException(folder + "/ began a new generation while the backup was opened; try again");
        }
    }

    private void add(String folder, String name, long end) throws IOException {
        Disk.File file = disks.of(folder).open(name);
        opened.add(file);
        parts.add(new Part(new File(folder + "/" + name, Math.min(end, file.size())), file::read));
    }

    private void addManifest(String folder, Manifest manifest, Watermark flushed) {
        parts.add(part(folder + "/" + Watermark.NAME, flushed.content()));
        manifests.add(part(folder + "/" + Manifest.NAME, manifest.content()));
    }

    private static Part part(String name, ByteBuffer content) {
        return new Part(
                new File(name, content.limit()),
                (into, offset) -> into.put(content.slice((int) offset, into.remaining())));
    }

    @Override
    public List<File> files() {
        return parts.stream().map(Part::file).toList();
    }

    @Override
    public byte[] read(int file, long offset) throws IOException {
        Part part = parts.get(file);
        byte[] bytes = new byte[(int) Math.min(PART_BYTES, part.file.size() - offset)];
        ByteBuffer into = ByteBuffer.wrap(bytes);
        part.source.read(into, offset);
        if (into.hasRemaining()) {
            throw new IOException(part.file.name() + " is shorter than its flushed data");
        }
        return bytes;
    }

    @Override
    public void close() throws IOException {
        for (Disk.File file : opened) {
            file.close();
        }
    }
}
