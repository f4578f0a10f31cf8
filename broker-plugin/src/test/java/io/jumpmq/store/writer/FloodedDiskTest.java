package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SEGMENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.simulation.Seeds;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.SegmentSummary;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import java.io.IOException;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A flood fills the disk. It is then consumed, or purged while older messages wait in another queue. */
class FloodedDiskTest {
    private static final int MESSAGE = 1_500;

    @Test
    @Tag("story")
    void aPurgeUnblocksPublishersForOneSeed() {
        Seeds.one().run(FloodedDiskStory::new);
    }

    @Test
    @Tag("slow")
    void aPurgeUnblocksPublishersAfterAFloodOrAnotherProgramHasFilledTheDisk() {
        Seeds.from(1, 300)
                .run(
                        FloodedDiskStory::new,
                        counts ->
                                assertThat(counts.of("restarts on a full disk")).isPositive());
    }

    /** A segment takes about 44 messages, and the purged ones fill half of one. */
    @ParameterizedTest
    @CsvSource({"50, 150, 2", "5, 25, 1", "5, 150, 1"})
    void aHalfEmptySegmentIsCopiedIfThereAreNoConsumers(int before, int after, int segment) throws IOException {
        StoreUnderTest store = new StoreUnderTest();
        Log parked = parkAroundAPurge(store, before, after);
        store.runSeconds(6);

        assertThat(store.disk.list()).doesNotContain(Segment.name(segment));
        assertThat(parked.flushed()).hasSize(before + after);
    }

    /** Returns the queue whose messages remain, and raises the alarm. */
    private static Log parkAroundAPurge(StoreUnderTest store, int before, int after) throws IOException {
        Log parked = store.open(1);
        Log purged = store.open(2);
        LongStream.range(0, before).forEach(position -> parked.publish(position, MESSAGE));
        LongStream.range(0, 22).forEach(position -> purged.publish(position, MESSAGE));
        LongStream.range(before, before + after).forEach(position -> parked.publish(position, MESSAGE));
        store.runSeconds(1);
        purged.call(log -> log.deleteAll(0, 22));
        store.disk.room(3 * SEGMENT);
        store.messages.limitDisk(3 * SEGMENT + SEGMENT / 4);
        return parked;
    }

