package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.limit.BackOff;
import io.jumpmq.broker.queue.limit.Limiter;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a queue may deliver a message now, whatever the message and the consumer. Pauses, outages, a back-off and the
 * queue's {@link DeliveryLimits} share this one test. They change no consumer's state, so each consumer keeps its turn
 * while the queue waits.
 */
public final class DeliveryControl {
    /** A message that waits this long after the latest delivery shows that the queue is at its rate. */
    private static final long LONG_WAIT_MILLIS = 1_000;

    /** A reason for which no consumer gets a message. */
    public enum Pause {
        /** An operator has paused the queue. */
        OPERATOR,
        /** The queue retires, and fetches its messages itself. */
        RETIREMENT,
        /** The queue has used up the deliveries that it allows during an outage and the recovery from it. */
        OUTAGE,
        /** A consumer works on a message from before a change of the key, which the queue no longer has. Its key could be any. */
        UNKNOWN_KEY;

        @SuppressWarnings("EnumOrdinal") // The bits are never stored.
        private int bit() {
            return 1 << ordinal();
        }
    }

    private final UnackedMessages unacked;

    /** One bit for each {@link Pause} that is in effect. */
    private int pauses;

    /** Null if the queue has no limits. */
    private @Nullable Limiter limiter;

    /** Null unless workers have lately asked the whole queue to back off. */
    private volatile @Nullable BackOff backOff;

    /** Until when the back-off has held back a message. */
    private long backedOffMillis;

    private boolean limitsUnsettled;

    /** Whether the rate or the back-off has held back a message, so that the queue must try again at {@link #nextDeadline}. */
    private boolean isWaiting;

    private long deliveredMillis;

    public DeliveryControl(DeliveryLimits limits, UnackedMessages unacked) {
        this.unacked = unacked;
        adopt(limits);
    }

    /** Applies new limits. The caller must then deliver the messages that they allow. */
    public void adopt(DeliveryLimits limits) {
        limitsUnsettled = limits.maxUnacked() != DeliveryLimits.UNLIMITED;
        if (limits.equals(DeliveryLimits.NONE)) {
            limiter = null;
            isWaiting = false;
        } else {
            limiter = limiter == null ? new Limiter() : limiter;
            limiter.adopt(limits);
        }
    }

    /** Must also be called whenever the end of the wait changes. The caller must then deliver. */
    public void setBackOff(@Nullable BackOff next) {
        backOff = next;
        backedOffMillis = 0;
        isWaiting = false;
    }

    /**
     * The time for which a back-off still stops all deliveries. It is 0 while the back-off only slows them, and empty if
     * it does neither. Any thread may call it, and the value may be slightly stale.
     */
    public OptionalLong backOffMillis(long nowMillis) {
        BackOff current = backOff;
        return current != null && (nowMillis < current.untilMillis() || nowMillis < backedOffMillis + LONG_WAIT_MILLIS)
                ? OptionalLong.of(Math.max(0, current.untilMillis() - nowMillis))
                : OptionalLong.empty();
    }

    /** Adds or removes a reason to stop all deliveries to consumers. After the last, the caller must deliver. */
    public void setPaused(Pause reason, boolean on) {
        pauses = on ? pauses | reason.bit() : pauses & ~reason.bit();
    }

    public boolean isPaused(Pause reason) {
        return (pauses & reason.bit()) != 0;
    }

    /** Whether a consumer may get a waiting message now. If only time must pass, this sets {@link #nextDeadline}. */
    public boolean mayDeliver(long nowMillis) {
        if (pauses != 0 || isFull()) {
            return false;
        } else if (nowMillis >= nextMillis()) {
            return true;
        }
        isWaiting = true;
        backedOffMillis = nowMillis < backOffNextMillis() ? backOffNextMillis() : backedOffMillis;
        return false;
    }

    private boolean isFull() {
        return limiter != null && limiter.isFull(unacked.count());
    }

    /** The time from which the rate and the back-off allow the next delivery. */
    private long nextMillis() {
        return Math.max(limiter == null ? Long.MIN_VALUE : limiter.nextMillis(), backOffNextMillis());
    }

    private long backOffNextMillis() {
        BackOff current = backOff;
        return current == null ? Long.MIN_VALUE : current.nextMillis();
    }

    /** As {@link #mayDeliver}, for a message that has just arrived. It must not overtake those that wait for the rate. */
    public boolean mayPassThrough(long nowMillis) {
        return !isWaiting && mayDeliver(nowMillis);
    }

    /** Whether the limits allow a get. A retirement passes the messages to other queues, so it only waits for a back-off. */
    public boolean mayFetch(long nowMillis) {
        return isPaused(Pause.RETIREMENT)
                ? backOffMillis(nowMillis).orElse(0) == 0
                : !isFull() && nowMillis >= nextMillis();
    }

    /** Counts a delivery or a get against the rate. */
    void delivered(long nowMillis) {
        if (limiter != null && !isPaused(Pause.RETIREMENT)) {
            limiter.delivered(nowMillis);
            deliveredMillis = nowMillis;
        }
        BackOff current = backOff;
        if (current != null && !isPaused(Pause.RETIREMENT)) {
            current.delivered(nowMillis);
        }
    }

    /** Whether a pause or a limit is in effect. Consumers then take turns after each delivery. */
    public boolean isRestricted() {
        return pauses != 0 || limiter != null || backOff != null;
    }

    /** Whether a pause or a limit holds back the ready messages now. */
    boolean holdsBack() {
        return pauses != 0 || isWaiting || isFull();
    }

    /**
     * Whether the consumers share a limited number of unsettled deliveries. The next one then goes to the consumer with
     * the fewest, because otherwise the slowest would collect them all.
     */
    public boolean limitsUnsettled() {
        return limitsUnsettled;
    }

    /** Whether a limit, and not the consumers' speed, determines how fast messages leave the queue. */
    public boolean isAtLimit(long nowMillis) {
        return limiter != null
                && (limiter.isFull(unacked.count())
                        || limiter.isAtRate(nowMillis)
                        || (isWaiting && nowMillis - deliveredMillis >= LONG_WAIT_MILLIS));
    }

    /** When a waiting message may leave; {@link QueueEntry#NEVER} if none waits for the rate or a back-off. */
    public long nextDeadline() {
        return isWaiting ? nextMillis() : QueueEntry.NEVER;
    }

    /** Ends that wait if its time has come. The caller must then deliver. */
    public void tick(long nowMillis) {
        isWaiting &= nowMillis < nextDeadline();
    }
}
