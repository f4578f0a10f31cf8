package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stored.DeathReason;

/**
 * What clients have done with a queue: whether any has ever consumed it, for how long they have served it, and for how long
 * they have finished nothing. A ring wait asks about the time before its change, so this is known for every queue. It is
 * sampled at the periodic reviews, and so adds nothing to the path of a message.
 */
public final class ClientActivity {
    /** A {@code basic.get} serves the queue for this long. */
    private static final long POLL_MILLIS = 10_000;

    private static final byte[] PRESENT = {1};

    private final QueueAssembly assembly;
    private boolean isUntouched;
    private long servedSinceMillis;
    private long polledUntilMillis;
    private long lookedAtMillis;

    // The result of finished() at the last sample, and since when the clients have owed another message.
    private long sampled;
    private long stalledSinceMillis = QueueEntry.NEVER;

    /** The queue's next position when a client last found all ready messages hidden. */
    private long hiddenEnd;

    /** How many messages clients had finished or still held at that time. */
    private long seenWhileHidden;

    ClientActivity(QueueAssembly assembly) {
        this.assembly = assembly;
    }

    /** Notes that this is the queue's first leader, so that no earlier one can have had a consumer. */
    public void noteFirstLeader() {
        isUntouched = true;
    }

    /** Call it before a queue without consumers gets one. */
    void subscribing(long nowMillis) {
        beginService(nowMillis);
    }

    void polled(long nowMillis) {
        beginService(nowMillis);
        polledUntilMillis = nowMillis + POLL_MILLIS;
        lookedAtMillis = nowMillis;
    }

    private void beginService(long nowMillis) {
        servedSinceMillis = servedMillis(nowMillis) > 0 ? servedSinceMillis : nowMillis;
        isUntouched = false;
        if (isStoredAsUntouched()) {
            assembly.parts().storage().states().clear(StateSlot.NO_CONSUMER_YET);
        }
    }

    /** Whether it is certain that no client has ever consumed or polled the queue, under this leader or an earlier one. */
    public boolean hasNeverHadConsumer() {
        return isUntouched || isStoredAsUntouched();
    }

    /** Lets later leaders know that the queue has had no consumer yet, if that is so. */
    public void save() {
        if (isUntouched && !isStoredAsUntouched()) {
            assembly.parts().storage().states().save(StateSlot.NO_CONSUMER_YET, PRESENT);
        }
    }

    private boolean isStoredAsUntouched() {
        return assembly.parts().storage().states().get(StateSlot.NO_CONSUMER_YET).length > 0;
    }

    /** Call it after a get that has found nothing, and before a consumer leaves. */
    void stoppedLooking(long nowMillis) {
        lookedAtMillis = nowMillis;
        if (isAllHidden()) {
            noteHidden();
        }
    }

    /** Call it before the gate may release messages. */
    public void beforeRelease() {
        if (hasIdleConsumer()) {
            noteHidden();
        }
    }

    /** Notes that the queue's messages are no longer wanted. */
    void purged() {
        hiddenEnd = 0;
    }

    /**
     * Call it once a new leader has restored the gate. The log does not say what clients have seen, so if the queue has messages
     * that may have waited, this presumes that a client has looked until now.
     */
    public void restore(long nowMillis) {
        if (!hasNeverHadConsumer() && assembly.parts().gate().hasReleased()) {
            lookedAtMillis = nowMillis;
            noteHidden();
        }
    }

    private void noteHidden() {
        hiddenEnd = assembly.parts().storage().nextPosition();
        seenWhileHidden = finished() + assembly.parts().unacked().count();
    }

    /**
     * Whether a client may take the queue for empty, because it has looked while a ring's wait hid all ready messages. That lasts
     * beyond the wait, until clients have finished more messages than they held at that time. A delivery alone does not end it,
     * because the message may lie unseen in a client's buffer.
     */
    public boolean mayBeMisled() {
        return hasIdleConsumer()
                || (finished() <= seenWhileHidden
                        && assembly.parts().statistics().oldestPosition() < hiddenEnd);
    }

    private boolean hasIdleConsumer() {
        return assembly.parts().consumers().count() > 0 && isAllHidden();
    }

    private boolean isAllHidden() {
        QueueParts parts = assembly.parts();
        return parts.gate().isClosed()
                && parts.ready().count() > 0
                && parts.gate().holds(new UnfinishedMessages(parts).firstReadyPosition());
    }

    /** For how long clients have consumed or polled the queue without a break: at least 1, or 0 if none does now. */
    public long servedMillis(long nowMillis) {
        boolean isServed = assembly.parts().consumers().count() > 0 || nowMillis < polledUntilMillis;
        return isServed ? Math.max(1, nowMillis - servedSinceMillis) : 0;
    }

    /** When clients last consumed or polled the queue. It is in the past only if it has no consumer now. */
    public long lastServedMillis(long nowMillis) {
        return assembly.parts().consumers().count() > 0 ? nowMillis : lookedAtMillis;
    }

    /** How many messages clients have finished. Those that expire or are dropped do not count. */
    public long finished() {
        QueueCounters counters = assembly.parts().counters();
        return counters.acknowledged()
                + counters.deliveredNoAck()
                + counters.gotNoAck()
                + counters.deaths(DeathReason.REJECTED);
    }

    /** To be called every few seconds while the queue has messages, and once afterwards. */
    void sample(long nowMillis) {
        long total = finished();
        if (!new UnfinishedMessages(assembly.parts()).hasDue()) {
            stalledSinceMillis = QueueEntry.NEVER;
        } else {
            stalledSinceMillis = total == sampled ? Math.min(stalledSinceMillis, nowMillis) : nowMillis;
        }
        sampled = total;
    }

    /** For how long messages have been {@linkplain UnfinishedMessages due} while clients have finished none. */
    public long stalledMillis(long nowMillis) {
        sample(nowMillis);
        return Math.max(0, nowMillis - stalledSinceMillis);
    }
}
