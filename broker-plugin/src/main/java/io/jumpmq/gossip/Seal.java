package io.jumpmq.gossip;

import java.util.random.RandomGenerator;

/** Encrypts and authenticates datagrams. An instance belongs to one {@link Gossip}. */
public interface Seal {
    /** The most bytes that sealing may add. */
    int OVERHEAD_BYTES = 34;

    /**
     * Creates a seal that uses AES-256-GCM.
     *
     * @param key 32 bytes, the same on all members
     * @param cluster distinguishes clusters that share a key
     * @param random generates nonces; must be a secure generator
     */
    static Seal aesGcm(byte[] key, int cluster, RandomGenerator random) {
        return new AesGcmSeal(key, cluster, random);
    }

    /** Encrypts the first {@code length} bytes, and returns the datagram to send. */
    byte[] seal(byte[] plain, int length);

    /**
     * Returns the content of a datagram. If it is not authentic, this throws an exception, which {@link Gossip} counts.
     */
    byte[] open(byte[] datagram);
}
