package io.jumpmq.cluster;

import io.jumpmq.store.SimulatedRaftDisk;
import io.jumpmq.store.raft.DiskRaftStore;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.NopRaftStore;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A node's real Raft store on a simulated disk. It checks each call against Raft's invariants. */
final class SimulatedRaftStore implements RaftStore {
    private final RaftInvariants invariants;
    private final RaftNodeName node;
    private final Set<Flaw> flaws;
    private final SimulatedRaftDisk disk = new SimulatedRaftDisk();
    private final ObjectNumbers serializer = new ObjectNumbers();
    private RaftStore store = new NopRaftStore();

    /** The log entries that MicroRaft has written, by index. */
    private final TreeMap<Long, LogEntry> entries = new TreeMap<>();

    private final Map<Long, Set<Integer>> parts = new HashMap<>();
    private long snapshotIndex;
    private long flushedIndex;
    private boolean isSnapshotWhole;
    private int term;
    private int flushedTerm;

    /** A vote that was reported as flushed, but is not on the disk yet. */
    private @Nullable RaftTermPersistentState unflushedVote;

    /** The node's name and voter flag, as MicroRaft has last stored them. */
    private @Nullable RaftEndpointPersistentState endpoint;

    private Runnable onFailure = () -> {};
    private Runnable onAppend = () -> {};

    /**
     * The number of calls that succeed before a single one fails. The disk stays intact, so only MicroRaft sees that
     * failure.
     */
    private int callsUntilFailure = Integer.MAX_VALUE;

    SimulatedRaftStore(RaftInvariants invariants, RaftNodeName node, Set<Flaw> flaws) {
        this.invariants = invariants;
        this.node = node;
        this.flaws = flaws;
    }

    /** After this many writes, all further writes to the disk fail. */
    void failAfter(int changes, Runnable consequence) {
        onFailure = consequence;
        disk.failAfter(changes);
    }

    /**
     * Makes a single call fail after this many have succeeded. The disk stays intact, so MicroRaft must stop by itself.
     */
    void failOnceAfter(int calls) {
        callsUntilFailure = calls;
    }

    /** Cancels the planned failures. */
    void heal() {
        failAfter(Integer.MAX_VALUE, () -> {});
        failOnceAfter(Integer.MAX_VALUE);
    }

    /** Simulates a power loss, after which any part of the unflushed data may exist. */
    void loseUnflushed(SplittableRandom random) {
        disk.crash(random);
    }

    /** Simulates the end of the process: all that it wrote survives. */
    void close() {
        disk.kill();
        failOnceAfter(Integer.MAX_VALUE);
    }

