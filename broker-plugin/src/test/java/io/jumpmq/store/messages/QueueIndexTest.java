package io.jumpmq.store.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/** Tests the in-memory index of where one queue's messages are stored. A <i>slot</i> is the space for one entry. */
class QueueIndexTest {
    private static final long BASE = (1L << 62) - 3000;
    private static final int MESSAGES = 200_000;

    private final QueueIndex index = new QueueIndex(content -> {});

    private record Entry(long position, long place, int size, int bodyBytes, int priority, int bucket) {}

    private void put(long position) {
        index.put(position, 8 + position, 64, 1, (place, size) -> {});
    }

    @Test
    void theIndexAgreesWithAMapUnderRandomInsertionsAndRemovals() {
        for (long seed = 0; seed < 4; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            QueueIndex subject = new QueueIndex(content -> {});
            NavigableMap<Long, Entry> model = new TreeMap<>();
            for (int round = 0; round < 8; round++) {
                int putsInTen = random.nextInt(11);
                for (int step = 0; step < 6000; step++) {
                    long position = BASE + (round % 3 == 0 ? step : random.nextInt(6000));
                    if (random.nextInt(10) < putsInTen) {
                        put(subject, model, position, random);
                    } else {
                        subject.remove(position);
                        model.remove(position);
                    }
                }

                long from = BASE + random.nextInt(6000) - 1000;

                assertThat(entries(subject, from))
                        .as("seed %d", seed)
                        .isEqualTo(List.copyOf(model.tailMap(from).values()));
                assertThat(subject.count()).as("seed %d", seed).isEqualTo(model.size());
            }
        }
    }

    @Test
    void removingARangeFreesExactlyItsRecordsInEachSegment() {
        for (long seed = 0; seed < 20; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            QueueIndex subject = new QueueIndex(content -> {});
            NavigableMap<Long, Entry> model = new TreeMap<>();
            for (long position = BASE; position < BASE + 6000; position += random.nextInt(1, 3)) {
                long place = (((position - BASE) / 700) << Integer.SIZE) + 8;
                Entry entry = new Entry(position, place, 8 * random.nextInt(1, 99), 1, 0, Stored.NO_BUCKET);
                model.put(position, entry);
                subject.put(position, place, entry.size, 1, (old, size) -> {});
            }
            long first = BASE + random.nextInt(-500, 6000);
            long last = first + random.nextInt(4000);
            Map<Long, Integer> expected = new TreeMap<>();
            Map<Long, Entry> range = model.subMap(first, true, last, true);
            range.values().forEach(entry -> expected.merge(entry.place, entry.size, Integer::sum));
            range.clear();

            Map<Long, Integer> freed = new TreeMap<>();
            subject.removeRange(first, last, (place, bytes) -> freed.merge(place, bytes, Integer::sum));

            assertThat(freed).as("seed %d", seed).isEqualTo(expected);
            assertThat(entries(subject, 0)).as("seed %d", seed).isEqualTo(List.copyOf(model.values()));
            assertThat(subject.count()).isEqualTo(model.size());
        }
    }

    private static void put(QueueIndex index, NavigableMap<Long, Entry> model, long position, SplittableRandom random) {
        Entry entry = new Entry(
                position,
                8L * random.nextInt(1, 1 << 30),
                8 * random.nextInt(1, 1 << 27),
                random.nextInt(Integer.MAX_VALUE),
                random.nextInt(256),
                random.nextInt(4) == 0 ? Stored.NO_BUCKET : random.nextInt(1 << 16));
        Entry before = model.put(position, entry);
        boolean isNew = index.put(position, entry.place, entry.size, entry.bodyBytes, (place, size) -> {
            assertThat(place).isEqualTo(before.place);
            assertThat(size).isEqualTo(before.size);
        });
        assertThat(isNew).isEqualTo(before == null);
        assertThat(index.bucket(position)).isEqualTo(isNew ? Stored.NO_BUCKET : before.bucket);
        index.prioritize(position, entry.priority);
        index.setBucket(position, entry.bucket);
    }

    private static List<Entry> entries(QueueIndex index, long from) {
        List<Entry> found = new ArrayList<>();
        int[] last = {0};
        index.visit(
                from,
                (mark, priority, isExact) -> (last[0] = priority) >= 0,
                (position, place, size, body) ->
                        found.add(new Entry(position, place, size, body, last[0], index.bucket(position))));
        return found;
    }

    /**
     * The index normally counts a run of consecutive messages in one step. When it is given an unreadable position, it
     * counts each message separately. The test uses that slow path as its reference.
     */
    @Test
    void countingRunsAgreesWithCountingEachMessage() {
        SplittableRandom random = new SplittableRandom(1);
        for (int step = 0; step < 12_000; step++) {
            index.put(BASE + step, 8, 64, random.nextInt(1000), (place, size) -> {});
            if (step > 4_000 && random.nextInt(4) == 0) {
                index.remove(BASE + random.nextInt(4_000, step));
            }
        }
        List.of(5_000, 7_000, 9_000).forEach(step -> put(BASE + step));
        index.prioritize(BASE + 5_000, 7);
        index.returned(BASE + 7_000, DeliveryState.of(2, null));
        index.setBucket(BASE + 9_000, 3);
        assertThat(inventory(Set.of()))
                .usingRecursiveComparison()
                .withEqualsForType(Roaring64NavigableMap::equals, Roaring64NavigableMap.class)
                .isEqualTo(inventory(Set.of(0L)));
        assertThat(recovered(Set.of())).usingRecursiveComparison().isEqualTo(recovered(Set.of(0L)));
    }

    private Inventory inventory(Set<Long> unreadable) {
        Census.OfReplica census = new Census.OfReplica(unreadable);
        index.count(census, new TreeMap<>(), unreadable);
        return census.result(null);
    }

    private Recovered recovered(Set<Long> unreadable) {
        Census.OfQueue census = new Census.OfQueue(false);
        index.count(census, new TreeMap<>(), unreadable);
        return census.result(-1, null);
    }

    @Test
    void fewSlotsStayUnusedWhenElevenOfTwelveMessagesAreRemoved() {
        SplittableRandom random = new SplittableRandom(1);
        for (long position = 0; position < 10 * MESSAGES; position++) {
            put(position);
            if (position >= 500 && random.nextInt(12) != 0) {
                index.remove(position - 500);
            }
        }
        assertThat(index.capacity()).isLessThan(index.count() * 11L / 10);
    }

    @Test
    void aBacklogWithGapsBetweenItsPositionsKeepsFewUnusedSlots() {
        SplittableRandom random = new SplittableRandom(1);
        for (long position = 0; index.count() < MESSAGES; position += random.nextInt(1, 24)) {
            put(position);
        }
        assertThat(index.capacity()).isLessThan(index.count() * 11L / 10);
    }

    @Test
    void aBacklogThatIsConsumedInOrderIsNeverCopied() {
        for (long position = 0; position < 20 * IndexBlock.POSITIONS; position++) {
            put(position);
        }
        for (long position = 0; index.count() > 0; position++) {
            assertThat(index.capacity() % IndexBlock.POSITIONS).isZero();
            index.remove(position);
        }
        assertThat(index.capacity()).isZero();
    }
}
