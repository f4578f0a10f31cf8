package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SMALL;
import static io.jumpmq.store.writer.StoreUnderTest.entry;
import static io.jumpmq.store.writer.StoreUnderTest.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.store.FlushedMessages;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import io.jumpmq.store.writer.StoreWriter.Next;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The message log on a full disk, which has no file for its next segment. */
class DeferredMessagesTest {
    /** The footprint of a message that does not fit into the rest of the first segment. */
    private static final int TOO_LARGE = 63 << 10;

    private final StoreUnderTest store = new StoreUnderTest();
    private final Log queue = store.open(1);

    DeferredMessagesTest() throws IOException {
        store.disk.room(0);
    }

    private void freeSpace() throws IOException {
        store.disk.room(StoreUnderTest.PLENTY);
        store.settle();
        assertThat(store.unflushedBytes()).isZero();
    }

    /**
     * Stores empty messages from position 0 on, and returns their number. The segment then has space for a small
     * message, but not for the record that deletes them all.
     */
    private int fillTheSegment() throws IOException {
        int count = 0;
        while (store.messages.figures().liveBytes() < StoreUnderTest.SEGMENT - (5 << 10)) {
            assertThat(count).isLessThan(StoreUnderTest.SEGMENT);
            queue.put(count++, StoreUnderTest.EMPTY);
            store.write();
        }
        store.settle();
        return count;
    }

    @Test
    void messagesWaitInOrderAndAreConfirmedOnceThereIsSpace() throws IOException {
        Log other = store.open(2);
        queue.publish(0, SMALL);
        queue.publish(1, TOO_LARGE);
        queue.publish(2, SMALL);
        other.publish(7, SMALL);
        store.settle();
        assertThat(queue.confirms).containsExactly(0L);
        assertThat(other.confirms).isEmpty();
        assertThat(store.messages.congestion()).isEqualTo(Congestion.DISK);
        assertThat(store.unflushedBytes()).isEqualTo(TOO_LARGE + 2 * SMALL);

        freeSpace();
        assertThat(queue.confirms).isSorted().endsWith(2L);
        assertThat(queue.flushed()).containsExactly(0L, 1L, 2L);
        assertThat(other.confirms).containsExactly(7L);
        assertThat(store.messages.congestion()).isEqualTo(Congestion.NONE);
    }

    @Test
    void waitingMessagesThatNeedNoConfirmGetNone() throws IOException {
        queue.put(0, TOO_LARGE);
        queue.call(log -> log.append(entry(1, SMALL), false));
        store.settle();

        freeSpace();
        assertThat(queue.flushed()).containsExactly(0L);
        assertThat(queue.confirms).isEmpty();
    }

    @Test
    void waitingMessagesCanBeRead() throws IOException {
        queue.publish(0, TOO_LARGE);
        queue.publish(1, SMALL);
        queue.publish(2, SMALL);
        List<Stored> read = queue.read(1);
        queue.call(log -> log.load(new long[] {2, 3}, 1 << 20, 0));
        store.settle();

        assertThat(read).extracting(Stored::position).containsExactly(1L, 2L);
        assertThat(queue.loaded).extracting(Stored::position).containsExactly(2L);
    }

    @Test
    void aMessageThatWasWrittenAtLastIsDeletedLikeAnyOther() throws IOException {
        queue.publish(0, TOO_LARGE);
        store.settle();
        freeSpace();

        queue.delete(0);
        List<Stored> read = queue.read(0);
        store.settle();
        assertThat(read).isEmpty();
        assertThat(store.unflushedBytes()).isZero();
    }

    @Test
    void aMessageThatIsDeletedWhileItWaitsIsNotWrittenAndIsConfirmedInItsTurn() throws IOException {
        LongStream.range(0, 6).forEach(position -> queue.publish(position, position == 0 ? TOO_LARGE : SMALL));
        queue.call(log -> log.deleteAll(1, 3));
        queue.delete(5);
        store.settle();
        assertThat(queue.confirms).isEmpty();
        assertThat(store.unflushedBytes()).isEqualTo(TOO_LARGE + SMALL);

        freeSpace();
        assertThat(queue.flushed()).containsExactly(0L, 4L);
        assertThat(queue.confirms).endsWith(5L);
    }

    @Test
    void consumingTheOnlyWaitingMessageConfirmsItWithoutAnySpace() throws IOException {
        queue.publish(0, TOO_LARGE);
        store.settle();
        queue.delete(0);
        store.settle();

        assertThat(queue.confirms).containsExactly(0L);
        assertThat(store.unflushedBytes()).isZero();
    }

    @Test
    void anEmptyRangeDeletesNoWaitingMessage() throws IOException {
        queue.publish(0, TOO_LARGE);
        queue.call(log -> log.deleteAll(1, 0));
        store.settle();

        freeSpace();
        assertThat(queue.flushed()).containsExactly(0L);
    }

    @Test
    void aPositionThatIsDeletedAndPutAgainKeepsTheLaterMessage() throws IOException {
        queue.put(0, TOO_LARGE);
        queue.delete(0);
        queue.put(0, SMALL);
        store.settle();

        assertThat(queue.flushedMessages())
                .extracting(stored -> stored.message().footprint())
                .containsExactly(SMALL);
    }

