package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.stats.StuckKey;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A key that an operator has paused, or that has a failing message, or both. */
public final class KeyState {
    public static final long NO_MESSAGE = -1;

    // Special values of dueMillis: the key has no retry delay, or it is paused at the delivery limit.
    static final long NOT_DELAYED = Long.MIN_VALUE;
    static final long AT_LIMIT = Long.MAX_VALUE;

    final long id;
    final byte[] key;
    final long sinceMillis;
    boolean isPausedByOperator;

    // The position of the failing message. Its delivery counts are kept in the next fields, because paging the message
    // out loses them.
    long position = NO_MESSAGE;
    long dueMillis = NOT_DELAYED;
    int acquiredCount;
    int deliveryCount;
    int delays;

    /** Whether the message's last requeue did not count as a failure. */
    boolean isUncounted;

    KeyState(long id, byte[] key, long sinceMillis) {
        this.id = id;
        this.key = shortened(key);
        this.sinceMillis = sinceMillis;
    }

    /** Cuts a key to the length that is kept and listed. */
    public static byte[] shortened(byte[] key) {
        return key.length > StuckKey.MAX_KEY_BYTES ? Arrays.copyOf(key, StuckKey.MAX_KEY_BYTES) : key;
    }

    /** The key's hash in an elastic queue, and the message's position in a plain one; see {@code Backlog.keyId}. */
    public long id() {
        return id;
    }

    /** The key, which may be {@linkplain #shortened shortened}. The caller must not change it. */
    public byte[] key() {
        return key;
    }

    public boolean hasKey(byte[] other) {
        return Arrays.equals(key, other);
    }

    /** The position of the failing message, or {@link #NO_MESSAGE}. */
    public long position() {
        return position;
    }

    boolean isDelayed() {
        return dueMillis != NOT_DELAYED;
    }

    boolean isScheduled() {
        return isDelayed() && dueMillis != AT_LIMIT;
    }

    public boolean isPaused() {
        return isPausedByOperator || dueMillis == AT_LIMIT;
    }

    boolean isParked() {
        return isPausedByOperator || isDelayed();
    }

    public StuckKey describe(@Nullable String holder, int waiting, int waitingAtMost, long nowMillis) {
        StuckKey.State failing = delays > 0 ? StuckKey.State.RETRYING : StuckKey.State.REDELIVERED;
        return new StuckKey(
                key,
                isPaused() ? StuckKey.State.PAUSED : failing,
                position,
                Math.max(0, nowMillis - sinceMillis),
                acquiredCount,
                isUncounted,
                isScheduled() && !isPaused() ? Math.max(0, dueMillis - nowMillis) : -1,
                holder,
                waiting,
                waitingAtMost);
    }
}
