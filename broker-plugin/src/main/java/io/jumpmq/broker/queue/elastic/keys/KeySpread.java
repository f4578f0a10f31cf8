package io.jumpmq.broker.queue.elastic.keys;

import io.jumpmq.broker.exchange.HotKeys;
import io.jumpmq.broker.exchange.KeySource;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.ElasticLoad.HotKey;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.ring.Traffic;
import io.jumpmq.ring.hash.ElasticHash;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Finds each published message's bucket, samples the keys, and warns when one bucket gets nearly all messages. */
public final class KeySpread {
    /**
     * The number of consecutive messages that are examined together to detect a bucket that gets nearly all of them.
     */
    private static final int WINDOW = 1_000;

    /** The lead that a bucket reaches in the majority vote (Boyer-Moore) if it gets nine tenths of the messages. */
    private static final int CROWDED_LEAD = WINDOW * 8 / 10;

    /** The least time between two equal warnings of an elastic queue. */
    public static final long WARNING_INTERVAL_MILLIS = 3_600_000;

    private static final double HOT_SHARE = 0.01;

    /**
     * The size of the key sample. It is large enough to find a key with {@link #HOT_SHARE} of the messages. With a
     * larger sample, a new hot key would take longer to appear.
     */
    private static final int HOT_KEY_SAMPLES = 4_096;

    /**
     * A bucket's share of the messages counts as changed if it differs from the earlier share by this fraction of that
     * share, plus a margin for noise ({@link #HOT_SHARE} and three standard errors).
     */
    private static final double CHANGE = 0.25;

    /**
     * A sample of the published keys, from which the hot keys are found. Where {@link HotKeys} expects a key's hash,
     * this class passes the key's bucket.
     */
    private HotKeys sample = new HotKeys(HOT_KEY_SAMPLES);

    /**
     * Each bucket's share of the messages, as first measured after the current {@link #sample} began; null until the
     * first measurement.
     */
    private @Nullable Traffic sampledTraffic;

    private final int buckets;
    private final MessageKeys source;
    private final Consumer<QueueEvent> events;

    private long withoutKey;
    private int crowdedBucket = -1;
    private long quietUntilMillis = Long.MIN_VALUE;

    // Boyer and Moore's majority vote over the current window.
    private int votes;
    private int candidate;
    private int lead;
    private long withoutKeyBefore;

    public KeySpread(ElasticSettings settings, Consumer<QueueEvent> events) {
        this.buckets = settings.buckets();
        this.source = new MessageKeys(settings);
        this.events = events;
    }

    /**
     * Counts a message, and returns its bucket.
     *
     * @param key the message's full key
     * @param hasKey false if the message's key is missing or empty
     */
    public int bucketOf(Object key, long hash, boolean hasKey, long nowMillis) {
        withoutKey += hasKey ? 0 : 1;
        int bucket = ElasticHash.bucket(hash, buckets);
        vote(bucket, nowMillis);
        if (sample.wants()) {
            byte[] bytes = KeySource.bytes(key);
            sample.see(bytes, bucket);
        }
        return bucket;
    }

    /**
     * Receives a new measurement of the buckets' shares of the messages. If a share has changed, key sampling starts
     * again, so that the hot keys and the shares describe the same recent messages.
     */
    public void measured(Traffic traffic) {
        Traffic before = sampledTraffic;
        if (before == null) {
            sampledTraffic = traffic;
        } else if (IntStream.range(0, buckets).anyMatch(bucket -> hasChanged(bucket, before, traffic))) {
            sample = new HotKeys(HOT_KEY_SAMPLES);
            sampledTraffic = traffic;
        }
    }

    private static boolean hasChanged(int bucket, Traffic before, Traffic now) {
        double noise = HOT_SHARE + 3 * now.error(bucket);
        return Math.abs(now.share(bucket) - before.share(bucket)) > noise + CHANGE * before.share(bucket);
    }

    /**
     * The hot keys, the hottest first. A key's share is capped by its bucket's share, which is exact and reflects a
     * drop sooner.
     */
    public List<HotKey> hotKeys(Traffic traffic) {
        return sample.atLeast(HOT_SHARE).stream()
                .map(hot -> {
                    int bucket = (int) hot.hash();
                    return new HotKey(hot.key(), bucket, Math.min(hot.share(), traffic.share(bucket)));
                })
                .filter(hot -> hot.share() >= HOT_SHARE)
                .sorted(Comparator.comparingDouble(HotKey::share).reversed())
                .toList();
    }

    private void vote(int bucket, long nowMillis) {
        candidate = lead == 0 ? bucket : candidate;
        lead += candidate == bucket ? 1 : -1;
        if (++votes < WINDOW) {
            return;
        }
        crowdedBucket = lead >= CROWDED_LEAD ? candidate : -1;
        if (crowdedBucket >= 0 && nowMillis >= quietUntilMillis) {
            quietUntilMillis = nowMillis + WARNING_INTERVAL_MILLIS;
            events.accept(new QueueEvent.Crowded(
                    crowdedBucket, source.toString(), withoutKey - withoutKeyBefore >= CROWDED_LEAD));
        }
        votes = 0;
        lead = 0;
        withoutKeyBefore = withoutKey;
    }

    public long withoutKey() {
        return withoutKey;
    }

    /** The bucket that received nearly all recent messages; -1 if there is none. */
    public int crowdedBucket() {
        return crowdedBucket;
    }
}
