package io.jumpmq.broker.queue.settings;

import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The rules of an elastic queue.
 *
 * @param hashHeader the header that holds a message's key
 * @param hashProperty the property that holds it. If both are null, the key is the routing key
 * @param bucketPrefetch how many unsettled deliveries a bucket may have; 0: any number; or {@link #PER_KEY}
 * @param graceMillis how long the buckets of a named member wait for it after its last consumer has left
 * @param ttlMillis how long an absent named member is remembered after that
 * @param operatorWeights by member id, as {@link Weights}; these override the consumers' own weights
 * @param tenants null unless the queue has tenants
 * @param keyChanges how often an operator has changed what a message's key or tenant is. Making the queue elastic counts
 */
public record ElasticSettings(
        int buckets,
        @Nullable String hashHeader,
        @Nullable String hashProperty,
        int bucketPrefetch,
        long graceMillis,
        long ttlMillis,
        Map<String, Integer> operatorWeights,
        Balance balance,
        @Nullable TenantSettings tenants,
        int keyChanges) {
    /** The bucket prefetch of a queue that sets none: each key, and not each bucket, has one unsettled delivery. */
    public static final int PER_KEY = -1;

    /** The only property that an elastic queue can hash and a consistent-hash exchange cannot. */
    public static final String GROUP_ID = "group_id";

    public static final ElasticSettings DEFAULT =
            new ElasticSettings(4096, null, null, PER_KEY, 0, 3_600_000, Map.of());

    public ElasticSettings {
        operatorWeights = Map.copyOf(operatorWeights);
    }

    /** Whether a key's next message is delivered only once its last one is settled. */
    public boolean hasOneDeliveryPerKey() {
        return bucketPrefetch == PER_KEY || bucketPrefetch == 1;
    }

    /** The factor that turns the members' weights into whole numbers; see {@link Weights}. */
    public int weightScale() {
        return Weights.scaleOf(operatorWeights.values());
    }

    /** Settings of a queue whose key and tenant are as declared. */
    public ElasticSettings(
            int buckets,
            @Nullable String hashHeader,
            @Nullable String hashProperty,
            int bucketPrefetch,
            long graceMillis,
            long ttlMillis,
            Map<String, Integer> operatorWeights,
            Balance balance,
            @Nullable TenantSettings tenants) {
        this(
                buckets,
                hashHeader,
                hashProperty,
                bucketPrefetch,
                graceMillis,
                ttlMillis,
                operatorWeights,
                balance,
                tenants,
                0);
    }

    /** Settings without tenants. */
    public ElasticSettings(
            int buckets,
            @Nullable String hashHeader,
            @Nullable String hashProperty,
            int bucketPrefetch,
            long graceMillis,
            long ttlMillis,
            Map<String, Integer> operatorWeights,
            Balance balance) {
        this(buckets, hashHeader, hashProperty, bucketPrefetch, graceMillis, ttlMillis, operatorWeights, balance, null);
    }

    /** Settings without tenants, and with {@link Balance#KEYS}. */
    public ElasticSettings(
            int buckets,
            @Nullable String hashHeader,
            @Nullable String hashProperty,
            int bucketPrefetch,
            long graceMillis,
            long ttlMillis,
            Map<String, Integer> operatorWeights) {
        this(buckets, hashHeader, hashProperty, bucketPrefetch, graceMillis, ttlMillis, operatorWeights, Balance.KEYS);
    }

    /** Whether the queue knows a key as {@code TENANT/KEY}, because the key itself does not contain its tenant. */
    public boolean qualifiesKeys() {
        return tenants != null && tenants.header() != null && !tenants.header().equals(hashHeader);
    }

    /** Whether each message has the same key and tenant under both settings. */
    boolean findsKeysAs(ElasticSettings other) {
        if (!Objects.equals(hashHeader, other.hashHeader) || !Objects.equals(hashProperty, other.hashProperty)) {
            return false;
        } else if (tenants == null || other.tenants == null) {
            return tenants == null && other.tenants == null;
        }
        return Objects.equals(tenants.header(), other.tenants.header()) && tenants.word() == other.tenants.word();
    }
}
