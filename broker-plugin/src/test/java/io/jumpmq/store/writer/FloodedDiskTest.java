package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SEGMENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A flood fills the disk while older messages wait in another queue, and is then purged. */
class FloodedDiskTest {
    private static final int MESSAGE = 1_500;

    private static boolean isAlarmOn(StoreUnderTest store) {
        return store.messages.figures().lowOnDisk();
    }

    private static void pass(StoreUnderTest store, int seconds) throws IOException {
        for (int i = 0; i < seconds; i++) {
            store.advance(Duration.ofMillis(800));
            store.settle();
        }
    }

    @Test
    void publishersResumeWithAnyDiskSizeAndLimit() throws IOException {
        Seeds seeds = Seeds.from(1, 60);
        for (long seed = seeds.first(); seed < seeds.first() + seeds.count(); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            StoreUnderTest store = new StoreUnderTest();
            Log parked = store.open(1);
            List<Long> positions =
                    LongStream.range(0, random.nextInt(1, 200)).boxed().toList();
            for (long position : positions) {
                parked.publish(position, MESSAGE);
                store.settle();
            }
            long limit = random.nextBoolean() ? 0 : random.nextLong(3 * SEGMENT);
            store.disk.room(limit + 2 * SEGMENT + random.nextLong(8 * SEGMENT));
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
