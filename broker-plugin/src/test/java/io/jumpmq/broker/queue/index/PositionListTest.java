package io.jumpmq.broker.queue.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link PositionList}, the compressed list of the positions of one bucket's paged-out messages. */
class PositionListTest {
    /**
     * Each gap between two positions is stored as a varint of one to nine bytes. The largest gaps occur between leader
     * epochs. {@code maxGap} is also the random seed.
     */
    @ParameterizedTest
    @ValueSource(longs = {3, 5_000, 1L << 40, 1L << 49})
    void behavesLikeASortedSet(long maxGap) {
        SplittableRandom random = new SplittableRandom(maxGap);
        PositionList line = new PositionList();
        TreeSet<Long> model = new TreeSet<>();
        long last = 0;
        for (int step = 0; step < 12_000; step++) {
            int choice = step < 6_000 ? random.nextInt(10) : 3 + random.nextInt(7);
            long any = random.nextLong(last + 1);
            if (choice < 4) {
                last += (step == 3_000 ? 1L << 62 : 1) + random.nextLong(maxGap);
                line.add(last);
                model.add(last);
            } else if (choice < 6 && model.add(any)) {
                line.add(any);
            } else if (choice >= 6 && !model.isEmpty()) {
                Long near = choice < 8 ? model.first() : model.ceiling(any);
                long position = near == null || random.nextInt(10) == 0 ? any : near;
                assertThat(line.remove(position)).isEqualTo(model.remove(position));
            }
            assertThat(line.first()).isEqualTo(model.isEmpty() ? PositionList.NONE : model.first());
            if (step % 200 == 0) {
                long[] copied = new long[1 + random.nextInt(3_000)];
                assertThat(line.size()).isEqualTo(model.size());
                assertThat(Arrays.copyOf(copied, line.copy(copied, 0, copied.length)))
                        .isEqualTo(model.stream()
                                .limit(copied.length)
                                .mapToLong(Long::longValue)
                                .toArray());
            }
        }
    }
}
