package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

class MissingMessagesTest {
    private static final int BYTES = 100;

    private final MissingMessages missing = new MissingMessages();

    @Test
    void aSentMessageCountsWithItsSizeAndADeletedOneWithTheAverage() {
        missing.begin(Roaring64NavigableMap.bitmapOf(0, 1, 2), BYTES);
        missing.add(7, 700);
        missing.sent(0, 400);
        assertThat(missing.bytes()).isEqualTo(600);
        assertThat(missing.next(0)).isEqualTo(1);

        missing.deleted(1, 1);
        assertThat(missing.bytes()).isEqualTo(400);

        missing.sent(2, 10);
        missing.sent(7, 10);
        assertThat(missing.bytes()).isZero();
    }

    @Test
    void itAgreesWithASortedSetAcrossLeaderEpochs() {
        Seeds.from(1, 30).stream().forEach(MissingMessagesTest::compareWithASet);
    }

    private static void compareWithASet(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        MissingMessages tested = new MissingMessages();
        TreeSet<Long> model = new TreeSet<>();
        for (int step = 0; step < 300; step++) {
            long one = position(random);
            switch (random.nextInt(10)) {
                case 0 -> {
                    long last = Math.max(one, position(random));
                    tested.deleted(one, last);
                    model.subSet(one, true, last, true).clear();
                }
                case 1, 2 -> {
                    tested.sent(one, BYTES);
                    model.remove(one);
                }
                default -> {
                    tested.add(one, BYTES);
                    model.add(one);
                }
            }
            long from = position(random);
            assertThat(tested.bytes()).as("seed %d", seed).isEqualTo((long) model.size() * BYTES);
            assertThat(tested.next(from))
                    .as("seed %d", seed)
                    .isEqualTo(Objects.requireNonNullElse(model.ceiling(from), -1L));
        }
    }

    /** The positions lie around the starts of four epochs. */
    private static long position(SplittableRandom random) {
        return (1L << 62) + (random.nextLong(4) << 36) + random.nextInt(-2, 6);
    }
}
