package io.jumpmq.ring.hash;

import java.util.List;

/**
 * The bucket that RabbitMQ's modulus-hash exchange chooses. It is not consistent: most keys move when the bucket count
 * changes.
 */
public final class ModulusHash {
    private ModulusHash() {}

    /**
     * The bucket of a message, from 0 to {@code buckets - 1}.
     *
     * @param keys its routing key, followed by its CC and BCC keys
     * @throws IllegalArgumentException when {@code buckets} is less than 1
     */
    public static int bucket(List<byte[]> keys, int buckets) {
        HashAlgorithm.requireBuckets(buckets);
        return (int) (Phash2.ofBinaries(keys) % buckets);
    }
}
