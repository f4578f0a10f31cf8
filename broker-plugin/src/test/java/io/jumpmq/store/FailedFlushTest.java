package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisk.Call;
import io.jumpmq.store.SimulatedDisk.Fault;
import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.testing.ExpectedLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * A flush fails, and the node restarts without a reboot, so it can read data from the page cache that is not on the
 * disk.
 */
class FailedFlushTest {
    private final SplittableRandom random = new SplittableRandom(1);
    private final SteppedReplica replica = new SteppedReplica();

    FailedFlushTest() throws IOException {}

    private void put(long position, int size) {
        Message message = new Message("", new byte[0], BasicFormat.INSTANCE.header(new byte[2]), new byte[size]);
        replica.call(log -> log.put(new Stored(position, message, Long.MAX_VALUE, 0, null)));
        replica.safe();
        replica.settle();
    }

    /**
     * The message disk after the process has ended, with message 0 on the disk and message 1 only in the page cache.
     */
    private SimulatedDisk afterFailedFlush() {
        put(0, 3_000);
        replica.disk.failOneFlush(0);
        put(1, 3_000);
        assertThat(replica.store.isBroken()).isTrue();
        return replica.disk.kill();
    }

    @Test
    void aMessageRecoveredFromThePageCacheSurvivesALaterPowerLoss() throws IOException {
        SimulatedDisk disk = afterFailedFlush();
        SteppedReplica restarted = new SteppedReplica(replica.catalog.kill(), disk);
        assertThat(restarted.contents()).containsOnlyKeys(0L, 1L);

        assertThat(restarted.afterPowerLoss(random).contents()).containsOnlyKeys(0L, 1L);
    }

    @Test
    void aMessageThatARepairReadFromThePageCacheSurvivesALaterPowerLoss() throws IOException {
        SimulatedDisk disk = afterFailedFlush();
        disk.delete(Watermark.NAME);
        StoreDisks disks = new StoreDisks(replica.catalog, disk, new SimulatedDisk());
        try (StoreInspection inspection = StoreInspection.open(() -> {}, disks)) {
            inspection.repair(OfflineReplay::run);
        }

        assertThat(new SteppedReplica(replica.catalog.crash(random), disk.crash(random)).contents())
                .containsOnlyKeys(0L, 1L);
    }

    @Test
    void startupFailsIfThePageCacheDropsAMessageDuringRecoveryAndSucceedsWhenRetried() throws IOException {
        SimulatedDisk disk = afterFailedFlush();
        SimulatedStore opened = new SimulatedStore(Simulation.inOrder(0), replica.catalog.kill(), disk);

        disk.evictCache();

        assertThatThrownBy(() -> opened.begin(SteppedReplica.CATALOG)).hasMessageContaining("try again");
        assertThat(new SteppedReplica(replica.catalog.kill(), disk.kill()).contents())
                .containsOnlyKeys(0L);
    }

    @Test
    void aStartDeletesNoSegmentThatTheManifestOnTheDiskStillNames() throws IOException {
        SteppedReplica second = new SteppedReplica(replica.catalog.kill(), replica.disk.kill());
        SimulatedDisk disk = second.disk;
        long last = Manifest.read(disk).last();
        for (long number = 1; number < last; number++) { // Restores the segments as they were before compaction.
            disk.replace(Segment.name(number), replica.disk.read(Segment.name(number)));
        }
        new Manifest(1, last, 0).create(disk);
        disk.failOneFlush(0);
        assertThatThrownBy(() -> new Manifest(last, last, 0).write(Manifest.open(disk)))
                .isInstanceOf(IOException.class);

        for (int calls = 0; calls < 12; calls++) {
            SimulatedDisk restarted = disk.kill();
            restarted.failAfter(calls);
            try {
                new SteppedReplica(second.catalog.kill(), restarted);
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("simulated");
            }
            assertThat(new SteppedReplica(second.catalog.kill(), restarted.crash(random)).contents())
                    .isEmpty();
        }
    }

    @Test
    void aCatalogChangeRecoveredFromThePageCacheSurvivesALaterPowerLoss() throws IOException {
        SimulatedDisk disk = replica.catalog.kill();
        CatalogJournal journal = CatalogJournal.open(disk, CatalogRecovery.read(disk, DamageHandler.REFUSED), 1_000);
        journal.snapshot(SteppedReplica.CATALOG, Set.of());
        List<Change> catalog = new ArrayList<>(SteppedReplica.CATALOG);
        catalog.add(new Change.VhostCreated("cached", "", Set.of()));
        journal.append(catalog.subList(2, 3), false);
        disk.failOneFlush(0);
        assertThatThrownBy(journal::flush).isInstanceOf(IOException.class);

        SimulatedStore restarted = new SimulatedStore(Simulation.inOrder(0), disk, replica.disk.kill());
        assertThat(restarted.recovered()).isEqualTo(catalog);
        restarted.begin(catalog);

        assertThat(CatalogRecovery.read(disk.crash(random), DamageHandler.REFUSED)
                        .plain())
                .isEqualTo(catalog);
    }

    @Test
    @ExpectedLog(ExpectedLog.STORE_FAILURE)
    void aFailedBackgroundFlushOfTheDirectoryFailsAnIdleStore() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        disk.plan(Call.CREATE, 1, Fault.LATE_ERROR, false); // Fails the background creation of the second segment file.

        assertThat(new SteppedReplica(new SimulatedDisk(), disk).store.isBroken())
                .isTrue();
    }
}
