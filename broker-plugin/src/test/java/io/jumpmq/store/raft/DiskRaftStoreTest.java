package io.jumpmq.store.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.EngineCodec;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.DamagedException;
import io.microraft.RaftEndpoint;
import io.microraft.model.impl.log.DefaultLogEntryOrBuilder;
import io.microraft.model.impl.log.DefaultRaftGroupMembersViewOrBuilder;
import io.microraft.model.impl.log.DefaultSnapshotChunkOrBuilder;
import io.microraft.model.impl.persistence.DefaultRaftEndpointPersistentStateOrBuilder;
import io.microraft.model.impl.persistence.DefaultRaftTermPersistentStateOrBuilder;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the files that hold a node's Raft vote and log. Random power losses are covered by the simulation of the Raft
 * cluster.
 */
class DiskRaftStoreTest {
    private static final long RESERVE = 1 << 10;
    private static final NodeId NODE = NodeId.of(1, 2);
    private static final EngineCodec CODEC = new EngineCodec();
    private static final RaftEndpoint SELF = CODEC.raftEndpointSerializer()
            .deserialize(ByteBuffer.allocate(16).putLong(1).putLong(2).array());
    private static final RaftGroupMembersView MEMBERS = new DefaultRaftGroupMembersViewOrBuilder()
            .setLogIndex(0)
            .setMembers(List.of(SELF))
            .setVotingMembers(List.of(SELF))
            .build();

    private final List<Throwable> failures = new ArrayList<>();

    private DiskRaftStore.Opened open(SimulatedDisk disk) throws IOException {
        return DiskRaftStore.open(
                disk,
                () -> {},
                new StoreFailure(failures::add),
                NODE,
                CODEC,
                RESERVE,
                RaftRecovery.read(disk, DamageHandler.REFUSED));
    }

    private DiskRaftStore begun(SimulatedDisk disk) throws IOException {
        DiskRaftStore store = open(disk).store();
        store.persistAndFlushLocalEndpoint(new DefaultRaftEndpointPersistentStateOrBuilder()
                .setLocalEndpoint(SELF)
                .setVoting(true)
                .build());
        store.persistAndFlushInitialGroupMembers(MEMBERS);
        return store;
    }

    @Test
    void anOpenedStoreLeavesNoSecondCopyOfTheLogInMemory() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        DiskRaftStore store = begun(disk);
        append(store, 1, 5, 100);
        snapshot(store, 3, 100);
        store.close();
        RaftRecovery.Found found = RaftRecovery.read(disk, DamageHandler.REFUSED);

        DiskRaftStore.Opened opened =
                DiskRaftStore.open(disk, () -> {}, new StoreFailure(failures::add), NODE, CODEC, RESERVE, found);

