package io.jumpmq.stats.incident;

import java.util.ArrayList;
import java.util.List;

/**
 * The shape of a fleet.
 *
 * @param handlers how many messages each worker can process at once
 * @param prefetch 0 for no limit
 */
record Setup(int workers, int handlers, int prefetch) {
    static List<Setup> all() {
        List<Setup> all = new ArrayList<>();
        for (int workers : List.of(1, 3, 12)) {
            for (int handlers : List.of(1, 100)) {
                List.of(1, 20, 0).forEach(prefetch -> all.add(new Setup(workers, handlers, prefetch)));
            }
        }
        return all;
    }

    /** How many handlers of one worker its prefetch limit lets work. */
    int concurrency() {
        return prefetch == 0 ? handlers : Math.min(handlers, prefetch);
    }

    /** Whether a worker can take far more messages than it works on, and so keep them from the others. */
    boolean prefetchesWholeBacklog() {
        return prefetch == 0 && handlers == 1;
    }

    /** The mean time for one message. It is longer in larger fleets, which limits the number of messages to simulate. */
    double handlerMillis() {
        return concurrency() == 1 ? 20 : workers < 12 ? 200 : 500;
    }

    /** The number of messages that the fleet can process in a second. */
    double capacity() {
        return workers * concurrency() * 1_000 / handlerMillis();
    }

    @Override
    public String toString() {
        return "%2d workers, %3d handlers, prefetch %4s"
                .formatted(workers, handlers, prefetch == 0 ? "none" : prefetch);
    }
}
