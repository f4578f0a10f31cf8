package io.jumpmq.store.raft;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.disk.DirectoryGuard;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.DualSlotFile;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.microraft.RaftEndpoint;
import io.microraft.model.impl.log.DefaultSnapshotEntryOrBuilder;
import io.microraft.model.impl.persistence.DefaultRaftEndpointPersistentStateOrBuilder;
import io.microraft.model.impl.persistence.DefaultRaftTermPersistentStateOrBuilder;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RaftStoreSerializer;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's Raft state in one file: its vote, its snapshot and the log entries after it. Each new snapshot begins a new
 * file with the state that is still needed. MicroRaft calls this class on its own thread.
 *
 * <p>A failed call shuts the node down.
 */
public final class DiskRaftStore implements RaftStore {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    /** The size of a {@code FLUSHED} record. */
    private static final int MARK_SIZE = Records.size(2);

    private final Disk disk;
    private final DirectoryGuard guard;
    private final StoreFailure failure;
    private final RaftStoreSerializer serializer;
    private final long reserve;
    private final DualSlotFile manifest;
    private final DualSlotFile watermark;
    private final RestoreMark restoreMark;
    private final NewAddressMark newAddressMark;

    /** The newest payload of each record type for which only the newest record counts, such as the vote. */
    private final TreeMap<Byte, byte[]> latest;

    /** The entries after the snapshot. MicroRaft holds the same objects, so this map costs little memory. */
    private final TreeMap<Long, LogEntry> entries = new TreeMap<>();

    /** The parts of snapshots that are not flushed yet, by log index and part number. */
    private final TreeMap<Long, TreeMap<Integer, SnapshotChunk>> parts = new TreeMap<>();

    private long snapshotIndex;

    private RaftLogFile log;

    /**
     * A preallocated file for the next snapshot, so that a full disk cannot prevent it; null if there was no space for
     * the file.
     */
    private @Nullable RaftLogFile spare;

    private long flushedEnd;
    private long toldFlushed;

    /**
     * An opened store and its recovered state.
     *
     * @param restored empty if the node has not been in a Raft group yet
     */
    public record Opened(DiskRaftStore store, Optional<RestoredRaftState> restored) {}

    /**
     * Continues from the recovered state in a new file, so that data after the old file's last valid record is never
     * read again.
     */
    private DiskRaftStore(
            Disk disk,
            DirectoryGuard guard,
            StoreFailure failure,
            RaftStoreSerializer serializer,
            long reserve,
            RaftRecovery.Found found,
            Collection<SnapshotChunk> snapshot)
            throws IOException {
        this.disk = disk;
        this.guard = guard;
        this.failure = failure;
        this.serializer = serializer;
        this.reserve = reserve;
        this.manifest = Manifest.open(disk);
        this.watermark = Watermark.open(disk);
        this.restoreMark = new RestoreMark(disk);
        this.newAddressMark = new NewAddressMark(disk);
        this.latest = found.latest;
        this.snapshotIndex = found.snapshotIndex;
        found.entries.forEach((index, bytes) ->
                entries.put(index, serializer.logEntrySerializer().deserialize(bytes)));
        log = new RaftLogFile(disk, found.generation + 1, 2 * reserve);
        begin(snapshot);
        spare = createSpare();
    }

    /**
     * Opens the store, which takes the snapshot and the entries out of {@code found}.
     *
     * @param owner the node that the log belongs to
     * @param reserve the bytes kept free after the last record, so that a vote can be written on a full disk
     * @throws NotWrittenException if the disk is too full to create the file
     */
    public static Opened open(
            Disk disk,
            DirectoryGuard guard,
            StoreFailure failure,
            NodeId owner,
            RaftStoreSerializer serializer,
            long reserve,
            RaftRecovery.Found found)
            throws IOException {
        if (found.isNew()) {
            Watermark.NOTHING.create(disk);
            new Manifest(0, 0, 0).create(disk);
        } else {
            Manifest.rewrite(disk);
        }
        deleteAllBut(found.generation, disk);
        found.latest.put(
                Records.OWNER,
                Records.payload(
                        Records.OWNER,
                        owner.value().getMostSignificantBits(),
                        owner.value().getLeastSignificantBits()));
        List<SnapshotChunk> chunks = found.snapshot.stream()
                .map(serializer.snapshotChunkSerializer()::deserialize)
                .toList();
        DiskRaftStore store = new DiskRaftStore(disk, guard, failure, serializer, reserve, found, chunks);
        found.release();
        return new Opened(store, Optional.ofNullable(store.restored(found, chunks)));
    }

