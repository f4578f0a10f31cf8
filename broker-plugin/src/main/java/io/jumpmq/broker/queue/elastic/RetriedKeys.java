package io.jumpmq.broker.queue.elastic;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys that an operator has retried during an outage of the whole queue, until their messages leave. They go before
 * all other keys, because the outage allows few deliveries and prefers untried keys for them.
 */
final class RetriedKeys {
    /** Only the latest keys are remembered, so that they keep the probes from untried keys for a short time at most. */
    private static final int MAX_KEYS = 16;

    record Retry(long hash, long position) {}

    private final Buckets buckets;
    private final List<Retry> retries = new ArrayList<>(0);

    RetriedKeys(Buckets buckets) {
        this.buckets = buckets;
    }

    /** Returns false, and adds nothing, unless the key's next ready message has this position. */
    boolean add(long hash, long position) {
        Retry retry = new Retry(hash, position);
        if (lineOf(retry) == null) {
            return false;
        }
        retries.remove(retry);
        if (retries.size() == MAX_KEYS) {
            retries.remove(0);
        }
        retries.add(retry);
        return true;
    }

    void remove(Retry retry) {
        retries.remove(retry);
    }

    boolean isEmpty() {
        return retries.isEmpty();
    }

    /** A copy of the list of retries, the oldest first. */
    List<Retry> all() {
        return List.copyOf(retries);
    }

    /** The line of a retry's key; null if its message has left, or the key is parked again. */
    @Nullable KeyLine lineOf(Retry retry) {
        KeyLine line = ParkedKeys.lineOf(buckets.lineOfKey(retry.hash), retry.hash);
        return line != null && !line.isParked && line.headPosition() == retry.position ? line : null;
    }
}
