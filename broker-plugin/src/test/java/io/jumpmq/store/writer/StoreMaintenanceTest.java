package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SMALL;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.SegmentSummary;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import io.jumpmq.testing.ExpectedLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The disk alarm, the checks of the files, and reclaiming disk space. */
class StoreMaintenanceTest {
    /** The footprint of a message that takes more than half of a segment. */
    private static final int LARGE = 40_000;

    private static final Duration SECOND = Duration.ofSeconds(1);

    private final StoreUnderTest store = new StoreUnderTest();
    private final Log queue = store.open(1);
    private final List<Congestion> alarms = new ArrayList<>();

    StoreMaintenanceTest() throws IOException {
        store.messages.watchDiskAlarm(() -> alarms.add(store.messages.congestion()));
    }

    private void passASecond() throws IOException {
        store.advance(SECOND);
        store.settle();
    }

    private void useUpTheJournal() throws IOException {
        while (!store.journal.isShort()) {
            store.changeCatalog();
        }
    }

    @Test
    void theAlarmIsOnWhileTheFreeSpaceIsBelowTheLimit() throws IOException {
        store.settle();
        store.disk.room(1_000_000);
        store.messages.limitDisk(1_000_000);
        passASecond();
        assertThat(alarms).isEmpty();

        store.disk.room(999_999);
        passASecond();
        assertThat(alarms).containsExactly(Congestion.DISK);

        store.disk.room(1_000_000);
        passASecond();
        assertThat(alarms).containsExactly(Congestion.DISK, Congestion.NONE);
    }

    @Test
    void aNewLimitIsComparedWithTheCurrentFreeSpaceAtOnce() {
        store.disk.room(999_999);
        store.messages.limitDisk(1_000_000);

        assertThat(alarms).containsExactly(Congestion.DISK);
        assertThat(store.messages.diskLimitBytes()).isEqualTo(1_000_000);
    }

    @Test
    void theJournalIsExtendedBeforeItRunsOutEvenIfTheWriterIsNeverIdle() throws IOException {
        useUpTheJournal();
        queue.publish(0, SMALL);
        store.write();

        assertThat(store.journal.isShort()).isFalse();
        assertThat(alarms).isEmpty();
    }

    @Test
    void aJournalThatCannotGrowBlocksPublishersAndIsRetriedEverySecond() throws IOException {
        store.catalogDisk.room(0);
        useUpTheJournal();
        store.write();
        assertThat(alarms).containsExactly(Congestion.DISK);

        store.catalogDisk.room(StoreUnderTest.PLENTY);
        store.advance(SECOND);
        store.write();
        assertThat(alarms).containsExactly(Congestion.DISK);

        store.advance(Duration.ofNanos(1));
        store.write();
        assertThat(alarms).containsExactly(Congestion.DISK, Congestion.NONE);
    }

    @Test
    void aDeletedFileFailsAnIdleStoreWithinASecondAndBlocksPublishers() throws IOException {
        store.settle();
        store.isFileLost = true;
        passASecond();

        assertThat(store.failures).extracting(Throwable::getMessage).containsExactly("a file was deleted");
        assertThat(store.messages.congestion()).isEqualTo(Congestion.DISK);
    }

    @Test
    void eachFullSegmentGetsASummary() throws IOException {
        LongStream.range(0, 3).forEach(position -> queue.publish(position, LARGE));
        store.settle();

        assertThat(store.disk.list())
                .contains(SegmentSummary.name(1), SegmentSummary.name(2))
                .doesNotContain(SegmentSummary.name(3));
    }

    @Test
    void anEmptiedSegmentIsDeletedOnlyAfterTheReadsInFlight() throws IOException {
        queue.publish(0, LARGE);
        queue.publish(1, LARGE);
        store.settle();
        List<Stored> read = queue.read(0);
        store.write();
        queue.delete(0);
        store.messages.limitDisk(Long.MAX_VALUE); // The store then keeps no file for reuse.
        for (int i = 0; i < 5; i++) {
            store.advance(SECOND.multipliedBy(2));
            store.write();
            store.chores.runAll();
        }
        assertThat(store.disk.list()).contains(Segment.name(1));

        store.settle();
        passASecond();
        assertThat(read).extracting(Stored::position).containsExactly(0L, 1L);
        assertThat(store.disk.list()).doesNotContain(Segment.name(1), SegmentSummary.name(1));
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void aReplicaHearsOfADamagedMessageThatTheScanFinds() throws IOException {
        queue.call(log -> log.inventory(inventory -> {}));
        queue.put(0, SMALL);
        byte[] body = "a damaged body".getBytes(UTF_8);
        Message message = new Message("", new byte[0], BasicFormat.INSTANCE.header(new byte[2]), body);
        queue.call(log -> log.put(new Stored(1, message, Long.MAX_VALUE, 0, null)));
        store.settle();
        store.disk.damage(body);

        store.advance(Duration.ofHours(1));
        store.settle();
        assertThat(queue.damaged).containsExactly(1L);
    }
}
