package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A key that an operator has paused, or that has a failing or postponed message, or both. */
public final class KeyState {
    public static final long NO_MESSAGE = -1;

    // Special values of dueMillis: the key has no retry delay, waits for the end of an outage, or is paused at the
    // delivery limit.
    static final long NOT_DELAYED = Long.MIN_VALUE;
    static final long AFTER_OUTAGE = Long.MAX_VALUE - 1;
    static final long AT_LIMIT = Long.MAX_VALUE;

    final long id;
    final byte[] key;
    long sinceMillis;

    /** Null if the queue has no tenants, or has seen no message of the key. */
    @Nullable Tenant tenant;

    /** Whether it counts towards the {@linkplain PackedKeys limit on due keys}. */
    boolean isDue;

    boolean isPausedByOperator;

    /** When the operator's pause ends by itself; {@link QueueEntry#NEVER} if it does not, or if there is none. */
    long pausedUntilMillis = QueueEntry.NEVER;

    // The position of the failing message. Its delivery counts are kept in the next fields, because paging the message
    // out loses them.
    long position = NO_MESSAGE;
    long dueMillis = NOT_DELAYED;
    int acquiredCount;
    int deliveryCount;
    int delays;

    /** Why the message's last requeue did not count as a failure; null if it did. */
    StuckKey.@Nullable Exemption exemption;

    /** How the message was last requeued; null if that is not known. */
    @Nullable Settlement lastOutcome;

    /** How many of the message's deliveries have timed out, outside an outage. */
    int timeouts;

    /** How often the message has let other keys go first since its latest failure. */
    int yields;

    /** When the message failed by ending its consumer; {@link QueueEntry#NEVER} if its retry waits for no restart. */
    long endedConsumerAtMillis = QueueEntry.NEVER;

    /** Whether a consumer has chosen {@link #dueMillis}, so that only an operator can bring it forward. */
    boolean isDueByChoice;

    /** Whether that time {@linkplain ChosenTimes#followsSystemClock follows the system clock}. */
    boolean isDueBySystemClock;

    /** Whether a worker has postponed the message since its last failure, so that it does not make the key stuck. */
    boolean isPostponed;

    // How often workers have backed off with the message, and the number of its tenant's successes at the latest time.
    int backOffs;
    long successesAtBackOff;

    /** Whether the service has refused the message again although it has accepted others, so that only this key waits. */
    boolean isRefusedAlone;

    /** The {@link Outage} that has counted the message's failures, with tenants the tenant's; null if none has. */
    @Nullable Outage outage;

    /** That outage's withheld keys, while this is one of them. */
    @Nullable Set<KeyState> withheldIn;

    // What the evidence of the queue's outage, and that of the tenant's, knows of the message.
    private OutageEvidence.@Nullable Marks queueMarks;
    private OutageEvidence.@Nullable Marks tenantMarks;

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

    /** Since when it is stuck, if it is. */
    public long sinceMillis() {
        return sinceMillis;
    }

    /** Whether its retry waits for the end of an outage, or for its turn as a probe. */
    public boolean awaitsEndOfOutage() {
        return dueMillis == AFTER_OUTAGE;
    }

    /** Makes the message at this position the failing one. */
    void follow(long newPosition) {
        if (position != newPosition) {
            position = newPosition;
            isPostponed = false;
            acquiredCount = 0;
            deliveryCount = 0;
            delays = 0;
            timeouts = 0;
            backOffs = 0;
            successesAtBackOff = 0;
            isRefusedAlone = false;
            endedConsumerAtMillis = QueueEntry.NEVER;
            exemption = null;
            lastOutcome = null;
            queueMarks = null;
            tenantMarks = null;
        }
    }

    /** Notes the counts of a message that a consumer has requeued, and makes it the failing one. */
    void requeued(QueueEntry entry, @Nullable Settlement how, StuckKey.@Nullable Exemption uncounted) {
        follow(entry.position());
        acquiredCount = entry.acquiredCount();
        deliveryCount = entry.deliveryCount();
        exemption = uncounted;
        isPostponed = false;
        lastOutcome = how;
        yields = 0;
        endedConsumerAtMillis = QueueEntry.NEVER;
    }

    OutageEvidence.Marks queueMarks() {
        queueMarks = queueMarks == null ? new OutageEvidence.Marks() : queueMarks;
        return queueMarks;
    }

    OutageEvidence.Marks tenantMarks() {
        tenantMarks = tenantMarks == null ? new OutageEvidence.Marks() : tenantMarks;
        return tenantMarks;
    }

    void setOutage(@Nullable Outage next) {
        if (next != null) {
            next.countKey(1);
        }
        if (outage != null) {
            outage.countKey(-1);
        }
        outage = next;
    }

    /** Whether its message has never failed or been refused, so that nothing is left to remember once it is delivered. */
    boolean isOnlyPostponed() {
        return isPostponed && deliveryCount == 0 && timeouts == 0 && backOffs == 0;
    }

    boolean isDelayed() {
        return dueMillis != NOT_DELAYED;
    }

    boolean isScheduled() {
        return isDelayed() && dueMillis < AFTER_OUTAGE;
    }

    public boolean isPaused() {
        return isPausedByOperator || dueMillis == AT_LIMIT;
    }

    /** Whether it waits for a retry, and for no operator. */
    public boolean awaitsRetry() {
        return isDelayed() && !isPaused();
    }

    /** The time until both its delay and its pause have ended; -1 if it has neither, or if one has no known end. */
    private long nextAttemptInMillis(long nowMillis) {
        long atMillis = Math.max(dueMillis, isPausedByOperator ? pausedUntilMillis : NOT_DELAYED);
        return atMillis == NOT_DELAYED || atMillis >= AFTER_OUTAGE ? -1 : Math.max(0, atMillis - nowMillis);
    }

    boolean isParked() {
        return isPausedByOperator || isDelayed();
    }

    public StuckKey describe(
            @Nullable String holder, boolean mayBeUnstarted, int waiting, int waitingAtMost, long nowMillis) {
        boolean waits = delays > 0 || isDelayed() || exemption == StuckKey.Exemption.OUTAGE;
        StuckKey.State failing =
                waits || exemption == StuckKey.Exemption.SUSPECT ? StuckKey.State.RETRYING : StuckKey.State.REDELIVERED;
        return new StuckKey(
                key,
                isPaused() ? StuckKey.State.PAUSED : failing,
                position,
                Math.max(0, nowMillis - sinceMillis),
                acquiredCount,
                lastOutcome == null ? null : outcomeOf(lastOutcome),
                exemption,
                awaitsEndOfOutage() && !isPaused(),
                nextAttemptInMillis(nowMillis),
                holder,
                mayBeUnstarted,
                waiting,
                waitingAtMost);
    }

    private static StuckKey.@Nullable Outcome outcomeOf(Settlement how) {
        return switch (how) {
            case REQUEUE -> StuckKey.Outcome.REJECTED;
            case NACK -> StuckKey.Outcome.NACKED;
            case RETURN -> StuckKey.Outcome.RETURNED;
            case TIMEOUT -> StuckKey.Outcome.TIMED_OUT;
            case DEPARTURE, BUSY_DEPARTURE, SHARED_DEPARTURE -> StuckKey.Outcome.CONSUMER_WENT_AWAY;
            case ACK, REJECT, RELEASE, DEFER -> null;
        };
    }
}
