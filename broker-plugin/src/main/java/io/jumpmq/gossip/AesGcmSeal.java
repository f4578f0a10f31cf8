package io.jumpmq.gossip;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.random.RandomGenerator;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts and authenticates datagrams with AES-GCM. A datagram consists of the format version (1 byte), a number for
 * the cluster (4), the key's id (1), a nonce (12), the encrypted content and a tag (16) over all of these.
 *
 * <p>A nonce is a random prefix of 8 bytes and a counter. Wholly random nonces would be safe for only 2³² datagrams
 * under one key, which a thousand members send in two weeks.
 */
final class AesGcmSeal implements Seal {
    private static final byte VERSION = 1;
    private static final int KEY_BYTES = 32;
    private static final int LABEL_BYTES = 6;
    private static final int NONCE_BYTES = 12;
    private static final int HEADER_BYTES = LABEL_BYTES + NONCE_BYTES;
    private static final int TAG_BITS = 128;

    private final SecretKeySpec key;
    private final RandomGenerator random;
    private final Cipher cipher;
    private final byte[] label;
    private long noncePrefix;
    private int nonceCounter;

    AesGcmSeal(byte[] key, int cluster, RandomGenerator random) {
        if (key.length != KEY_BYTES) {
            throw new IllegalArgumentException("the key must have " + KEY_BYTES + " bytes, not " + key.length);
        }
        this.key = new SecretKeySpec(key, "AES");
        this.random = random;
        try {
            cipher = Cipher.getInstance("AES/GCM/NoPadding");
            byte keyId = MessageDigest.getInstance("SHA-256").digest(key)[0];
            label = ByteBuffer.allocate(LABEL_BYTES)
                    .put(VERSION)
                    .putInt(cluster)
                    .put(keyId)
                    .array();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime lacks AES-GCM or SHA-256", e);
        }
    }

    @Override
    public byte[] seal(byte[] plain, int length) {
        if (nonceCounter == 0) {
            noncePrefix = random.nextLong();
        }
        byte[] datagram = new byte[length + OVERHEAD_BYTES];
        ByteBuffer.wrap(datagram).put(label).putLong(noncePrefix).putInt(nonceCounter++);
        try {
            begin(Cipher.ENCRYPT_MODE, datagram);
            cipher.doFinal(plain, 0, length, datagram, HEADER_BYTES);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot encrypt a datagram", e);
        }
        return datagram;
    }

    @Override
    public byte[] open(byte[] datagram) {
        if (datagram.length < OVERHEAD_BYTES) {
            throw new DropException(Counter.DROPPED_TRUNCATED);
        } else if (!Arrays.equals(datagram, 0, LABEL_BYTES, label, 0, LABEL_BYTES)) {
            throw new DropException(Counter.DROPPED_FOREIGN);
        }
        try {
            begin(Cipher.DECRYPT_MODE, datagram);
            return cipher.doFinal(datagram, HEADER_BYTES, datagram.length - HEADER_BYTES);
        } catch (GeneralSecurityException e) {
            throw new DropException(Counter.DROPPED_FORGED);
        }
    }

    private void begin(int mode, byte[] datagram) throws GeneralSecurityException {
        cipher.init(mode, key, new GCMParameterSpec(TAG_BITS, datagram, LABEL_BYTES, NONCE_BYTES));
        cipher.updateAAD(datagram, 0, HEADER_BYTES);
    }
}
