package io.jumpmq.session;

import java.security.SecureRandom;
import java.util.Base64;

/** Generates unique, unguessable names, such as those of server-named queues and consumer tags. */
public final class GeneratedNames {
    private static final int ENTROPY_BYTES = 16;
    private static final SecureRandom RANDOM = new SecureRandom();

    private GeneratedNames() {}

    /** Returns a new random name with this prefix. */
    public static String with(String prefix) {
        byte[] bytes = new byte[ENTROPY_BYTES];
        RANDOM.nextBytes(bytes);
        return prefix + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    /** Returns a random number. */
    static long number() {
        return RANDOM.nextLong();
    }
}
