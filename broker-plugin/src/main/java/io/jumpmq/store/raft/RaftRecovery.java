package io.jumpmq.store.raft;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.SegmentScan;
import io.jumpmq.store.format.Watermark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads the files of the Raft log without changing them. */
public final class RaftRecovery {
    /** Explains why a Raft log that has lost data is unsafe to use, and what the operator can do. */
    public static final String UNSAFE =
            ". The node could vote twice in a term or lose committed entries. A repair turns it into a new standalone"
                    + " node that keeps its queues and messages; then remove the old node with 'jumpmq cluster forget'";

    private final Disk disk;
    private final DamageHandler damage;
    private final Found found = new Found();

    /** The recovered state, with MicroRaft's objects still serialized. */
    public static final class Found {
        long generation;

        /** The end of the file's valid records. */
        long bytes;

        /** The newest payload of each record type for which only the newest record counts, such as the vote. */
        final TreeMap<Byte, byte[]> latest = new TreeMap<>();

        /** The snapshot's log index; 0 if there is no snapshot. */
        long snapshotIndex;

        /** The parts of the snapshot. */
        final List<byte[]> snapshot = new ArrayList<>();

        /** The entries after the snapshot. */
        final TreeMap<Long, byte[]> entries = new TreeMap<>();

        /** The terms of the snapshot and of the entries, by log index. */
        private final TreeMap<Long, Long> terms = new TreeMap<>();

        /** The number of the current log file; 0 if nothing was recorded yet. */
        public long generation() {
            return generation;
        }

        /** Whether no log exists yet. */
        public boolean isNew() {
            return generation == 0;
        }

        /** The node that the log belongs to; null if it is unknown. */
        public @Nullable NodeId owner() {
            byte[] payload = latest.get(Records.OWNER);
            if (payload == null) {
                return null;
            }
            ByteBuffer in = ByteBuffer.wrap(payload);
            return NodeId.of(in.getLong(1), in.getLong(1 + Long.BYTES));
        }

        /** The serialized MicroRaft object in the newest record of this type; null if there is no such record. */
        byte @Nullable [] latest(byte type) {
            byte[] payload = latest.get(type);
            return payload == null
                    ? null
                    : Arrays.copyOfRange(payload, Records.minLength(ByteBuffer.wrap(payload), 0), payload.length);
        }

        /** The snapshot's log index; 0 if there is no snapshot. */
        public long snapshotIndex() {
            return snapshotIndex;
        }

        /** The parts of the snapshot. */
        public List<byte[]> snapshot() {
            return List.copyOf(snapshot);
        }

        /** The entries after the snapshot, in order. */
        public List<byte[]> entries() {
            return List.copyOf(entries.values());
        }

        /** The term of the entry or the snapshot at a log index; 0 if the log has neither. */
        public long termAt(long index) {
            return terms.getOrDefault(index, 0L);
        }

        /** Frees the snapshot and the entries. A running node keeps this object, and has them deserialized. */
        void release() {
            snapshot.clear();
            entries.clear();
            terms.clear();
        }

        /** The index of the last entry, or else of the snapshot. */
        public long lastIndex() {
            return entries.isEmpty() ? snapshotIndex : entries.lastKey();
        }
    }

    private RaftRecovery(Disk disk, DamageHandler damage) {
        this.disk = disk;
        this.damage = damage;
    }

    /**
     * Reads the files.
     *
     * @param damage receives each problem that is found
     */
    public static Found read(Disk disk, DamageHandler damage) throws IOException {
        RaftRecovery recovery = new RaftRecovery(disk, damage);
        recovery.read();
        return recovery.found;
    }

    private void read() throws IOException {
        List<String> names = disk.list();
        if (!names.contains(Manifest.NAME)) {
            if (names.stream().anyMatch(name -> Segment.number(name) > 0)) {
                damage.found(Manifest.NAME, 0, "the manifest is missing, but data files exist" + UNSAFE);
            }
            return;
        }
        Manifest manifest = damage.attempt(() -> Manifest.read(disk));
        Watermark flushed = damage.attempt(() -> Watermark.read(disk));
        if (manifest == null || flushed == null) {
            return;
        }
        found.generation = manifest.last();
        if (found.isNew()) {
            return;
        }
        String name = Segment.name(found.generation);
        if (!disk.list().contains(name)) {
            damage.found(name, 0, "the file is missing" + UNSAFE);
            return;
        }
        try (Disk.File file = disk.open(name)) {
            damage.attempt(() -> Segment.checkHead(file, found.generation));
            read(file, Math.max(manifest.snapshotBytes(), flushed.endIn(found.generation)));
        }
    }

    /**
     * Reads a file's records.
     *
     * @param end the offset up to which the file must have valid records
     */
    private void read(Disk.File file, long end) throws IOException {
        SegmentScan scan = new SegmentScan(file, found.generation, Segment.HEAD_BYTES, file.size());
        while (scan.next()) {
            if (!isTaken(scan.buffer().slice(scan.payloadAt(), scan.length()))) {
                damage.found(file.name(), scan.offset(), "invalid or out-of-order record" + UNSAFE);
                return;
            }
        }
        found.bytes = scan.offset();
        if (scan.offset() < end || scan.isMoreKnownFlushed()) {
            damage.found(file.name(), scan.offset(), "corrupt or missing record in flushed data" + UNSAFE);
        }
    }

    /** Applies a record. Returns false if it is invalid at this point of the log. */
    private boolean isTaken(ByteBuffer payload) {
        byte type = payload.get(0);
        if (payload.limit() < Records.minLength(payload, 0) || (found.latest.isEmpty() && type != Records.OWNER)) {
            return false;
        }
        return switch (type) {
            case Records.OWNER, Records.PARTICIPANT, Records.FOUNDERS, Records.VOTE -> {
                found.latest.put(type, rest(payload));
                yield true;
            }
            case Records.SNAPSHOT -> isNextPart(payload.position(1));
            case Records.ENTRY -> isNextEntry(payload.position(1));
            case Records.GIVEN_UP -> {
                found.entries.tailMap(payload.getLong(1)).clear();
                found.terms.tailMap(payload.getLong(1)).clear();
                yield payload.getLong(1) > found.snapshotIndex;
            }
            case Records.FLUSHED -> true;
            default -> false;
        };
    }

    /** Whether a snapshot part is in sequence: the parts must be in order, and must precede all entries. */
    private boolean isNextPart(ByteBuffer in) {
        long index = in.getLong();
        found.terms.put(index, in.getLong());
        boolean isNext = in.getLong() == found.snapshot.size()
                && found.entries.isEmpty()
                && (found.snapshot.isEmpty() || index == found.snapshotIndex);
        in.getLong();
        found.snapshotIndex = index;
        found.snapshot.add(rest(in));
        return isNext;
    }

    private boolean isNextEntry(ByteBuffer in) {
        long index = in.getLong();
        found.terms.put(index, in.getLong());
        boolean isNext = index == found.lastIndex() + 1;
        found.entries.put(index, rest(in));
        return isNext;
    }

    private static byte[] rest(ByteBuffer in) {
        byte[] bytes = new byte[in.remaining()];
        in.get(bytes);
        return bytes;
    }
}
