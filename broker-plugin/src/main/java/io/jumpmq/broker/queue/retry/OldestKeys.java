package io.jumpmq.broker.queue.retry;

import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.Stream;

/**
 * The keys that have been stuck longest, among very many.
 *
 * @param total the number of all keys
 * @param ids the oldest first
 */
public record OldestKeys(int total, List<Long> ids) {
    private record Candidate(long sinceMillis, int index, long id) {}

    private static final Comparator<Candidate> BY_AGE =
            Comparator.comparingLong(Candidate::sinceMillis).thenComparingInt(Candidate::index);

    /** Keeps no more than {@code limit} keys in memory. Keys of equal age keep their order. */
    public static OldestKeys of(Stream<KeyState> keys, long limit) {
        PriorityQueue<Candidate> oldest = new PriorityQueue<>(BY_AGE.reversed());
        int[] total = {0};
        keys.forEach(state -> {
            int index = total[0]++;
            if (oldest.size() < limit) {
                oldest.add(new Candidate(state.sinceMillis, index, state.id));
            } else if (limit > 0 && state.sinceMillis < oldest.element().sinceMillis) {
                oldest.remove();
                oldest.add(new Candidate(state.sinceMillis, index, state.id));
            }
        });
        return new OldestKeys(
                total[0], oldest.stream().sorted(BY_AGE).map(Candidate::id).toList());
    }
}
