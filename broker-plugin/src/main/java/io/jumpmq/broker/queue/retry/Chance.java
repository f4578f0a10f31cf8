package io.jumpmq.broker.queue.retry;

import java.util.SplittableRandom;

/** Random numbers for a queue's delays. They differ between queues, and repeat in a simulation. */
record Chance(int seed) {
    /** A number from 0 to 1 for one wait of the message at this position. */
    double of(long position, int wait) {
        return new SplittableRandom(new SplittableRandom(position).nextLong() + ((long) seed << 32) + wait)
                .nextDouble();
    }
}
