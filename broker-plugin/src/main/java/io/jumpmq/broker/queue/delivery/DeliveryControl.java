package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.queue.limit.BackOff;
import io.jumpmq.broker.queue.limit.Limiter;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import java.util.EnumSet;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a queue may deliver a message now, whatever the message and the consumer. Pauses, outages, a back-off and the
 * queue's {@link DeliveryLimits} share this one test. They change no consumer's state, so each consumer keeps its turn
 * while the queue waits.
 */
public final class DeliveryControl {
    /** A message that waits this long after the latest delivery shows that the queue is at its rate. */
    private static final long LONG_WAIT_MILLIS = 1_000;

    /** A reason for which the queue hands out no message. Each lists the recipients that still get messages. */
    public enum Pause {
        /** An operator has paused the queue. */
        OPERATOR(Recipient.MOVE),

        /** The queue retires, and fetches its messages itself. */
        RETIREMENT(Recipient.RELAY),

        /** The queue has used up the deliveries that it allows during an outage and the recovery from it. */
        OUTAGE(Recipient.GET, Recipient.MOVE, Recipient.RELAY),

        /** A consumer works on a message from before a change of the key, which the queue no longer has. Its key could be any. */
        UNKNOWN_KEY();

        @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable.
        private final Set<Recipient> exempt;

        Pause(Recipient... exempt) {
            this.exempt = Set.of(exempt);
        }
    }

    private final UnackedMessages unacked;

    private final Set<Pause> pauses = EnumSet.noneOf(Pause.class);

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

    /** Adds or removes a reason to hand out no message. After the last, the caller must deliver. */
    public void setPaused(Pause reason, boolean on) {
        if (on) {
            pauses.add(reason);
        } else {
            pauses.remove(reason);
        }
    }

    public boolean isPaused(Pause reason) {
        return pauses.contains(reason);
    }

    /** Who gets a fetched message, if that is a client or an operator. A queue that retires refuses both, and fetches for itself. */
    public Recipient recipientOf(Recipient asking) {
        return isPaused(Pause.RETIREMENT) ? Recipient.RELAY : asking;
    }

    /** Whether a message may leave now. A relay passes it to another queue, so of the limits only a back-off's wait applies. */
    public boolean allows(Recipient recipient, long nowMillis) {
        if (!pauses.isEmpty() && !pauses.stream().allMatch(pause -> pause.exempt.contains(recipient))) {
            return false;
        }
        return recipient == Recipient.RELAY
                ? backOffMillis(nowMillis).orElse(0) == 0
                : !isFull() && nowMillis >= nextMillis();
    }

    /** As {@link #allows}, for a consumer that otherwise {@linkplain #await waits} for the message. */
    public boolean mayDeliver(long nowMillis) {
        boolean allows = allows(Recipient.CONSUMER, nowMillis);
        if (!allows) {
            await(nowMillis);
        }
        return allows;
    }

    /** Notes that it keeps a message from a consumer. If only time must pass, this sets {@link #nextDeadline}. */
    public void await(long nowMillis) {
        if (pauses.isEmpty() && !isFull()) {
            isWaiting = true;
            backedOffMillis = nowMillis < backOffNextMillis() ? backOffNextMillis() : backedOffMillis;
        }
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
        return !pauses.isEmpty() || limiter != null || backOff != null;
    }

    /** Whether a pause or a limit holds back the ready messages now. */
    boolean holdsBack() {
        return !pauses.isEmpty() || isWaiting || isFull();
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