    @Test
    void aWaitingMessageThatIsReplacedKeepsItsConfirm() throws IOException {
        queue.publish(0, TOO_LARGE);
        queue.call(log -> log.replace(message(0, TOO_LARGE + 1)));
        queue.call(log -> log.replace(message(1, SMALL)));
        store.settle();

        freeSpace();
        assertThat(queue.confirms).containsExactly(0L);
        assertThat(queue.flushedMessages())
                .extracting(stored -> stored.message().footprint())
                .containsExactly(TOO_LARGE + 1);
    }

    @Test
    void aWaitingMessageKeepsItsDeliveryCountAndItsDeath() throws IOException {
        queue.publish(0, TOO_LARGE);
        queue.call(log -> log.setState(0, 3, DeathReason.REJECTED));
        queue.call(log -> log.setState(1, 4, null));
        store.settle();

        freeSpace();
        assertThat(queue.flushedMessages()).singleElement().satisfies(stored -> {
            assertThat(stored.deliveryCount()).isEqualTo(3);
            assertThat(stored.death()).isEqualTo(DeathReason.REJECTED);
        });
    }

    @Test
    void deletingAQueueDropsItsWaitingMessagesAndReleasesThoseBehindThem() throws IOException {
        Log other = store.open(2);
        queue.publish(0, TOO_LARGE);
        other.publish(0, SMALL);
        AtomicBoolean safe = other.safe();
        store.settle();
        queue.call(ReplicaLog::deleteQueue);
        store.settle();

        assertThat(queue.confirms).isEmpty();
        assertThat(other.confirms).containsExactly(0L);
        assertThat(safe).isTrue();
        assertThat(store.unflushedBytes()).isZero();
    }

    @Test
    void deletionsDoNotWaitBehindMessages() throws IOException {
        queue.publish(0, SMALL);
        queue.publish(1, TOO_LARGE);
        store.settle();
        queue.delete(0);
        store.settle();

        assertThat(queue.flushed()).isEmpty();
    }

    @Test
    void nothingIsSafeBeforeTheWaitingMessagesAreFlushed() throws IOException {
        queue.put(0, TOO_LARGE);
        AtomicBoolean safe = queue.safe();
        store.settle();
        assertThat(safe).isFalse();

        freeSpace();
        assertThat(safe).isTrue();
    }

    @Test
    void nothingIsSafeBeforeTheDeletionsThatDoNotFitAreFlushed() throws IOException {
        LongStream.range(1, fillTheSegment()).forEach(queue::delete);
        AtomicBoolean safe = queue.safe();
        store.settle();
        assertThat(safe).isFalse();

        freeSpace();
        assertThat(safe).isTrue();
        assertThat(queue.flushed()).containsExactly(0L);
    }

    @Test
    void progressIsRecordedOnlyAfterTheMessagesThatItCovers() throws IOException {
        Log other = store.open(2);
        queue.put(0, TOO_LARGE);
        queue.call(log -> log.saveProgress(1, 1));
        other.call(log -> log.saveProgress(2, 5));
        queue.call(log -> log.saveProgress(1, 2));
        queue.put(1, 2 * TOO_LARGE);
        queue.call(log -> log.saveProgress(1, 3));
        store.settle();
        assertThat(progress(1)).isNull();

        queue.delete(0);
        store.settle();
        assertThat(progress(1)).isEqualTo(new Progress(1, 2));
        assertThat(progress(2)).isEqualTo(new Progress(2, 5));

        freeSpace();
        assertThat(progress(1)).isEqualTo(new Progress(1, 3));
    }

    @Test
    void aReplicaCanDropItsWaitingMessagesAndTheProgressThatCoversThem() throws IOException {
        Log other = store.open(2);
        queue.put(0, SMALL);
        queue.put(1, TOO_LARGE);
        queue.call(log -> log.saveProgress(1, 1));
        other.call(log -> log.saveProgress(2, 5));
        AtomicBoolean safe = other.safe();
        assertThat(hasDeferred(queue)).isTrue();
        assertThat(hasDeferred(other)).isFalse();

        queue.call(ReplicaLog::dropDeferred);
        assertThat(hasDeferred(queue)).isFalse();
        assertThat(safe).isTrue();

        freeSpace();
        assertThat(queue.flushed()).containsExactly(0L);
        assertThat(progress(1)).isNull();
        assertThat(progress(2)).isEqualTo(new Progress(2, 5));
    }

    private boolean hasDeferred(Log asked) throws IOException {
        AtomicBoolean has = new AtomicBoolean();
        asked.call(log -> log.ifDeferred(() -> has.set(true)));
        store.settle();
        return has.get();
    }

    private Progress progress(long queueId) {
        return new FlushedMessages(store.disk.flushed()).progress(queueId);
    }

    @Test
    void aStopConfirmsNoMessageThatStillWaits() throws IOException {
        queue.publish(0, SMALL);
        queue.publish(1, TOO_LARGE);
        store.messages.stop(Map.of());
        store.write();
        store.flush();

        assertThat(queue.confirms).containsExactly(0L);
        assertThat(queue.flushed()).containsExactly(0L);
    }

    @Test
    void aStopWithDeletionsThatDoNotFitStillFlushesTheLastMessage() throws IOException {
        int stored = fillTheSegment();
        queue.publish(stored, SMALL);
        LongStream.range(0, stored).forEach(queue::delete);
        store.messages.stop(Map.of());

        assertThat(store.write()).isEqualTo(Next.STOP);
        store.flush();
        assertThat(queue.confirms).containsExactly((long) stored);
        assertThat(queue.flushed()).endsWith((long) stored);
    }
}
