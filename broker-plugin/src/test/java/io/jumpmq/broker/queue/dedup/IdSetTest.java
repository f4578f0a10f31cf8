package io.jumpmq.broker.queue.dedup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests the set of message ids that a queue remembers for deduplication. */
class IdSetTest {
    /** The set stores only the low bits of each time, and those wrap around one second after this. */
    private static final long START = (1L << 41) - 1_000;

    @Test
    void holdsExactlyTheNewestIdsWhileItGrowsAndShrinks() {
        long seed = Long.getLong("seed", 1);
        SplittableRandom random = new SplittableRandom(seed);
        IdSet set = new IdSet();
        List<MessageId> all = new ArrayList<>();
        int first = 0;
        for (int round = 0; round < 100; round++) {
            for (int left = random.nextInt(1 << random.nextInt(13)); left >= 0; left--) {
                all.add(new MessageId(random.nextLong(), random.nextLong()));
                set.add(all.get(all.size() - 1), START + all.size());
            }
            first = round % 10 == 0 ? all.size() : random.nextInt(first, all.size());
            set.removeUntil(START + first);

            assertThat(all.stream()
                            .filter(id -> set.contains(id, Long.MIN_VALUE))
                            .toList())
                    .as("seed %d", seed)
                    .isEqualTo(all.subList(first, all.size()));
            assertThat(set.bytes()).isLessThanOrEqualTo(40L * set.size() + 14_000);
        }
    }

    @Test
    void comparesAll128Bits() {
        IdSet set = new IdSet();
        set.add(new MessageId(0, 0), START);

        for (long other = 1; other < 5_000; other++) {
            assertThat(set.contains(new MessageId(other, 0), Long.MIN_VALUE)).isFalse();
            assertThat(set.contains(new MessageId(0, other), Long.MIN_VALUE)).isFalse();
        }
    }
}
