package io.jumpmq.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.LogListener.Unreadable;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.testing.ExpectedLog;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * What an elastic queue needs from its log: the bucket of each message, reads by position, its assignment of buckets to
 * members, and state records, which hold the queue's internal state.
 */
class ElasticLogTest {
    private static final long UNLIMITED = Long.MAX_VALUE / 2;

    private SteppedReplica replica;

    @BeforeEach
    void open() throws IOException {
        replica = new SteppedReplica();
    }

    private void put(long from, long to, int size) {
        replica.call(log -> LongStream.range(from, to).forEach(position -> {
            byte[] body = String.format("%-" + size + "s", "<" + position + ">").getBytes(UTF_8);
            Message message = new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), body);
            log.put(new Stored(position, message, Long.MAX_VALUE, 0, null, true, false, null, 65_535 - (int) position));
        }));
        replica.settle();
    }

    private void saveTable(String table) {
        replica.call(log -> log.saveTable(table.getBytes(UTF_8)));
        replica.safe();
        replica.settle();
    }

    /** Writes and deletes enough messages to replace all segments. */
    private void churn() {
        for (int i = 0; i < 10; i++) {
            put(1000, 1003, 20_000);
            replica.call(log -> log.deleteAll(1000, 1002));
            replica.safe();
            replica.settle();
        }
    }

    /**
     * Restarts the store this many times. After two restarts, it indexes the earlier segments from their summary files,
     * without reading the segments.
     */
    private void restart(int times) throws IOException {
        for (int i = 0; i < times; i++) {
            replica = new SteppedReplica(replica.catalog.flushed(), replica.disk.flushed());
        }
    }

    private String table() {
        byte[] table = replica.recovered().table();
        return table == null ? "none" : new String(table, UTF_8);
    }

    @Test
    void aLoadReadsTheFirstRequestedPositionsUpToItsByteLimitAndSkipsMissingOnes() {
        put(0, 10, 1000);
        replica.call(log -> log.delete(8));

        assertThat(replica.load(3500, 9, 8, 2, 5, 0).messages())
                .map(Stored::position)
                .containsExactly(2L, 5L, 9L);
        assertThat(replica.load(1, 8, 7, 1).messages()).map(Stored::position).containsExactly(7L);
        assertThat(replica.load(1, 8, 99).messages()).isEmpty();
    }

    @Test
    void aLoadCombinesReadsOfAdjacentMessagesWhateverTheRequestedOrder() {
        put(0, 10, 1000);
        int before = replica.disk.reads();

        assertThat(replica.load(1 << 20, 9, 1, 7, 3, 5).messages()).hasSize(5);

        assertThat(replica.disk.reads() - before).isEqualTo(1);
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void theBucketOfAnUnreadableMessageSurvivesRestartsAndCompaction() throws IOException {
        put(0, 3, 100);
        restart(2);
        assertThat(replica.disk.damage("<1>".getBytes(UTF_8))).isTrue();
        restart(1);
        List<String> all = List.of("0 in 65535", "1 in 65534", "2 in 65533");
        assertThat(replica.buckets()).isEqualTo(all);

        Loaded loaded = replica.load(1 << 20, 2, 1, 0);
        assertThat(loaded.messages()).map(Stored::position).containsExactly(0L, 2L);
        assertThat(loaded.unreadable()).containsExactly(new Unreadable(1, 100, false));

        for (int round = 0; round < 2; round++) {
            for (int start = 0; start < 2; start++) {
                restart(1);
                assertThat(replica.buckets()).isEqualTo(all);
            }
            churn();
        }
        assertThat(replica.disk.list()).doesNotContain(Segment.name(1));
    }

    private void putState(long position, String state) {
        Message wrapped = StateFormat.wrap((byte) 1, state.getBytes(UTF_8));
        replica.call(log ->
                log.put(new Stored(position, wrapped, Long.MAX_VALUE, 0, null, true, false, null, Stored.STATE)));
        replica.safe();
        replica.settle();
    }

    @Test
    void aStateRecordSurvivesCompactionAndIsNeverLoadedAsAMessage() throws IOException {
        putState(0, "paused");
        put(1, 2, 100);
        putState(5_000, "alone in its index block");
        for (int starts = 0; starts < 3; starts++) {
            churn();
            restart(starts);
            replica.call(log -> log.load(0, Priorities.ALL, 10, 1 << 20, 0));

            assertThat(replica.recovered().states()).containsExactly(0L, 5_000L);
            assertThat(replica.recovered().count()).isEqualTo(1);
            assertThat(replica.recovered().end()).isEqualTo(5_001);
            assertThat(replica.loads.remove(0).messages()).map(Stored::position).containsExactly(1L);
            assertThat(replica.read(0).messages()).map(Stored::isState).containsExactly(true, false, true);
            assertThat(replica.contents().get(0L)).startsWith("paused");
        }
        assertThat(replica.disk.list()).doesNotContain(Segment.name(1));
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void aDamagedStateRecordIsReportedAndNeverCountsAsAMessage() throws IOException {
        putState(0, "paused");
        putState(1, "intact");
        restart(2);
        assertThat(replica.disk.damage("paused".getBytes(UTF_8))).isTrue();

        StoreDisks disks = new StoreDisks(replica.catalog.kill(), replica.disk.kill(), new SimulatedDisk());
        try (StoreInspection inspection = StoreInspection.open(() -> {}, disks)) {
            assertThat(inspection.check().findings())
                    .map(StoreInspection.Finding::what)
                    .containsExactly("state record 0 of queue 'q' in vhost '/' cannot be read");
            inspection.repair(OfflineReplay::run);
        }
        SteppedReplica repaired = new SteppedReplica((SimulatedDisk) disks.catalog(), (SimulatedDisk) disks.messages());
        assertThat(repaired.recovered().states()).containsExactly(1L);

        for (int starts = 1; starts < 3; starts++) {
            churn();
            restart(starts);
            assertThat(replica.recovered().states()).containsExactly(0L, 1L);
            assertThat(replica.recovered().count()).isZero();
        }
    }

    @Test
    void theLatestAssignmentTableSurvivesCompactionAndRestarts() throws IOException {
        saveTable("first");
        saveTable("second");
        for (int starts = 1; starts < 4; starts++) {
            churn();
            assertThat(replica.store.messages().figures().segments()).isLessThanOrEqualTo(2);
            restart(starts);
            assertThat(table()).isEqualTo("second");
        }
    }

    @Test
    void anAssignmentTableWaitsForDiskSpaceWithoutDelayingMessages() throws IOException {
        put(0, 4, 40_000);
        replica.disk.duringCalls(() -> replica.disk.room(0)); // Compaction then needs the prepared file.
        String large = "x".repeat(30_000);
        replica.call(log -> log.saveTable(large.getBytes(UTF_8)));
        List<Boolean> safe = replica.safe();
        replica.settle();
        assertThat(safe).hasSize(1);
        assertThat(table()).isEqualTo(large);
        assertThat(new SteppedReplica(replica.catalog.flushed(), replica.disk.kill())
                        .recovered()
                        .table())
                .isNull();

        replica.disk.duringCalls(() -> {});
        replica.disk.room(UNLIMITED);
        replica.store.pass(Duration.ofSeconds(2)); // The store measures the free space once a second.
        replica.settle();
        restart(1);
        assertThat(table()).isEqualTo(large);
    }

    @Test
    void anAssignmentTableIsDeletedWithItsQueue() throws IOException {
        saveTable("kept");
        replica.call(log -> log.deleteQueue());
        saveTable("late");
        assertThat(table()).isEqualTo("none");
        restart(1);
        assertThat(table()).isEqualTo("none");
    }

    @Test
    void aDamagedAssignmentTableIsReportedAndNoMessageIsLost() throws IOException {
        put(0, 1, 100);
        saveTable("first");
        saveTable("second");
        restart(2);
        assertThat(replica.disk.damage("second".getBytes(UTF_8))).isTrue();

        List<String> dump = new ArrayList<>();
        StoreDisks disks = new StoreDisks(replica.catalog.kill(), replica.disk.kill(), new SimulatedDisk());
        try (StoreInspection inspection = StoreInspection.open(() -> {}, disks)) {
            StoreInspection.Report report =
                    inspection.dump((file, offset, size, type, what) -> dump.add(type + " " + what));
            assertThat(report.starts()).isTrue();
            assertThat(report.findings())
                    .map(StoreInspection.Finding::what)
                    .containsExactly(
                            "the assignment table of queue 'q' in vhost '/' cannot be read; the queue will assign its keys anew");
            inspection.repair(OfflineReplay::run);
            assertThat(inspection.check().isGood()).isTrue();
        }
        assertThat(dump)
                .contains(
                        "message queue 'q' in vhost '/' position 0 body 100 bucket 65535",
                        "table queue 'q' in vhost '/', 5 bytes");
        SteppedReplica repaired = new SteppedReplica((SimulatedDisk) disks.catalog(), (SimulatedDisk) disks.messages());
        assertThat(repaired.recovered().table()).asString(UTF_8).isEqualTo("first");

        restart(1);
        assertThat(table()).isEqualTo("none");
        assertThat(replica.buckets()).containsExactly("0 in 65535");
    }
}
