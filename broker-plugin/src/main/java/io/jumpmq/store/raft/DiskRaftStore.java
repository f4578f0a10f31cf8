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
 * A node's part in agreeing with others: its vote, the log and the snapshot in front of it, all in one file. A new snapshot begins the next
 * file, with what still counts. Called by the engine, on its thread.
 *
 * <p>A call that fails ends the node.
 */
public final class DiskRaftStore implements RaftStore {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    /** Size of a record that tells what had been flushed. */
    private static final int MARK_SIZE = Records.size(2);

    private final Disk disk;
    private final DirectoryGuard guard;
    private final StoreFailure failure;
    private final RaftStoreSerializer serializer;
    private final long reserve;
    private final DualSlotFile manifest;
    private final DualSlotFile watermark;
    private final RestoreMark restoreMark;

    /** The last payload of each kind of which only that counts, by type. */
    private final TreeMap<Byte, byte[]> latest;

    /** Those that follow the snapshot: the engine's own. */
    private final TreeMap<Long, LogEntry> entries = new TreeMap<>();

    /** Parts of snapshots that are not flushed yet, by index and number. */
    private final TreeMap<Long, TreeMap<Integer, SnapshotChunk>> parts = new TreeMap<>();

    private long snapshotIndex;

    private RaftLogFile log;

    /** For the next snapshot, so that a full disk does not keep it from being written; null: there is no room for it. */
    private @Nullable RaftLogFile spare;

    private long flushedEnd;
    private long toldFlushed;

    /**
     * A store that goes on.
     *
     * @param restored empty: the node has not taken part yet
     */
    public record Opened(DiskRaftStore store, Optional<RestoredRaftState> restored) {}

    /** Goes on from what was found, in a new file: what was written behind its end is never met again. */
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
        this.latest = found.latest;
        this.snapshotIndex = found.snapshotIndex;
        found.entries.forEach((index, bytes) ->
                entries.put(index, serializer.logEntrySerializer().deserialize(bytes)));
        log = new RaftLogFile(disk, found.generation + 1, 2 * reserve);
        begin(snapshot);
        spare = createSpare();
    }

    /**
     * Opens it.
     *
     * @param owner the node whose log it is
     * @param reserve what is kept free behind the last record, in bytes: votes and the like are never refused for want of room
     * @throws NotWrittenException when the disk has no room for it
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

    /** Whether the node has a vote is in the snapshot as well, and the engine cannot start when that says something else. */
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

    /** Whether the log is a copy that may lack later entries and votes. */
    public boolean isFromBackup() {
        return restoreMark.isSet();
    }

    /** The log has all that the copy lacked. If the disk is full, the mark stays, and the next start is guarded again. */
    public void caughtUp() {
        try {
            restoreMark.clear();
        } catch (NotWrittenException e) {
            LOG.warn("Cannot remove consensus/{}: {}", RestoreMark.NAME, e.getMessage());
        } catch (IOException e) {
            failure.fail(e);
        }
    }

    /** Whether entries of so many bytes may be appended, and votes and a snapshot will still find room. */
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

    /** As much in the file after this one: a snapshot takes hardly more than the entries that led to it. */
    private boolean makeRoom(long size) throws IOException {
        makeSpare();
        return spare != null && spare.grow(size) && log.grow(size);
    }

    /** With room for as much as there is now; it grows with the log. */
    private RaftLogFile createSpare() throws IOException {
        return new RaftLogFile(disk, log.number + 1, log.end() + 2 * reserve);
    }

    private void makeSpare() throws IOException {
        if (spare == null) {
            try {
                spare = createSpare();
            } catch (NotWrittenException e) {
                spare = null; // Asked for again before anything is added.
            }
        }
    }

    // What the engine asks.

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

    /** Records what takes the place of what was there, for good: no damage may look like an end that was cut short. */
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

    /** When the engine installs a snapshot, it also truncates entries that the snapshot has replaced here. */
    @Override
    public void truncateLogEntriesFrom(long index) throws IOException {
        long first = Math.max(index, snapshotIndex + 1);
        run(() -> {
            entries.tailMap(first).clear();
            append(List.of(Records.payload(Records.GIVEN_UP, first)));
        });
    }

    /** Nothing: entries go with the file in which they were, when there is a snapshot of what they led to. */
    @Override
    public void truncateLogEntriesUntil(long index) {}

    /** Nothing is written before the snapshot is whole: half of it would be of no use to a start. */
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

    // How it is written.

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
        if (flushedEnd > toldFlushed + MARK_SIZE) { // More than the record that told of it the last time.
            toldFlushed = flushedEnd;
            records.add(0, Records.payload(Records.FLUSHED, log.number, flushedEnd));
        }
        log.append(records);
    }

    private void flushLog() throws IOException {
        log.flush();
        flushedEnd = log.end();
        watermark.write(log.number, flushedEnd);
        guard.check(); // What was flushed into a directory that is gone is not durable.
    }

    /** The last one of which all parts are there; empty: there is none. */
    private Collection<SnapshotChunk> wholeSnapshot() {
        for (TreeMap<Integer, SnapshotChunk> of : parts.descendingMap().values()) {
            if (of.size() == of.firstEntry().getValue().getSnapshotChunkCount()) {
                return of.values();
            }
        }
        return List.of();
    }

    /** Goes on behind a new snapshot. */
    private void takeUp(Collection<SnapshotChunk> snapshot) throws IOException {
        SnapshotChunk first = snapshot.iterator().next();
        snapshotIndex = first.getIndex();
        LogEntry replaced = entries.get(snapshotIndex);
        if (replaced != null && replaced.getTerm() != first.getTerm()) {
            entries.clear(); // They conflict with the snapshot, and a crash may come before the engine truncates them.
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

    /** Writes what still counts to an empty file, which takes the place of the one before. */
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

    /** Writes nothing more. */
    public void close() throws IOException {
        manifest.close();
        watermark.close();
        log.close();
        if (spare != null) {
            spare.close();
        }
    }
}
