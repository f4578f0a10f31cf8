package io.jumpmq.broker.queue.index;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A {@link PositionList} loses no position at the ends of its chunks, or where a gap needs another byte. */
class PositionListEdgesTest {
    /** Enough even positions for three chunks. */
    private static final long[] EVEN =
            LongStream.rangeClosed(1, 600).map(i -> 2 * i).toArray();

    private final PositionList line = new PositionList();

    private long[] positions() {
        long[] all = new long[line.size() + 1];
        return Arrays.copyOf(all, line.copy(all, 0, all.length));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 127, 128, 129, 16_383, 16_384, 1L << 56})
    void gapsOfAnySizeAreKept(long gap) {
        long[] added = LongStream.range(0, 100).map(i -> i * gap).toArray();

        Arrays.stream(added).forEach(line::add);

        assertThat(positions()).isEqualTo(added);
    }

    @Test
    void afterFindsTheNextPositionFromAnywhere() {
        assertThat(line.after(0)).isEqualTo(PositionList.NONE);
        Arrays.stream(EVEN).forEach(line::add);

        assertThat(LongStream.range(0, 1_200).map(line::after).toArray())
                .isEqualTo(LongStream.range(0, 1_200).map(i -> i / 2 * 2 + 2).toArray());
        assertThat(line.after(1_200)).isEqualTo(PositionList.NONE);
    }

    @Test
    void positionsCanReturnBetweenAndBeforeTheOthers() {
        Arrays.stream(EVEN).forEach(line::add);
        line.remove(2);

        LongStream.range(0, 600).forEach(i -> line.add(1_199 - 2 * i));
        line.add(2);
        line.add(1_201);

        assertThat(positions()).isEqualTo(LongStream.rangeClosed(1, 1_201).toArray());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 300})
    void aLongRunCanBeRemovedFromAnyPlace(int from) {
        Arrays.stream(EVEN).forEach(line::add);
        long[] run = Arrays.copyOfRange(EVEN, from, from == 100 ? 550 : from + 300);

        assertThat(Arrays.stream(run).filter(line::remove).count()).isEqualTo(run.length);
        assertThat(LongStream.rangeClosed(run[0] - 1, run[run.length - 1] + 1).anyMatch(line::remove))
                .isFalse();
        line.add(5_000);

        LongStream kept = Arrays.stream(EVEN).filter(one -> Arrays.binarySearch(run, one) < 0);
        assertThat(positions())
                .isEqualTo(LongStream.concat(kept, LongStream.of(5_000)).toArray());
    }

    @Test
    void appendingAndRemovingTheFirstDoNotRewriteTheChunks() {
        int count = 1_000_000;
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long bytesBefore = threads.getCurrentThreadAllocatedBytes();

        for (long i = 0; i < count; i++) {
            line.add(i << 42);
        }
        for (long i = 0; i < count; i++) {
            line.remove(i << 42);
        }

        assertThat(line.size()).isZero();
        assertThat(threads.getCurrentThreadAllocatedBytes() - bytesBefore).isLessThan(50L * count);
    }

    @Test
    void aClearedLineStartsAgain() {
        Arrays.stream(EVEN).forEach(line::add);

        line.clear();
        line.add(5_000);

        assertThat(line.size()).isOne();
        assertThat(positions()).containsExactly(5_000);
    }

    @Test
    void aListTakesOverTheLaterPositionsOfAnother() {
        PositionList taker = new PositionList();
        PositionList later = new PositionList();
        taker.add(1);
        later.add(5);
        later.add(6);

        taker.takeFrom(later);
        taker.takeFrom(new PositionList());

        assertThat(taker.stream()).containsExactly(1L, 5L, 6L);
        assertThat(taker.size()).isEqualTo(3);
        assertThat(taker.last()).isEqualTo(6);
        assertThat(later.size()).isZero();
    }
}
