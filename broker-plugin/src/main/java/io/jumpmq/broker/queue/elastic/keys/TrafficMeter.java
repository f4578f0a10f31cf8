package io.jumpmq.broker.queue.elastic.keys;

import io.jumpmq.ring.Traffic;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Estimates each bucket's share of an elastic queue's messages, by counting them in measuring periods (<i>rounds</i>).
 * A round ends only when a message arrives, so an idle queue needs no timer.
 */
public final class TrafficMeter {
    private final BucketInts arrivals;
    private final Consumer<Traffic> rounds;

    /**
     * The estimate from the completed rounds. It is null until the first round ends, which saves memory in unused
     * queues.
     */
    private @Nullable Traffic completed;

    private long messages;
    private long startMillis;

    /** @param rounds receives the estimate after each round */
    public TrafficMeter(int buckets, Consumer<Traffic> rounds) {
        this.arrivals = new BucketInts(buckets);
        this.rounds = rounds;
    }

    public void count(int bucket, long nowMillis) {
        if (Traffic.isRound(nowMillis - startMillis, messages)) {
            completed = traffic();
            arrivals.clear();
            messages = 0;
            rounds.accept(completed);
        }
        if (messages++ == 0) {
            startMillis = nowMillis;
        }
        arrivals.set(bucket, arrivals.get(bucket) + 1);
    }

    /** The estimate, including the current round. */
    public Traffic traffic() {
        int[] counts = arrivals.toArray();
        return (completed == null ? Traffic.none(counts.length) : completed).plus(counts);
    }
}