    private @Nullable RestoredRaftState restored(RaftRecovery.Found found, List<SnapshotChunk> chunks) {
        byte[] participant = found.latest(Records.PARTICIPANT);
        byte[] founders = found.latest(Records.FOUNDERS);
        byte[] vote = found.latest(Records.VOTE);
        if (participant == null || founders == null) {
            return null;
        }
        SnapshotEntry snapshot = chunks.isEmpty() ? null : snapshot(chunks);
        RaftTermPersistentState term = vote == null
                ? new DefaultRaftTermPersistentStateOrBuilder()
                        .setTerm(0)
                        .setVotedFor(null)
                        .build()
                : serializer.raftTermPersistentState().deserialize(vote);
        return new RestoredRaftState(
                participant(serializer.raftEndpointPersistentStateSerializer().deserialize(participant), snapshot),
                serializer.raftGroupMembersViewSerializer().deserialize(founders),
                term,
                snapshot,
                List.copyOf(entries.values()));
    }

    private static SnapshotEntry snapshot(List<SnapshotChunk> chunks) {
        SnapshotChunk first = chunks.get(0);
        return new DefaultSnapshotEntryOrBuilder()
                .setIndex(first.getIndex())
                .setTerm(first.getTerm())
                .setSnapshotChunks(chunks)
                .setGroupMembersView(first.getGroupMembersView())
                .build();
    }

    /**
     * Returns the stored endpoint with the voting status that the snapshot gives it, because MicroRaft cannot start if
     * the two disagree.
     */
    private static RaftEndpointPersistentState participant(
            RaftEndpointPersistentState written, @Nullable SnapshotEntry snapshot) {
        if (snapshot == null) {
            return written;
        }
        RaftEndpoint self = written.getLocalEndpoint();
        return new DefaultRaftEndpointPersistentStateOrBuilder()
                .setLocalEndpoint(self)
                .setVoting(snapshot.getGroupMembersView().getVotingMembers().contains(self))
                .build();
    }

    /** Whether the log was restored from a backup, and so may lack later entries and votes. */
    public boolean isFromBackup() {
        return restoreMark.isSet();
    }

    /**
     * Removes the {@link RestoreMark} once the log has caught up with the cluster. If the disk is full, the mark stays,
     * and the next start again treats the log as restored from a backup.
     */
    public void caughtUp() {
        try {
            restoreMark.clear();
            newAddressMark.clear();
        } catch (NotWrittenException e) {
            LOG.warn("Cannot remove consensus/{}: {}", RestoreMark.NAME, e.getMessage());
        } catch (IOException e) {
            failure.fail(e);
        }
    }

    /** Whether entries of this size can be appended and still leave space for votes and a snapshot. */
    public boolean hasRoom(long bytes) {
        try {
            long wanted = log.end() + bytes + reserve;
            boolean isThere = spare != null && Math.min(log.allocated(), spare.allocated()) >= wanted;
            return isThere || makeRoom(wanted + reserve);
        } catch (IOException e) {
            failure.fail(e);
            return false;
        }
    }

    /**
     * Grows the log file and the {@link #spare} file to this size, and returns false if the disk is full. The spare
     * file need not be larger than the log file, because a snapshot is hardly larger than the entries that it replaces.
     */
    private boolean makeRoom(long size) throws IOException {
        makeSpare();
        return spare != null && spare.grow(size) && log.grow(size);
    }

    /** Creates a spare file that is large enough for the current log. It then grows with the log. */
    private RaftLogFile createSpare() throws IOException {
        return new RaftLogFile(disk, log.number + 1, log.end() + 2 * reserve);
    }

    private void makeSpare() throws IOException {
        if (spare == null) {
            try {
                spare = createSpare();
            } catch (NotWrittenException e) {
                spare = null; // The disk is full; retried before the next entry is added.
            }
        }
    }

