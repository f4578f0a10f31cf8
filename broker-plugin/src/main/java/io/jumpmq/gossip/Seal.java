package io.jumpmq.gossip;

import java.util.random.RandomGenerator;

/** Encrypts and authenticates datagrams. An instance belongs to one {@link Gossip}. */
public interface Seal {
    /** The most that sealing may add. */
    int OVERHEAD_BYTES = 34;

    /**
     * AES-256-GCM.
     *
     * @param key 32 bytes, the same on all members
     * @param cluster tells clusters apart that share a key
     * @param random for nonces; must be a secure generator
     */
    static Seal aesGcm(byte[] key, int cluster, RandomGenerator random) {
        return new AesGcmSeal(key, cluster, random);
    }

    /** The datagram for the first {@code length} bytes. */
    byte[] seal(byte[] plain, int length);

    /** The content of a datagram. One that is not authentic causes an exception, which {@link Gossip} counts. */
    byte[] open(byte[] datagram);
}
