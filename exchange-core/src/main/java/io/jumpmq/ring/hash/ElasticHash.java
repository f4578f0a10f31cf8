package io.jumpmq.ring.hash;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;

/**
 * Maps a key to a bucket of an elastic queue.
 *
 * <p>A queue behind a consistent-hash exchange receives only keys that the exchange put into certain buckets. With the
 * exchange's hash, those keys would crowd into a few of the queue's buckets too. So the key's hash is hashed again, by
 * XXH3 with another seed, before {@link JumpHash} chooses the bucket.
 *
 * <p>Bucket numbers are stored with messages: this function never changes.
 */
public final class ElasticHash {
    /** "elastic!" in ASCII. */
    private static final long SEED = 0x656c617374696321L;

    private static final Hasher64 HASHER = Hashing.xxh3_64(SEED);

    private ElasticHash() {}

    /**
     * The bucket of a key, from 0 to {@code buckets - 1}.
     *
     * @param keyHash the key's hash by {@link HashAlgorithm#JUMP}, which defines it for keys of every type
     * @throws IllegalArgumentException if {@code buckets} is less than 1
     */
    public static int bucket(long keyHash, int buckets) {
        return JumpHash.bucket(HASHER.hashLongToLong(keyHash), buckets);
    }

    /** The bucket of a routing key, or of a header's or property's text. */
    public static int bucket(byte[] key, int buckets) {
        return bucket(HashAlgorithm.JUMP.hash(key), buckets);
    }
}
