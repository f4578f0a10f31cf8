package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.exchange.KeySource;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.ring.hash.ElasticHash;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.function.Consumer;

/** Finds each published message's bucket, and notices when nearly all of them fall into one. */
public final class KeySpread {
    /** So many messages are judged together. */
    private static final int WINDOW = 1_000;

    /** A bucket with nine tenths of the messages leads the others by this much. */
    private static final int CROWDED_LEAD = WINDOW * 8 / 10;

    private static final long WARNING_INTERVAL_MILLIS = 3_600_000;

    private final int buckets;
    private final KeySource source;
    private final boolean isByGroup;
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
        this.source = new KeySource(settings.hashHeader(), settings.hashProperty());
        this.isByGroup = ElasticSettings.GROUP_ID.equals(settings.hashProperty());
        this.events = events;
    }

    /** Counts a message, and returns its bucket. An empty key is no key. */
    public int bucketOf(Message message, long nowMillis) {
        Object key = isByGroup ? message.header().groupId() : source.keyOf(message);
        boolean hasKey = key instanceof byte[] bytes ? bytes.length > 0 : key != null && !key.equals("");
        withoutKey += hasKey ? 0 : 1;
        int bucket = ElasticHash.bucket(KeySource.hash(HashAlgorithm.JUMP, hasKey ? key : ""), buckets);
        vote(bucket, nowMillis);
        return bucket;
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

    /** See {@code ElasticFigures.crowdedBucket}. */
    public int crowdedBucket() {
        return crowdedBucket;
    }
}
