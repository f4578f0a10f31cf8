package io.jumpmq.cluster;

import java.util.List;
import java.util.SplittableRandom;

/** The random choices of a story. */
record Dice(SplittableRandom random) {
    <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    boolean oneIn(int times) {
        return random.nextInt(times) == 0;
    }

    int below(int bound) {
        return random.nextInt(bound);
    }

    int between(int least, int bound) {
        return random.nextInt(least, bound);
    }
}