    // The methods that MicroRaft calls.

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState endpoint) throws IOException {
        put(Records.payload(
                Records.PARTICIPANT,
                serializer.raftEndpointPersistentStateSerializer().serialize(endpoint)));
    }

    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) throws IOException {
        put(Records.payload(
                Records.FOUNDERS, serializer.raftGroupMembersViewSerializer().serialize(members)));
    }

    @Override
    public void persistAndFlushTerm(RaftTermPersistentState term) throws IOException {
        put(Records.payload(Records.VOTE, serializer.raftTermPersistentState().serialize(term), term.getTerm()));
    }

    /**
     * Durably replaces the record of one type, such as the vote. The {@link Watermark} file, which holds the flushed
     * offset, is flushed too. Otherwise recovery could mistake later damage to the record for a torn write, and
     * silently drop it.
     */
    private void put(byte[] payload) throws IOException {
        run(() -> {
            latest.put(payload[0], payload);
            append(List.of(payload));
            flushLog();
            watermark.flush();
        });
    }

    @Override
    public void persistLogEntries(List<LogEntry> added) throws IOException {
        run(() -> {
            added.forEach(entry -> entries.put(entry.getIndex(), entry));
            append(added.stream().map(this::payload).toList());
        });
    }

    private byte[] payload(LogEntry entry) {
        return Records.payload(
                Records.ENTRY, serializer.logEntrySerializer().serialize(entry), entry.getIndex(), entry.getTerm());
    }

    private byte[] payload(SnapshotChunk part) {
        return Records.payload(
                Records.SNAPSHOT,
                serializer.snapshotChunkSerializer().serialize(part),
                part.getIndex(),
                part.getTerm(),
                part.getSnapshotChunkIndex(),
                part.getSnapshotChunkCount());
    }

    /**
     * Deletes the entries from this index on. Entries up to the snapshot's index are skipped: MicroRaft asks to delete
     * them when it installs a snapshot, but they are gone already.
     */
    @Override
    public void truncateLogEntriesFrom(long index) throws IOException {
        long first = Math.max(index, snapshotIndex + 1);
        run(() -> {
            entries.tailMap(first).clear();
            append(List.of(Records.payload(Records.GIVEN_UP, first)));
        });
    }

    /** Does nothing: old entries are deleted with their file once a snapshot replaces them. */
    @Override
    public void truncateLogEntriesUntil(long index) {}

    /** Keeps the part in memory until the snapshot is complete, because a start cannot use a partial snapshot. */
    @Override
    public void persistSnapshotChunk(SnapshotChunk part) {
        if (part.getIndex() > snapshotIndex) {
            parts.computeIfAbsent(part.getIndex(), unused -> new TreeMap<>()).put(part.getSnapshotChunkIndex(), part);
        }
    }

    @Override
    public void deleteSnapshotChunks(long index, int count) {
        parts.remove(index);
    }

    @Override
    public void flush() throws IOException {
        run(() -> {
            Collection<SnapshotChunk> snapshot = wholeSnapshot();
            if (snapshot.isEmpty()) {
                flushLog();
            } else {
                takeUp(snapshot);
            }
        });
    }

    // Writing.

    private interface Step {
        void run() throws IOException;
    }

    private void run(Step step) throws IOException {
        failure.check();
        try {
            step.run();
        } catch (IOException e) {
            failure.fail(e);
            throw e;
        }
    }

    private void append(List<byte[]> payloads) throws IOException {
        List<byte[]> records = new ArrayList<>(payloads);
        if (flushedEnd > toldFlushed + MARK_SIZE) { // Data was flushed after the last FLUSHED record.
            toldFlushed = flushedEnd;
            records.add(0, Records.payload(Records.FLUSHED, log.number, flushedEnd));
        }
        log.append(records);
    }

    private void flushLog() throws IOException {
        log.flush();
        flushedEnd = log.end();
        watermark.write(log.number, flushedEnd);
        guard.check(); // Data flushed into a deleted directory is not durable.
    }

    /** The parts of the latest complete snapshot; empty if there is none. */
    private Collection<SnapshotChunk> wholeSnapshot() {
        for (TreeMap<Integer, SnapshotChunk> of : parts.descendingMap().values()) {
            if (of.size() == of.firstEntry().getValue().getSnapshotChunkCount()) {
                return of.values();
            }
        }
        return List.of();
    }

    /** Switches to a new file that begins with this snapshot. */
    private void takeUp(Collection<SnapshotChunk> snapshot) throws IOException {
        SnapshotChunk first = snapshot.iterator().next();
        snapshotIndex = first.getIndex();
        LogEntry replaced = entries.get(snapshotIndex);
        if (replaced != null && replaced.getTerm() != first.getTerm()) {
            entries.clear(); // The entries conflict with the snapshot, and a crash could precede MicroRaft's deletion.
        }
        entries.headMap(snapshotIndex, true).clear();
        RaftLogFile before = log;
        makeSpare();
        if (spare == null) {
            throw new IOException("not enough disk space for consensus/" + Segment.name(log.number + 1)
                    + ", which a Raft snapshot needs; free disk space");
        }
        log = spare;
        spare = null;
        begin(snapshot);
        before.close();
        parts.headMap(snapshotIndex, true).clear();
        makeSpare();
    }

    /** Writes the state that is still needed to an empty file, which replaces the previous one. */
    private void begin(Collection<SnapshotChunk> snapshot) throws IOException {
        for (byte[] payload : latest.values()) {
            log.append(List.of(payload));
        }
        for (SnapshotChunk part : snapshot) {
            log.append(List.of(payload(part)));
        }
        log.append(entries.values().stream().map(this::payload).toList());
        log.grow(log.end() + 2 * reserve);
        log.flush();
        new Manifest(log.number, log.number, log.end()).write(manifest);
        flushedEnd = log.end();
        toldFlushed = log.end();
        guard.check();
        deleteAllBut(log.number, disk);
    }

    private static void deleteAllBut(long generation, Disk disk) throws IOException {
        for (String name : disk.list()) {
            if (Segment.number(name) > 0 && Segment.number(name) != generation) {
                disk.delete(name);
            }
        }
    }

    /** Closes the files without writing. */
    public void close() throws IOException {
        manifest.close();
        watermark.close();
        log.close();
        if (spare != null) {
            spare.close();
        }
    }
}