        assertThat(opened.restored().orElseThrow().getLogEntries()).hasSize(2);
        assertThat(found.entries()).isEmpty();
        assertThat(found.snapshot()).isEmpty();
    }

    private static void vote(DiskRaftStore store, int term) throws IOException {
        store.persistAndFlushTerm(new DefaultRaftTermPersistentStateOrBuilder()
                .setTerm(term)
                .setVotedFor(SELF)
                .build());
    }

    private static void append(DiskRaftStore store, long from, long to, int bytes) throws IOException {
        List<LogEntry> entries = new ArrayList<>();
        for (long index = from; index <= to; index++) {
            byte[] operation = Arrays.copyOf(("entry " + index).getBytes(UTF_8), bytes);
            entries.add(new DefaultLogEntryOrBuilder()
                    .setIndex(index)
                    .setTerm(1)
                    .setOperation(operation)
                    .build());
        }
        store.persistLogEntries(entries);
        store.flush();
    }

    private static void snapshot(DiskRaftStore store, long index, int bytes) throws IOException {
        for (int part = 0; part < 3; part++) {
            store.persistSnapshotChunk(part(index, part, bytes));
        }
        store.flush();
        store.truncateLogEntriesUntil(index);
    }

    private static SnapshotChunk part(long index, int part, int bytes) {
        return new DefaultSnapshotChunkOrBuilder()
                .setIndex(index)
                .setTerm(1)
                .setSnapshotChunkIndex(part)
                .setSnapshotChunkCount(3)
                .setGroupMembersView(MEMBERS)
                .setOperation(Arrays.copyOf(("part " + part).getBytes(UTF_8), bytes))
                .build();
    }

    /** The restored state as text. */
    private static String told(RestoredRaftState state) {
        StringBuilder told = new StringBuilder();
        told.append(state.getLocalEndpointPersistentState().isVoting())
                .append(state.getTermPersistentState().getTerm())
                .append(state.getTermPersistentState().getVotedFor());
        if (state.getSnapshotEntry() != null) {
            told.append(" snapshot ").append(state.getSnapshotEntry().getIndex());
            for (Object part : (List<?>) state.getSnapshotEntry().getOperation()) {
                told.append(new String((byte[]) ((SnapshotChunk) part).getOperation(), UTF_8));
            }
        }
        state.getLogEntries()
                .forEach(entry ->
                        told.append(entry.getIndex()).append(new String((byte[]) entry.getOperation(), UTF_8)));
        return told.toString();
    }

    private String restored(SimulatedDisk disk) throws IOException {
        return told(open(disk).restored().orElseThrow());
    }

    @Test
    void aStartRestoresThePersistedState() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        DiskRaftStore store = begun(disk);
        vote(store, 3);
        append(store, 1, 9, 40);
        snapshot(store, 6, 50);
        append(store, 10, 12, 40);
        store.truncateLogEntriesFrom(12);
        vote(store, 4);
        RestoredRaftState found = open(disk.kill()).restored().orElseThrow();
        assertThat(found.getTermPersistentState().getTerm()).isEqualTo(4);
        assertThat(found.getTermPersistentState().getVotedFor()).isEqualTo(SELF);
        assertThat(found.getSnapshotEntry().getIndex()).isEqualTo(6);
        assertThat(found.getSnapshotEntry().getSnapshotChunkCount()).isEqualTo(3);
        assertThat(found.getLogEntries()).extracting(LogEntry::getIndex).containsExactly(7L, 8L, 9L, 10L, 11L);
    }

    @Test
    void truncationBelowTheSnapshotLeavesAFileThatOpens() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        DiskRaftStore store = begun(disk);
        append(store, 1, 4, 40);
        snapshot(store, 6, 50);
        store.truncateLogEntriesFrom(3);
        append(store, 7, 8, 40);
        RestoredRaftState found = open(disk.kill()).restored().orElseThrow();
        assertThat(found.getLogEntries()).extracting(LogEntry::getIndex).containsExactly(7L, 8L);
    }

    @Test
    void flushingASnapshotDropsTheEntriesThatConflictWithIt() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        DiskRaftStore store = begun(disk);
        append(store, 1, 9, 40);
        store.persistSnapshotChunk(new DefaultSnapshotChunkOrBuilder()
                .setIndex(6)
                .setTerm(2)
                .setSnapshotChunkIndex(0)
                .setSnapshotChunkCount(1)
                .setGroupMembersView(MEMBERS)
                .setOperation(new byte[1])
                .build());
        store.flush();
        RestoredRaftState found = open(disk.kill()).restored().orElseThrow();
        assertThat(found.getSnapshotEntry().getIndex()).isEqualTo(6);
        assertThat(found.getLogEntries()).isEmpty();
    }

    /**
     * With any damage to a file, the node either refuses to start or still has everything that it acknowledged to its
     * peers.
     */
    @Test
    void aDamagedFileFailsTheStartOrLosesNothing() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        DiskRaftStore store = begun(disk);
        append(store, 1, 4, 30);
        snapshot(store, 3, 30);
        vote(store, 2);
        append(store, 5, 6, 30);
        vote(store, 3);
        String whole = restored(disk.kill());
        SplittableRandom random = new SplittableRandom(1);
        int refused = 0;
        int served = 0;
        for (String name : disk.list()) {
            byte[] content = disk.content(name);
            for (int at = -1; at < 3 * content.length; at += 1 + random.nextInt(12)) {
                SimulatedDisk damaged = disk.kill();
                String what = damage(damaged, name, at);
                try {
                    assertThat(restored(damaged)).as(what).isEqualTo(whole);
                    served++;
                } catch (DamagedException e) {
                    assertThat(e.file()).as(what).isNotEmpty();
                    refused++;
                }
            }
        }
        assertThat(refused).isGreaterThan(50);
        assertThat(served).isGreaterThan(50);
    }

    private static String damage(SimulatedDisk disk, String name, int kind) throws IOException {
        byte[] content = disk.content(name).clone();
        int at = kind % content.length;
        if (kind < 0) {
            disk.delete(name);
            return name + " removed";
        } else if (kind < content.length) {
            disk.replace(name, ByteBuffer.wrap(content, 0, at));
            return name + " cut to " + at;
        }
        content[at] ^= (byte) (kind < 2 * content.length ? 1 : 0x80);
        disk.replace(name, ByteBuffer.wrap(content));
        return name + " flipped at " + at;
    }

    /**
     * The start must not take the damaged vote for a write that the power loss tore, because the node could then vote
     * twice in a term.
     */
    @Test
    void aDamagedVoteFailsTheStartEvenAfterAPowerLoss() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 200; i++) {
            SimulatedDisk disk = new SimulatedDisk();
            DiskRaftStore store = begun(disk);
            append(store, 1, 1 + random.nextInt(5), 30);
            vote(store, 7);
            SimulatedDisk found = disk.crash(random);
            String log = found.list().get(0);
            byte[] content = found.content(log);
            int end = content.length - 1;
            while (content[end] == 0) {
                end--;
            }
            content[end - random.nextInt(38)] ^= 1; // The vote is the last record.
            assertThatThrownBy(() -> open(found))
                    .isInstanceOf(DamagedException.class)
                    .hasMessageContaining("vote twice");
        }
    }

    @Test
    void aFullDiskRefusesNewEntriesButStillTakesVotesAndSnapshots() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        DiskRaftStore store = begun(disk);
        append(store, 1, 10, 30);
        disk.room(0);
        assertThat(store.hasRoom(100)).isTrue(); // The file still has preallocated space.
        long last = 10;
        while (store.hasRoom(100)) {
            append(store, ++last, last, 30);
        }
        vote(store, 5);
        snapshot(store, last - 1, 200);
        vote(store, 6);
        assertThat(failures).isEmpty();
        String found = restored(disk.kill());
        assertThat(found).startsWith("true6").contains("snapshot " + (last - 1));
        disk.room(1 << 20);
        assertThat(store.hasRoom(100_000)).isTrue();
    }

    @Test
    void snapshotsKeepTheFilesSmall() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        DiskRaftStore store = begun(disk);
        for (int round = 0; round < 50; round++) {
            int bytes = round == 10 ? 10_000 : 100;
            assertThat(store.hasRoom(20L * bytes)).isTrue();
            append(store, round * 20L + 1, round * 20L + 20, bytes);
            snapshot(store, round * 20L + 15, 300);
        }
        long size = 0;
        for (String name : disk.list()) {
            size += disk.content(name).length;
        }
        assertThat(size).isLessThan(20_000);
    }

    /**
     * The parameter chooses which flush fails: that of the entries, of the snapshot's file or of the manifest. The next
     * start is then interrupted by a power loss at each of its disk calls in turn.
     */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void aStartAfterAFailedFlushReliesOnNothingThatIsOnlyInThePageCache(int flushes) throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        DiskRaftStore store = begun(disk);
        vote(store, 7);
        disk.failOneFlush(flushes);
        assertThatThrownBy(() -> {
                    append(store, 1, 10, 30);
                    snapshot(store, 5, 100);
                })
                .hasMessageContaining("simulated");

        for (int calls = 0; ; calls++) {
            SimulatedDisk restarted = disk.kill();
            restarted.failAfter(calls);
            String started;
            try {
                started = restored(restarted);
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("simulated");
                assertThat(restored(restarted.crash(new SplittableRandom(calls))))
                        .startsWith("true7");
                continue;
            }
            assertThat(restored(restarted.crash(new SplittableRandom(calls)))).isEqualTo(started);
            return;
        }
    }

    @Test
    void everyCallFailsAfterOneHasFailed() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        DiskRaftStore store = begun(disk);
        append(store, 1, 1, 30);
        disk.plan(SimulatedDisk.Call.FLUSH, 0, SimulatedDisk.Fault.ERROR, false);
        assertThatThrownBy(() -> append(store, 2, 2, 30)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> vote(store, 2)).isInstanceOf(IOException.class);
        assertThatThrownBy(store::flush).isInstanceOf(IOException.class);
        assertThat(failures).hasSize(1);
    }
}
