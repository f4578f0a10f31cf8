package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cluster.SharingWorker.Delivery;
import io.jumpmq.simulation.EventCounts;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * Checks what the workers of a {@link SharedRing} learn when a queue or a key changes hands.
 *
 * <ul>
 * <li><b>No cache is stale:</b> if a key has had a delivery elsewhere, its worker gets it with another {@code x-assignment} than before.
 * <li><b>The number fences:</b> a key's {@code x-assignment} rises when the key changes its worker or its queue, and never falls.
 * <li><b>The log tells:</b> a worker has a line for a queue when it gets that queue's messages.
 * </ul>
 */
final class SharedRingCaches {
    static final String RETURNS = "keys that return to a worker's cache";
    static final String MOVES = "assignments of keys that have changed their queue";

    /** Where a worker caches a key. */
    private record Slot(SharingWorker worker, String queue, String key) {
        static Slot of(Delivery delivery) {
            return new Slot(delivery.worker(), delivery.queue(), delivery.job().key);
        }
    }

    private final EventCounts counts;
    private final BiPredicate<Delivery, Delivery> isExcused;
    private final Map<String, Delivery> lastOfKey = new HashMap<>();
    private final Map<Slot, Long> cached = new HashMap<>();

    /** @param isExcused whether a fault may have let two leaders make these deliveries */
    SharedRingCaches(EventCounts counts, BiPredicate<Delivery, Delivery> isExcused) {
        this.counts = counts;
        this.isExcused = isExcused;
    }

    void check(Delivery delivery) {
        Delivery last = lastOfKey.put(delivery.job().key, delivery);
        Long before = cached.put(Slot.of(delivery), delivery.assignment());
        if (last == null || isExcused.test(last, delivery)) {
            return;
        } else if (Slot.of(last).equals(Slot.of(delivery))) {
            assertThat(delivery.assignment())
                    .as("%s after %s", delivery, last)
                    .isGreaterThanOrEqualTo(last.assignment());
            return;
        }
        assertThat(delivery.assignment())
                .as("%s after %s", delivery, last)
                .isGreaterThan(last.assignment())
                .isNotEqualTo(before);
        assertThat(delivery.worker().peer.takeovers())
                .as("the log's lines for %s", delivery)
                .anyMatch(line -> line.startsWith(delivery.queue() + ":"));
        counts.add(RETURNS, before == null ? 0 : 1);
        counts.add(MOVES, last.queue().equals(delivery.queue()) ? 0 : 1);
    }
}
