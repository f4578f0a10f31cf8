package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.cluster.EngineCodec;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.raft.DiskRaftStore;
import io.microraft.model.impl.log.DefaultLogEntryOrBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A node that starts with some free space also starts with more. Its three directories share one file system. */
@Tag("slow")
class StartSpaceTest {
    private static final long SEGMENT = 64 << 20;

    enum Node {
        NEW(false, false),
        STOPPED(false, true),
        NEW_MEMBER(true, false),
        STOPPED_MEMBER(true, true);

        final boolean isMember;
        final boolean hasRun;

        Node(boolean isMember, boolean hasRun) {
            this.isMember = isMember;
            this.hasRun = hasRun;
        }
    }

    @ParameterizedTest
    @EnumSource
    void moreSpaceNeverMakesAStartFail(Node node) throws IOException {
        long first = Long.getLong("seed", 1);
        for (long seed = first; seed < first + Long.getLong("seeds", 1); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            List<Change> catalog = IntStream.range(0, random.nextInt(1_000))
                    .<Change>mapToObj(i -> new Change.VhostCreated("v" + i, "x".repeat(1_000), Set.of()))
                    .toList();
            StoreDisks found = new StoreDisks(new SimulatedDisk(), new SimulatedDisk(), new SimulatedDisk());
            if (node.hasRun) {
                // With smaller files, as in a backup, the start cannot reuse the former run's space.
                start(found, node, catalog, SEGMENT >> random.nextInt(4, 10), 1 + random.nextInt(1 << 20));
            }
            long enough = -1;
            for (long free = 0; free < 3 * SEGMENT; free += 1 + random.nextLong((1 << 20) + free / 8)) {
                if (starts(found, free, node, catalog)) {
                    enough = enough < 0 ? free : enough;
                } else {
                    assertThat(enough)
                            .as("-Dseed=%d: the start fails with %d free bytes, but not with fewer", seed, free)
                            .isNegative();
                }
            }
            assertThat(enough).as("-Dseed=%d", seed).isNotNegative();
        }
    }

    private static boolean starts(StoreDisks found, long free, Node node, List<Change> catalog) throws IOException {
        SimulatedDisk fileSystem = new SimulatedDisk();
        fileSystem.room(free);
        StoreDisks disks = found.map((name, disk) -> {
            SimulatedDisk copy = ((SimulatedDisk) disk).kill();
            copy.shareRoomWith(fileSystem);
            return copy;
        });
        try {
            start(disks, node, catalog, SEGMENT, 0);
            return true;
        } catch (NotWrittenException e) {
            return false;
        }
    }

    /** Lets the store's threads do all that they can before the Raft log is opened, and then appends to that log. */
    private static void start(StoreDisks disks, Node node, List<Change> catalog, long segmentBytes, int entryBytes)
            throws IOException {
        Simulation simulation = Simulation.inOrder(0);
        SimulatedStore store = new SimulatedStore(
                simulation,
                (SimulatedDisk) disks.catalog(),
                (SimulatedDisk) disks.messages(),
                (SimulatedDisk) disks.consensus(),
                Duration.ZERO,
                segmentBytes);
        if (!node.isMember) {
            store.begin(catalog);
            return;
        }
        store.beginMember(catalog);
        store.workers().forEach(simulation::actor);
        simulation.settle();
        DiskRaftStore raft = store.openRaftStore(new EngineCodec()).store();
        if (entryBytes > 0) {
            raft.persistLogEntries(List.of(new DefaultLogEntryOrBuilder()
                    .setIndex(1)
                    .setTerm(1)
                    .setOperation(new byte[entryBytes])
                    .build()));
            raft.flush();
        }
    }
}
