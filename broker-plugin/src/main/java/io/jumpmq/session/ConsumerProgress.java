package io.jumpmq.session;

import java.util.Map;
import java.util.TreeMap;

/**
 * Tells since when a consumer can have been working on a delivery, for the consumer timeout of the queue type elastic.
 * While a consumer settles earlier deliveries, a later one may only be waiting in its prefetch buffer. That is not the
 * message's fault, so its time does not run. Deliveries are identified by tags that rise,
 * or by their times.
 */
public final class ConsumerProgress {
    private static final int SAMPLES_PER_TIMEOUT = 8;

    /** Samples of the progress: for the highest tag settled so far, the time of the latest settlement. */
    private final TreeMap<Long, Long> samples = new TreeMap<>();

    private long highestTag = -1;
    private long settledMillis = Long.MIN_VALUE;
    private long nextSampleMillis = Long.MIN_VALUE;

    /** Notes that the consumer has settled a delivery, in whatever way. */
    public void settled(long tag, long nowMillis, long timeoutMillis) {
        if (nowMillis >= nextSampleMillis && tag > highestTag) {
            nextSampleMillis = nowMillis + timeoutMillis / SAMPLES_PER_TIMEOUT;
            samples.put(highestTag, settledMillis);
            if (samples.size() > 2 * SAMPLES_PER_TIMEOUT) {
                samples.pollFirstEntry();
            }
        }
        highestTag = Math.max(highestTag, tag);
        settledMillis = nowMillis;
    }

    /** The time from which an unsettled delivery's timeout runs. */
    public long startOf(long tag, long deliveredMillis) {
        if (tag > highestTag) {
            return Math.max(deliveredMillis, settledMillis);
        }
        Map.Entry<Long, Long> waiting = samples.lowerEntry(tag);
        return waiting == null ? deliveredMillis : Math.max(deliveredMillis, waiting.getValue());
    }

    /** Whether the consumer has settled a later delivery, and so has not stopped at this one. */
    public boolean hasPassed(long tag) {
        return tag < highestTag;
    }
}