    /** The slower consumer would need over half a minute for the rest of the oldest segment. */
    @ParameterizedTest
    @CsvSource({"1, false", "2, true"})
    void theOldestSegmentIsLeftOnlyToAConsumerThatSoonEmptiesIt(int secondsPerMessage, boolean isCopied)
            throws IOException {
        StoreUnderTest store = new StoreUnderTest();
        Log queue = parkAroundAPurge(store, 5, 150);
        for (int position = 0; position < 8 / secondsPerMessage; position++) {
            queue.delete(position);
            store.runSeconds(secondsPerMessage);
        }

        assertThat(store.disk.list().contains(Segment.name(1))).isNotEqualTo(isCopied);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 10})
    void aBacklogThatIsConsumedInOrderIsNotCopied(int batch) throws IOException {
        StoreUnderTest store = new StoreUnderTest();
        store.disk.room(7 * SEGMENT);
        Log queue = store.open(1);
        long backlog = flood(store, queue, 0, 1);
        long segmentsBefore = newestSegment(store);

        long next = backlog;
        for (long consumed = 0; consumed < 2 * backlog; consumed += batch) {
            LongStream.range(consumed, consumed + batch).forEach(queue::delete);
            store.advance(Duration.ofMillis(80L * batch));
            store.settle();
            next = flood(store, queue, next, batch);
        }

        assertThat(next - backlog).as("published meanwhile").isGreaterThan(3 * backlog / 2);
        assertThat(newestSegment(store) - segmentsBefore).isLessThanOrEqualTo((next - backlog) / 40 + 1);
    }

    private static long newestSegment(StoreUnderTest store) throws IOException {
        return Manifest.read(store.disk).last();
    }

    /** The purged messages are a fortieth of the log. The consumer would delete ten times as much in ten minutes. */
    @ParameterizedTest
    @CsvSource({"purge, true", "deletion of the queue, true", "purge beside a consumer, false"})
    void aSmallPurgeStartsCopiesUnlessAConsumerIsDeletingMore(String event, boolean isCopied) throws IOException {
        StoreUnderTest store = new StoreUnderTest();
        Log parked = parkAndRaiseTheAlarm(store, 20);
        Log purged = store.open(2);
        LongStream.range(0, 22).forEach(position -> purged.publish(position, MESSAGE));
        store.runSeconds(1);

        if (event.contains("consumer")) {
            LongStream.range(700, 706).forEach(parked::delete);
            store.settle();
        }
        purged.call(event.startsWith("purge") ? log -> log.deleteAll(0, 22) : MessageLog::deleteQueue);
        store.runSeconds(2);
        assertThat(store.disk.list().contains(Segment.name(1))).isNotEqualTo(isCopied);

        store.runSeconds(30);
        assertThat(store.disk.list()).as("after the consumer has stopped").doesNotContain(Segment.name(1));
    }

    /** The headers of so many segments, and the records of their flushes, exceed a quarter of a segment. */
    @Test
    void aLongLogWithoutDeletedMessagesIsNotCopied() throws IOException {
        StoreUnderTest store = new StoreUnderTest();
        parkAndRaiseTheAlarm(store, 300);
        store.runSeconds(10);

        assertThat(store.isAlarmOn()).isTrue();
        assertThat(store.disk.list()).contains(Segment.name(1));
    }

    private static Log parkAndRaiseTheAlarm(StoreUnderTest store, int segments) throws IOException {
        Log parked = store.open(1);
        for (long first = 0; first < 44L * segments; first += 44) {
            LongStream.range(first, first + 44).forEach(position -> parked.publish(position, MESSAGE));
            store.step();
            store.step();
        }
        store.runSeconds(1);
        store.disk.room(3 * SEGMENT);
        store.messages.limitDisk(3 * SEGMENT + SEGMENT / 4);
        return parked;
    }

    /** No copy could free what the limit asks for, so the alarm alone would start none. */
    @Test
    void deliveryCountsThatWaitForRoomStartCompaction() throws IOException {
        StoreUnderTest store = new StoreUnderTest();
        store.disk.room(40 * SEGMENT);
        Log queue = store.open(1);
        long backlog = flood(store, queue, 0, 10);
        store.messages.limitDisk(StoreUnderTest.PLENTY);
        store.runSeconds(6);
        assertThat(store.disk.list()).contains(Segment.name(1));

        queue.call(log -> LongStream.range(0, backlog).forEach(position -> log.setState(position, 1, null)));
        AtomicBoolean isSafe = queue.safe();
        store.runSeconds(30);

        assertThat(isSafe).isTrue();
        assertThat(store.disk.list()).doesNotContain(Segment.name(1));
    }

    @Test
    void aCopyBeginsOnlyWhenThereIsSpaceToFinishIt() throws IOException {
        StoreUnderTest before = new StoreUnderTest();
        before.disk.room(6 * SEGMENT);
        long next = flood(before, before.open(1), 0, 1);
        before.disk.room(-SEGMENT / 2); // Another program takes some of the space that the start frees.
        StoreUnderTest store = before.restart(new SplittableRandom(1));
        store.open(1).call(log -> log.deleteAll(50, next));
        store.runSeconds(1); // Compaction's reserve takes the free space.
        long written = store.disk.writtenBytes();
        store.runSeconds(10);
        assertThat(store.disk.writtenBytes() - written).isLessThan(MESSAGE);
        assertThat(store.isAlarmOn()).isTrue();

        store.disk.room(store.disk.usableBytes() + SEGMENT / 2);
        store.runSeconds(10);
        assertThat(store.isAlarmOn()).isFalse();
    }

    @Test
    void aPurgeFreesSpaceBehindAMessageAboveTheSegmentSizeAfterAnotherProgramHasFilledTheDisk() throws IOException {
        StoreUnderTest store = new StoreUnderTest();
        Log parked = store.open(1);
        Log purged = store.open(2);
        parked.publish(0, 3 * SEGMENT);
        LongStream.range(0, 100).forEach(position -> purged.publish(position, MESSAGE));
        store.runSeconds(3);
        store.disk.room(0);
        long next = flood(store, purged, 100, 1);
        assertThat(store.isAlarmOn()).isTrue();

        purged.call(log -> log.deleteAll(0, next));
        store.runSeconds(10);

        assertThat(store.isAlarmOn()).isFalse();
        assertThat(parked.flushed()).containsExactly(0L);
    }

    @Test
    void aSummaryWaitsWhileCompactionNeedsTheSpace() throws IOException {
        StoreUnderTest store = restartedOnAFullDisk();
        String summary = SegmentSummary.name(newestSegment(store) - 1);
        store.runSeconds(2);
        assertThat(store.disk.list()).doesNotContain(summary);

        store.disk.room(StoreUnderTest.PLENTY);
        store.runSeconds(2);
        assertThat(store.disk.list()).contains(summary);
    }

    /** An elastic queue must store a record before it delivers with assignment headers. */
    @Test
    void afterAStartOnAFullDiskAQueueStoresItsStateWhileMessagesWait() throws IOException {
        StoreUnderTest store = restartedOnAFullDisk();
        Log queue = store.open(1);
        long next = queue.flushed().size();

        Message state = StateFormat.wrap((byte) 3, new byte[Long.BYTES]);
        queue.call(log -> log.put(new Stored(next, state, Long.MAX_VALUE, 0, null, true, false, null, Stored.STATE)));
        AtomicBoolean isSafe = queue.safe();
        queue.publish(next + 1, MESSAGE);
        store.runSeconds(1);

        assertThat(isSafe).isTrue();
        assertThat(queue.confirms).isEmpty();
    }

    private static StoreUnderTest restartedOnAFullDisk() throws IOException {
        StoreUnderTest before = new StoreUnderTest();
        before.disk.room(3 * SEGMENT + SEGMENT / 4);
        flood(before, before.open(1), 0, 1);
        return before.restart(new SplittableRandom(1));
    }

    /** Publishes until the alarm, with a flush after each batch, and returns the next position. */
    private static long flood(StoreUnderTest store, Log queue, long first, int batch) throws IOException {
        long next = first;
        for (; next < first + 2_000 && !store.isAlarmOn(); next += batch) {
            LongStream.range(next, next + batch).forEach(position -> queue.publish(position, MESSAGE));
            store.step();
        }
        return next;
    }
}
