package io.jumpmq.cluster.link;

import java.util.random.RandomGenerator;

/**
 * The pause before the next attempt to connect to a peer. There is none until an attempt fails, and it doubles with
 * each further failure. It belongs to one loop.
 */
final class Backoff {
    private static final int MIN_PAUSE_MILLIS = 50;

    /** A connection that stayed open for this long counts as a success. */
    static final int SUCCESS_MILLIS = 2_000;

    private final RandomGenerator random;
    private int pauseMillis;
    private long notBeforeMillis;
    private boolean wasUnreachable;

    Backoff(RandomGenerator random) {
        this.random = random;
    }

    /** How long to wait before an attempt, in milliseconds. */
    long pause(long nowMillis) {
        return Math.max(0, notBeforeMillis - nowMillis);
    }

    /** Resets the pause, because an attempt has succeeded. */
    void succeeded() {
        pauseMillis = 0;
    }

    /** Records an attempt that failed without reaching the peer. */
    void unreachable(long nowMillis) {
        failed(nowMillis);
        wasUnreachable = true;
    }

    /**
     * Notes that another link to the peer has opened, and ends the pause if the peer had been unreachable. A pause for
     * any other failure continues: otherwise two links that fail as soon as they are open would keep restarting each
     * other without a pause.
     *
     * @return whether the peer had been unreachable
     */
    boolean peerLinked() {
        boolean hasReturned = wasUnreachable;
        if (hasReturned) {
            wasUnreachable = false;
            pauseMillis = 0;
            notBeforeMillis = 0;
        }
        return hasReturned;
    }

    /** Doubles the pause after a failed attempt. Attempts that fail together count once. */
    void failed(long nowMillis) {
        if (nowMillis >= notBeforeMillis) {
            pauseMillis = Math.min(Links.MAX_PAUSE_MILLIS, Math.max(MIN_PAUSE_MILLIS, 2 * pauseMillis));
            // The jitter keeps many nodes from reconnecting at the same moment when a peer returns.
            notBeforeMillis = nowMillis + pauseMillis / 2 + random.nextInt(pauseMillis / 2 + 1);
        }
    }
}