    /** The state that a start recovers; empty if no earlier start has written the node's identity. */
    Optional<RestoredRaftState> open() {
        try {
            return open(disk.open(serializer, () -> onFailure.run()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Whether another store has flushed the same last entry and term as this one has. Raft then loses nothing if this
     * store's recent writes are lost.
     */
    boolean isCoveredBy(SimulatedRaftStore other) {
        return other.flushedTerm == term
                && other.flushedIndex == lastIndex()
                && other.termOf(lastIndex()) == termOf(lastIndex());
    }

    /** Notes that the disk was restored from an earlier copy, so that the next start may lack what was flushed. */
    void setBack() {
        flushedIndex = 0;
        flushedTerm = 0;
    }

    /**
     * Wraps a store that a node has opened on its own disk, and checks that it has kept all flushed entries and the
     * vote.
     */
    Optional<RestoredRaftState> open(DiskRaftStore.Opened opened) {
        long flushed = flushedIndex;
        store = opened.store();
        entries.clear();
        parts.clear();
        snapshotIndex = 0;
        term = 0;
        unflushedVote = null;
        opened.restored().ifPresent(this::restore);
        flushedIndex = lastIndex();
        if (flushedIndex < flushed && flaws.isEmpty()) {
            invariants.violated(node + " has " + flushedIndex + " of " + flushed + " flushed entries");
        }
        if (term < flushedTerm && opened.restored().isPresent()) {
            invariants.violated(node + " has lost its vote of term " + flushedTerm);
        }
        return opened.restored().map(this::flawed);
    }

    private RestoredRaftState flawed(RestoredRaftState state) {
        return endpoint != null && flaws.contains(Flaw.VOTER_BESIDE_SNAPSHOT)
                ? new RestoredRaftState(
                        endpoint,
                        state.getInitialGroupMembers(),
                        state.getTermPersistentState(),
                        state.getSnapshotEntry(),
                        state.getLogEntries())
                : state;
    }

    private void restore(RestoredRaftState state) {
        SnapshotEntry snapshot = state.getSnapshotEntry();
        snapshotIndex = snapshot == null ? 0 : snapshot.getIndex();
        term = state.getTermPersistentState().getTerm();
        state.getLogEntries().forEach(entry -> entries.put(entry.getIndex(), entry));
    }

    /**
     * Reports to the invariants whenever a broker is elected or applies an entry. An election is detected by the new
     * leader's first append.
     */
    void watch(ClusterCatalogLog log) {
        onAppend = () -> {
            Engine engine = log.engine();
            if (engine != null && engine.isLeader()) {
                invariants.elected(node, engine.term(), this);
            }
        };
        log.follow(index -> {
            LogEntry entry = entries.get(index);
            if (entry != null && index > snapshotIndex) {
                invariants.applied(node, index, this, entry.getOperation());
            }
        });
    }

    /** The term that the node is in. */
    int term() {
        return term;
    }

    /** The term of the entry at an index, or -1 if there is none. */
    int termOf(long index) {
        LogEntry entry = entries.get(index);
        return entry == null ? -1 : entry.getTerm();
    }

    long lastIndex() {
        return entries.isEmpty() ? snapshotIndex : Math.max(entries.lastKey(), snapshotIndex);
    }

    long flushedIndex() {
        return flushedIndex;
    }

    long snapshotIndex() {
        return snapshotIndex;
    }

    private void call() throws IOException {
        if (callsUntilFailure-- == 0) {
            throw new IOException("simulated input/output error");
        }
    }

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState written) throws IOException {
        call();
        store.persistAndFlushLocalEndpoint(written);
        endpoint = written;
    }

    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView founders) throws IOException {
        call();
        store.persistAndFlushInitialGroupMembers(founders);
    }

    @Override
    public void persistAndFlushTerm(RaftTermPersistentState vote) throws IOException {
        call();
        term = vote.getTerm();
        if (flaws.contains(Flaw.UNFLUSHED_VOTE)) {
            unflushedVote = vote;
        } else {
            store.persistAndFlushTerm(vote);
            flushedTerm = term;
        }
    }

    @Override
    public void persistLogEntries(List<LogEntry> added) throws IOException {
        call();
        store.persistLogEntries(added);
        for (LogEntry entry : added) {
            int previousTerm = entry.getIndex() - 1 > snapshotIndex ? termOf(entry.getIndex() - 1) : -1;
            entries.put(entry.getIndex(), entry);
            invariants.appended(node, entry, previousTerm);
        }
        onAppend.run();
    }

    @Override
    public void persistSnapshotChunk(SnapshotChunk chunk) throws IOException {
        call();
        store.persistSnapshotChunk(chunk);
        Set<Integer> there = parts.computeIfAbsent(chunk.getIndex(), unused -> new HashSet<>());
        there.add(chunk.getSnapshotChunkIndex());
        if (there.size() == chunk.getSnapshotChunkCount()) {
            snapshotIndex = Math.max(snapshotIndex, chunk.getIndex());
            if (termOf(chunk.getIndex()) != chunk.getTerm()) { // The store drops a log that conflicts with a snapshot.
                requireUncommitted(snapshotIndex + 1);
                forgetFrom(snapshotIndex + 1);
            }
            isSnapshotWhole = true;
        }
    }

    @Override
    public void truncateLogEntriesFrom(long index) throws IOException {
        long first = Math.max(index, snapshotIndex + 1); // Entries that the snapshot covers are not lost.
        requireUncommitted(first);
        call();
        store.truncateLogEntriesFrom(index);
        forgetFrom(first);
    }

    private void requireUncommitted(long first) {
        entries.tailMap(first).values().forEach(entry -> invariants.truncated(node, entry));
    }

    private void forgetFrom(long first) {
        flushedIndex = Math.min(flushedIndex, first - 1);
        entries.tailMap(first).clear();
    }

    @Override
    public void truncateLogEntriesUntil(long index) throws IOException {
        call();
        store.truncateLogEntriesUntil(index);
        entries.headMap(index, true).clear();
    }

    @Override
    public void deleteSnapshotChunks(long index, int count) throws IOException {
        call();
        store.deleteSnapshotChunks(index, count);
        parts.remove(index);
    }

    @Override
    public void flush() throws IOException {
        call();
        if (unflushedVote != null) {
            store.persistAndFlushTerm(unflushedVote);
            unflushedVote = null;
        }
        if (isSnapshotWhole || !flaws.contains(Flaw.UNFLUSHED_ENTRIES)) {
            store.flush();
        }
        isSnapshotWhole = false;
        flushedIndex = lastIndex();
    }
}
