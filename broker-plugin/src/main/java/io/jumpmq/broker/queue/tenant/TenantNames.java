package io.jumpmq.broker.queue.tenant;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.Arrays;

/** Turns the bytes by which a message names its tenant into a name of limited length. */
public final class TenantNames {
    /** The name of the tenant whose messages name none. */
    public static final String NONE = "";

    public static final int MAX_BYTES = 255;

    /** A shortened name keeps this many characters, which take at most four bytes each. */
    private static final int KEPT_CHARACTERS = 48;

    private TenantNames() {}

    /**
     * Returns the bytes as text. If they are too many or not UTF-8, the name is their beginning followed by their hash,
     * so that different tenants still get different names.
     */
    public static String of(byte[] bytes) {
        String text = new String(bytes, 0, Math.min(bytes.length, MAX_BYTES), UTF_8);
        if (bytes.length <= MAX_BYTES && (text.indexOf('\uFFFD') < 0 || Arrays.equals(bytes, text.getBytes(UTF_8)))) {
            return text;
        }
        int kept = Math.min(KEPT_CHARACTERS, text.codePointCount(0, text.length()));
        return text.substring(0, text.offsetByCodePoints(0, kept)) + "#"
                + Long.toHexString(HashAlgorithm.JUMP.hash(bytes));
    }
}
