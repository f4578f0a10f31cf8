package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SMALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.store.SimulatedDisk.Call;
import io.jumpmq.store.SimulatedDisk.Fault;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What is flushed in which order, and when the queues hear of it. */
class StoreFlusherTest {
    /** The smallest round that the writing thread leaves to the flushing thread. */
    private static final int LARGE = 64 << 10;

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private StoreUnderTest store;
    private Log queue;

    @BeforeEach
    void openWithoutAFlushInterval() throws IOException {
        open(Duration.ZERO);
    }

    private void open(Duration flushEvery) throws IOException {
        store = new StoreUnderTest(flushEvery, 4 << 20);
        queue = store.open(1);
    }

    private void writeAndFlush() throws IOException {
        store.write();
        store.flush();
    }

    @Test
    void anIdleWriterFlushesASmallRoundItself() throws IOException {
        queue.publish(0, LARGE - 1);
        store.write();

        assertThat(queue.confirms).containsExactly(0L);
        assertThat(queue.flushed()).containsExactly(0L);
    }

    @Test
    void aLargeRoundIsConfirmedOnlyAfterTheFlushingThreadHasFlushedIt() throws IOException {
        queue.publish(0, LARGE);
        store.write();
        assertThat(queue.confirms).isEmpty();

        assertThat(store.flush()).as("the flusher continues").isTrue();
        assertThat(queue.confirms).containsExactly(0L);
        assertThat(queue.flushed()).containsExactly(0L);
    }

    @Test
    void aSmallRoundDoesNotOvertakeOneThatWaitsAndOneFlushCoversBoth() throws IOException {
        queue.publish(0, LARGE);
        store.write();
        queue.publish(1, SMALL);
        store.write();
        assertThat(queue.confirms).isEmpty();

        store.flush();
        assertThat(store.calls).containsExactly("write log", "write log", "flush log");
        assertThat(queue.confirms).containsExactly(0L, 1L);

        queue.publish(2, SMALL);
        store.write();
        assertThat(queue.confirms).as("nothing waits any more").endsWith(2L);
    }

    @Test
    void aLaterRoundThatWroteNothingDoesNotCancelTheFlush() throws IOException {
        queue.publish(0, LARGE);
        store.write();
        AtomicBoolean safe = queue.safe();
        store.write();
        assertThat(safe).isFalse();

        store.flush();
        assertThat(safe).isTrue();
        assertThat(queue.flushed()).containsExactly(0L);
    }

    @Test
    void aQueuesDeclarationIsFlushedBeforeItsMessages() throws IOException {
        store.changeCatalog();
        queue.publish(0, SMALL);
        store.write();

        assertThat(store.calls).containsExactly("write log", "flush journal", "flush log");
    }

    @Test
    void aCatalogChangeIsAnsweredAfterTheJournalIsFlushed() throws IOException {
        store.changeCatalog();
        store.messages.whenFlushed(() -> store.calls.add("answer"));
        store.write();

        assertThat(store.calls).containsExactly("flush journal", "answer");
    }

    @Test
    void aRequestedFlushCoversTheJournalOnlyIfItHasChanged() throws IOException {
        store.messages.whenCatalogFlushed(() -> store.calls.add("first"));
        store.write();
        store.changeCatalog();
        store.messages.whenCatalogFlushed(() -> store.calls.add("second"));
        store.write();

        assertThat(store.calls).containsExactly("first", "flush journal", "second");
    }

    @ParameterizedTest
    @ValueSource(strings = {"write", "flush", "journal", "directory"})
    void nothingIsConfirmedOrSafeAfterAFailure(String failing) throws IOException {
        for (int footprint : new int[] {SMALL, LARGE}) {
            open(Duration.ZERO);
            store.changeCatalog();
            fail(failing);
            queue.publish(0, footprint);
            AtomicBoolean safe = queue.safe();

            assertThatThrownBy(this::writeAndFlush).isInstanceOf(IOException.class);
            assertThat(queue.confirms).isEmpty();
            assertThat(safe).isFalse();
        }
    }

    private void fail(String what) {
        switch (what) {
            case "write" -> store.disk.plan(Call.WRITE, 0, Fault.ERROR, false);
            case "flush" -> store.disk.failOneFlush(0);
            case "journal" -> store.catalogDisk.failOneFlush(0);
            default -> store.isDirectoryLost = true;
        }
    }

    @Test
    void publishersAreBlockedWhileTooMuchWaitsForTheFlush() throws IOException {
        queue.publish(0, (int) StoreUnderTest.MAX_UNFLUSHED);
        assertThat(store.messages.congestion()).isEqualTo(Congestion.NONE);
        queue.publish(1, SMALL);
        store.write();
        assertThat(store.messages.congestion()).isEqualTo(Congestion.BUSY);

        store.flush();
        assertThat(store.messages.congestion()).isEqualTo(Congestion.NONE);
        assertThat(store.unflushedBytes()).isZero();
    }

    @Test
    void aDeletedQueueIsKnownUntilItsDeletionIsFlushed() throws IOException {
        queue.publish(0, LARGE);
        queue.call(ReplicaLog::deleteQueue);
        store.write();
        assertThat(store.messages.queues()).containsExactly(1L);

        store.flush();
        assertThat(store.messages.queues()).isEmpty();
    }

    @Test
    void theWriterMayPauseForMoreWorkOnlyWhileLittleWaitsForAFlush() throws IOException {
        queue.publish(0, LARGE - 1);
        assertThat(store.messages.flusher.coalesces()).isTrue();
        store.write();
        queue.publish(1, LARGE);
        assertThat(store.messages.flusher.coalesces()).isFalse();

        open(INTERVAL);
        assertThat(store.messages.flusher.coalesces()).isFalse();
    }

    @Test
    void withAFlushIntervalConfirmsAndAnswersFollowTheWriteButSafetyFollowsTheFlush() throws IOException {
        open(INTERVAL);
        store.changeCatalog();
        store.messages.whenFlushed(() -> store.calls.add("answer"));
        queue.publish(0, SMALL);
        AtomicBoolean safe = queue.safe();

        store.write();
        assertThat(queue.confirms).containsExactly(0L);
        assertThat(safe).isFalse();

        store.flush();
        assertThat(store.calls).containsExactly("write log", "answer", "flush journal", "flush log");
        assertThat(safe).isTrue();
        assertThat(queue.confirms).containsExactly(0L);
    }

    @Test
    void withAFlushIntervalNothingIsConfirmedInADeletedDirectory() throws IOException {
        open(INTERVAL);
        store.isDirectoryLost = true;
        queue.publish(0, SMALL);

        assertThatThrownBy(store::write).hasMessage("the directory was deleted");
        assertThat(queue.confirms).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"flush", "journal", "directory"})
    void withAFlushIntervalNothingIsSafeAfterAFailure(String failing) throws IOException {
        open(INTERVAL);
        store.changeCatalog();
        queue.put(0, SMALL);
        AtomicBoolean safe = queue.safe();
        store.write();
        fail(failing);

        assertThatThrownBy(store::flush).isInstanceOf(IOException.class);
        assertThat(safe).isFalse();
    }
}
