package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SEGMENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A flood fills the disk. It is then consumed, or purged while older messages wait in another queue. */
class FloodedDiskTest {
    private static final int MESSAGE = 1_500;

    /** With this many messages for each flush, no zeros extend a growing file. */
    private static final int BATCH = 10;

    private static boolean isAlarmOn(StoreUnderTest store) {
        return store.messages.figures().lowOnDisk();
    }

    private static void pass(StoreUnderTest store, int seconds) throws IOException {
        for (int i = 0; i < seconds; i++) {
            store.advance(Duration.ofMillis(800));
            store.settle();
        }
    }

    /** The older messages lie in files that have grown, and in those that a restart has cut short. */
    @ParameterizedTest
    @CsvSource({"200, 0", "1000, 0", "400, 3"})
    void publishersResumeWithAnyDiskSizeAndLimit(int maxParked, int maxRestarts) throws IOException {
        Seeds seeds = Seeds.from(1, 60);
        for (long seed = seeds.first(); seed < seeds.first() + seeds.count(); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            StoreUnderTest store = new StoreUnderTest();
            Log parked = store.open(1);
            List<Long> positions =
                    LongStream.range(0, random.nextInt(1, maxParked)).boxed().toList();
            List<Long> restarts =
                    random.longs(maxRestarts, 0, positions.size()).boxed().toList();
            for (long position : positions) {
                parked.publish(position, MESSAGE);
                if (position % BATCH == 0 || restarts.contains(position)) {
                    store.settle();
                }
                if (restarts.contains(position)) {
                    store = store.restart();
                    parked = store.open(1);
                }
            }
            store.settle();
            long limit = random.nextBoolean() ? 0 : random.nextLong(3 * SEGMENT);
            // A smaller flood would not be worth the copies.
            long leastRoom = 2 * SEGMENT + (long) positions.size() * MESSAGE / 8;
            store.disk.room(limit + leastRoom + random.nextLong(8 * SEGMENT));
            store.messages.limitDisk(limit);

            Log flood = store.open(2);
            long next = flood(store, flood, random.nextInt(60));
            assertThat(isAlarmOn(store)).as("-Dseed=%d: the alarm", seed).isTrue();
            flood.call(log -> log.deleteAll(0, next));
            pass(store, 10);

            assertThat(isAlarmOn(store))
                    .as("-Dseed=%d: the alarm after the purge", seed)
                    .isFalse();
            flood.publish(next + 1, MESSAGE);
            pass(store, 1);
            assertThat(flood.flushed()).as("-Dseed=%d", seed).containsExactly(next + 1);
            assertThat(parked.flushed()).as("-Dseed=%d", seed).isEqualTo(positions);
        }
    }

    /** A segment takes about 44 messages, and the purged ones fill half of one. */
    @ParameterizedTest
    @CsvSource({"50, 150, 2, true", "5, 25, 1, true", "5, 150, 1, false"})
    void aHalfEmptySegmentIsCopiedUnlessItIsTheOldestOfALongLog(int before, int after, int segment, boolean isCopied)
            throws IOException {
        StoreUnderTest store = new StoreUnderTest();
        Log parked = store.open(1);
        Log purged = store.open(2);
        LongStream.range(0, before).forEach(position -> parked.publish(position, MESSAGE));
        LongStream.range(0, 22).forEach(position -> purged.publish(position, MESSAGE));
        LongStream.range(before, before + after).forEach(position -> parked.publish(position, MESSAGE));
        pass(store, 1);
        purged.call(log -> log.deleteAll(0, 22));

        store.disk.room(3 * SEGMENT);
        store.messages.limitDisk(3 * SEGMENT + SEGMENT / 4);
        pass(store, 10);

        assertThat(store.disk.list().contains(Segment.name(segment))).isNotEqualTo(isCopied);
        assertThat(parked.flushed()).hasSize(before + after);
    }

    @Test
    void aBacklogThatIsConsumedInOrderIsNotCopied() throws IOException {
        StoreUnderTest store = new StoreUnderTest();
        store.disk.room(7 * SEGMENT);
        Log queue = store.open(1);
        long backlog = flood(store, queue, 0);
        long writtenBefore = store.disk.writtenBytes();

        long next = backlog;
        for (long consumed = 0; consumed < 2 * backlog; consumed += BATCH) {
            LongStream.range(consumed, consumed + BATCH).forEach(queue::delete);
            pass(store, 1);
            for (int i = 0; i < backlog && !isAlarmOn(store); i++) {
                LongStream.range(next, next + BATCH).forEach(position -> queue.publish(position, MESSAGE));
                next += BATCH;
                store.settle();
            }
        }

        assertThat(next - backlog).as("published meanwhile").isGreaterThan(3 * backlog / 2);
        assertThat(store.disk.writtenBytes() - writtenBefore).isLessThan(2 * (next - backlog) * MESSAGE);
    }

    /**
     * Publishes until the alarm, and returns the next position.
     *
     * @param late how many messages still arrive after the alarm, as dead letters and replicated messages do
     */
    private static long flood(StoreUnderTest store, Log flood, int late) throws IOException {
        long next = 0;
        for (int left = late; next < 2_000 && (!isAlarmOn(store) || left-- > 0); next++) {
            flood.publish(next, MESSAGE);
            store.settle();
        }
        return next;
    }
}
