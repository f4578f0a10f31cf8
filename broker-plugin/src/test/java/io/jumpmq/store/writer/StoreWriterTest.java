package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SMALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedStore;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import io.jumpmq.store.writer.StoreWriter.Next;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When the writer ends a round, and how long it delays records whose flush no caller awaits. */
class StoreWriterTest {
    private static final int MIB = 1 << 20;
    private static final int LAZY_BYTES = 256 << 10;

    private final StoreUnderTest store = new StoreUnderTest(Duration.ZERO, 8 * MIB);
    private final Log queue = store.open(1);

    StoreWriterTest() throws IOException {}

    /** Stores messages from position 0 on, and lets the store become idle. */
    private void storeMessages(int count) throws IOException {
        LongStream.range(0, count).forEach(position -> queue.put(position, SMALL));
        store.settle();
        store.calls.clear();
    }

    /** Deletes a message, and makes the writer write that at once, by reading. */
    private void deleteAndRead(long position) throws IOException {
        queue.delete(position);
        queue.read(0);
        store.write();
    }

    @Test
    void aQueueRecoversItsMessagesWhileTheWritersThreadIsNotRunning() throws IOException {
        storeMessages(2);

        assertThat(store.messages.recovered(1, QueueSettings.plain(true, false)).count())
                .isEqualTo(2);
    }

    @Test
    void anIdleStoreWaitsAndLeavesTheDiskAlone() throws IOException {
        store.settle();

        assertThat(store.write()).isEqualTo(Next.WAIT);
        assertThat(store.calls).isEmpty();
    }

    @Test
    void recordsThatNobodyWaitsForAreFlushedTenMillisecondsAfterTheFirst() throws IOException {
        queue.put(0, SMALL);
        assertThat(store.write()).isEqualTo(Next.GO_ON);
        store.advance(Duration.ofMillis(10).minusNanos(1));
        queue.put(1, SMALL);
        store.write();
        assertThat(store.write()).isEqualTo(Next.WAIT);
        assertThat(store.calls).isEmpty();

        store.advance(Duration.ofNanos(1));
        assertThat(store.write()).isEqualTo(Next.GO_ON);
        assertThat(queue.flushed()).containsExactly(0L, 1L);
        assertThat(store.unflushedBytes()).isZero();
    }

    @Test
    void aDeletionIsWrittenAfterTenMillisecondsAndFlushedAfterTenIdleOnesMore() throws IOException {
        storeMessages(1);
        queue.delete(0);
        store.write();
        store.advance(Duration.ofMillis(10));
        store.write();
        assertThat(store.write()).isEqualTo(Next.WAIT);
        assertThat(store.calls).containsExactly("write log");

        store.advance(Duration.ofMillis(10));
        assertThat(store.write()).isEqualTo(Next.WAIT);
        assertThat(queue.flushed()).isEmpty();
    }

    @Test
    void theFlushedOffsetIsRecordedOnceTheWriterHasBeenIdleForTenMilliseconds() throws IOException {
        queue.publish(0, SMALL);
        assertThat(store.write()).isEqualTo(Next.GO_ON);
        store.calls.clear();
        store.write();
        assertThat(store.calls).isEmpty();

        store.advance(Duration.ofMillis(10));
        store.write();
        assertThat(store.calls).containsExactly("write log", "flush log");
    }

    @Test
    void aWriterThatIsNeverIdleDelaysRecordsForAtMost256Rounds() throws IOException {
        for (int position = 0; position < 256; position++) {
            queue.put(position, SMALL);
            store.write();
        }
        assertThat(store.calls).isEmpty();

        queue.put(256, SMALL);
        store.write();
        store.flush();
        assertThat(queue.flushed()).hasSize(257);
    }

    @ParameterizedTest
    @CsvSource({"-1, 0", "0, 1"})
    void recordsAreNotDelayedOnceTheyTake256KiB(int difference, int flushed) throws IOException {
        queue.put(0, LAZY_BYTES + difference);
        store.write();
        store.flush();

        assertThat(queue.flushed()).hasSize(flushed);
    }

    @Test
    void aReadSeesDelayedRecordsAndCausesNoFlush() throws IOException {
        storeMessages(2);
        queue.delete(0);
        List<Stored> read = queue.read(0);
        store.write();
        store.reads.runAll();
        store.turns.runAll();

        assertThat(read).extracting(Stored::position).containsExactly(1L);
        assertThat(store.calls).containsExactly("write log");
    }

    @Test
    void aBusyWriterFlushesDeletionsWithEveryTenthWrite() throws IOException {
        storeMessages(20);
        for (int deleted = 1; deleted <= 20; deleted++) {
            deleteAndRead(deleted - 1);
            assertThat(store.calls).filteredOn("flush log"::equals).hasSize(deleted / 10);
        }
    }

    @Test
    void aLargeWriteIsFlushedAtOnceAlthoughNobodyWaitsForIt() throws IOException {
        queue.call(log -> log.saveTable(new byte[LAZY_BYTES]));
        queue.read(0);
        store.write();

        assertThat(store.calls).endsWith("flush log");
    }

    @Test
    void deletionsAreFlushedAtOnceWhileDiskSpaceIsShort() throws IOException {
        storeMessages(1);
        store.messages.limitDisk(Long.MAX_VALUE);
        queue.delete(0);
        store.write();
        store.write();

        assertThat(queue.flushed()).isEmpty();
    }

    @Test
    void aRoundEndsAfterFourMiBAndTheNextOneTakesTheRest() throws IOException {
        queue.publish(0, 4 * MIB - SMALL);
        queue.publish(1, SMALL);
        queue.publish(2, SMALL);
        store.write();
        store.flush();
        assertThat(queue.confirms).containsExactly(1L);

        store.write();
        assertThat(queue.confirms).containsExactly(1L, 2L);
    }

    @Test
    void aStopFlushesEverythingThatWasSubmittedBeforeIt() throws IOException {
        queue.put(0, SMALL);
        store.write();
        queue.publish(1, SMALL);
        store.messages.stop(Map.of());

        assertThat(store.write()).isEqualTo(Next.STOP);
        assertThat(store.flush()).as("the flusher continues").isFalse();
        assertThat(queue.flushed()).containsExactly(0L, 1L);
        assertThat(queue.confirms).containsExactly(1L);
    }

    @Test
    void aStopOfAnIdleStoreFlushesTheJournalAndEndsTheFlusher() throws IOException {
        store.changeCatalog();
        store.messages.stop(Map.of());
        store.write();

        assertThat(store.journal.isUnflushed()).isFalse();
        assertThat(store.flush()).as("the flusher continues").isFalse();
    }

    /** A start refuses a directory in which a flushed message belongs to a queue that the catalog does not know. */
    @Test
    void aStopThatFailsToFlushAQueuesDeclarationLeavesADirectoryThatOpens() throws IOException {
        store.journal.belongTo(Incarnation.ofNewNode());
        store.changeCatalog();
        queue.publish(0, SMALL);
        store.catalogDisk.failOneFlush(0);
        store.messages.stop(Map.of());
        assertThatThrownBy(store::write).hasMessage("simulated error: FLUSH");

        SimulatedStore restarted =
                new SimulatedStore(Simulation.inOrder(0), store.catalogDisk.flushed(), store.disk.kill());
        assertThat(restarted.recovered()).isEmpty();
    }
}
