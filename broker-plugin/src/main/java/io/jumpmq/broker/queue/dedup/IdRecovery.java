package io.jumpmq.broker.queue.dedup;

import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.log.LogReplay;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.stored.LogListener.Stored;

/**
 * Refills a starting queue's deduplication window: from the pages of its {@link IdLog}, and then from the messages
 * after the last page (the tail).
 */
public final class IdRecovery {
    private static final long NO_PAGE = -1;

    private final Deduplication window;
    private final QueueStorage storage;
    private final long nowMillis;
    private long pagePosition = NO_PAGE;
    private long pageMillis;

    public IdRecovery(Deduplication window, QueueStorage storage, long nowMillis) {
        this.window = window;
        this.storage = storage;
        this.nowMillis = nowMillis;
    }

    /** Restores the ids in a state record, if it is a page of ids. */
    public void visit(Stored record) {
        if (!StateSlot.IDS.has(record)) {
            return;
        }
        long millis = IdPage.decode(
                record.message().body(),
                (id, accepted) -> window.restore(id, record.persistent(), accepted, nowMillis));
        if (record.persistent()) {
            window.log.recovered(record.position());
            pagePosition = record.position();
            pageMillis = millis;
        } else {
            storage.states().delete(record.position()); // Transient ids are saved only for a leader transfer.
        }
    }

    /**
     * Restores the ids of the messages that follow the last page, and then runs an action. Call it after all state
     * records have been visited.
     */
    public void finish(LogReplay replay, Runnable then) {
        long end = pagePosition == NO_PAGE ? 0 : pagePosition + 1 + IdLog.TAIL_POSITIONS;
        replay.readRange(pagePosition + 1, end, this::visitTail, () -> {
            window.sweep(nowMillis);
            then.run();
        });
    }

    /**
     * Restores the id of a message that follows the last page, unless the message is dead. A dead message there must be
     * one that the full queue refused, because a page is always written before an accepted message dies. The id of a
     * refused message must not be remembered.
     */
    private void visitTail(Stored stored) {
        boolean wasAccepted = !stored.isState() && stored.persistent() && stored.death() == null;
        MessageId id = wasAccepted ? window.idOf(stored.message()) : null;
        if (id != null) {
            window.restore(id, true, pageMillis + IdLog.TAIL_MILLIS - window.shortening(stored.message()), nowMillis);
            window.log.appended(stored.position());
        }
    }
}
