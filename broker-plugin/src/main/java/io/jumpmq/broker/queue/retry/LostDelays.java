package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.HashSet;
import java.util.Set;

/**
 * Decides which messages begin their retry delays anew after a restart, a failover or a change of the key. The log has a
 * message's number of failures, but not its delay. A few retries may come early. But failed messages are older than the
 * healthy ones, so very many would take all consumers, and their failures would look like an outage.
 */
final class LostDelays {
    /** So many failed messages are retried at once. */
    private static final int EARLY_RETRIES = 16;

    /** Marks a message whose failures an outage could explain, so that the log has counted none. */
    private static final String HEADER = "x-failed-uncounted";

    private final QueueStorage storage;

    /** The delays of the messages before this position are lost. */
    private long endPosition;

    /** The delays begin anew at this time, which is when the queue first runs. */
    private long beginMillis = QueueEntry.NEVER;

    private final Set<Long> early = new HashSet<>(0);

    LostDelays(QueueStorage storage) {
        this.storage = storage;
        this.endPosition = storage.nextPosition();
    }

    /** To be called once the queue has recovered its log. */
    void recovered() {
        endPosition = storage.nextPosition();
    }

    /** Lets the next leader know that a message has failed, although that does not count. That rewrites the message once. */
    void excused(QueueEntry entry, int stuckKeys) {
        if (stuckKeys > EARLY_RETRIES && !hasFailed(entry)) {
            storage.annotate(entry, entry.message().header().with(HEADER, 1));
        }
    }

    /** When the delays have begun anew. The first call sets that time. */
    long beginMillis(long nowMillis) {
        beginMillis = Math.min(beginMillis, nowMillis);
        return beginMillis;
    }

    /** Ends all delays that have not been restored yet. */
    void endAll() {
        beginMillis = 0;
    }

    /** Lets a message leave without its delay. Returns whether it may have had one. */
    boolean end(LogListener.Stored stored) {
        boolean hasFailed =
                stored.deliveryCount() > 0 || stored.message().header().brokerHeader(HEADER) != null;
        return stored.position() < endPosition && hasFailed && early.add(stored.position());
    }

    boolean isRecovered(long position) {
        return position < endPosition;
    }

    /** Whether a message may have lost its delay. */
    boolean concern(QueueEntry entry) {
        return isRecovered(entry.position()) && hasFailed(entry);
    }

    /** Whether such a message is one of the few that leave at once. */
    boolean mayBeEarly(QueueEntry entry) {
        if (early.size() < EARLY_RETRIES) {
            early.add(entry.position());
        }
        return early.contains(entry.position());
    }

    private static boolean hasFailed(QueueEntry entry) {
        return entry.deliveryCount() > 0
                || (entry.annotated() && entry.message().header().brokerHeader(HEADER) != null);
    }
}
