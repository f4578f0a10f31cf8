package io.jumpmq.broker.exchange;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds the most frequent keys in a sample of one in {@value #ONE_IN} messages, with a fixed number of counters
 * (Space-Saving: Metwally, Agrawal and El Abbadi, 2005). All counts are halved regularly, so that old traffic fades.
 * Thread-safe.
 */
public final class HotKeys {
    private static final int ONE_IN = 32;

    private static final int COUNTERS = 128;
    private static final int LONGEST_KEY = 256;

    /** A key that was seen less often may be frequent only by chance. */
    private static final int MIN_SEEN = 8;

    private final Map<Key, Count> counts = new HashMap<>();
    private final long fadeAt;
    private long sampled;

    /** The count that the most recently evicted keys had. */
    private long evicted;

    /**
     * A frequent key.
     *
     * @param key its first 256 bytes
     * @param hash as passed to {@link #see}
     * @param share a lower estimate of its share of all messages
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record HotKey(byte[] key, long hash, double share) {}

    record Key(KeyBytes start, long hash) {
        static Key of(byte[] bytes, long hash) {
            return new Key(new KeyBytes(bytes.length <= LONGEST_KEY ? bytes : Arrays.copyOf(bytes, LONGEST_KEY)), hash);
        }
    }

    private static final class Count {
        private long count;
        /** The part of the count that may belong to the evicted key that this one replaced. */
        private long error;
    }

    HotKeys() {
        this(1 << 16);
    }

    /** Creates an instance that halves all counts whenever they add up to {@code fadeAt}. */
    public HotKeys(long fadeAt) {
        this.fadeAt = fadeAt;
    }

    /** Whether to sample the next message. The choice is random, so that periodic keys cannot bias the sample. */
    public boolean wants() {
        return ThreadLocalRandom.current().nextInt(ONE_IN) == 0;
    }

    /**
     * Counts a message's key. The hash by which the ring routed the message is passed too, because the key's bytes do
     * not determine it if the key is truncated, is not a string, or is missing.
     */
    public synchronized void see(byte[] bytes, long hash) {
        see(bytes, hash, 1);
    }

    /** Counts a key for several messages. */
    public synchronized void see(byte[] bytes, long hash, long messages) {
        count(Key.of(bytes, hash), messages);
    }

    synchronized void seeAll(List<Key> keys) {
        keys.forEach(key -> count(key, 1));
    }

    private void count(Key key, long messages) {
        Count count = counts.get(key);
        if (count == null) {
            if (counts.size() == COUNTERS) {
                evictLeast();
            }
            count = new Count();
            count.count = evicted;
            count.error = evicted;
            counts.put(key, count);
        }
        count.count += messages;
        sampled += messages;
        fadeBelow(fadeAt);
    }

    /** Halves all counts until they add up to less than this limit. */
    synchronized void fadeBelow(long limit) {
        while (sampled >= limit) {
            sampled /= 2;
            evicted /= 2;
            counts.values().forEach(each -> {
                each.count /= 2;
                each.error /= 2;
            });
        }
    }

    /**
     * Evicts all keys with the lowest count at once. When keys rarely repeat, one search then frees about a hundred
     * counters.
     */
    private void evictLeast() {
        evicted = counts.values().stream().mapToLong(each -> each.count).min().orElseThrow();
        counts.values().removeIf(each -> each.count == evicted);
    }

    /** The keys that make at least this share of the messages, the hottest first. */
    public synchronized List<HotKey> atLeast(double share) {
        List<HotKey> hot = new ArrayList<>();
        counts.forEach((key, count) -> {
            double min = (double) (count.count - count.error) / sampled;
            if (min >= share && count.count - count.error >= MIN_SEEN) {
                hot.add(new HotKey(key.start().bytes(), key.hash(), min));
            }
        });
        hot.sort(Comparator.comparingDouble(HotKey::share).reversed());
        return hot;
    }

    /** The number of messages on which the shares are based. */
    public synchronized long sampled() {
        return sampled;
    }
}
