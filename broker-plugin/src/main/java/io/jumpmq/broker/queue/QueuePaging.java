package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.PagedSequence;
import io.jumpmq.broker.queue.backlog.PendingAnnotations;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.forward.ForwardPaging;
import io.jumpmq.broker.queue.forward.Forwarding;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.stored.LogListener;

/**
 * Passes a request to page out, and the result of a load, to the parts that keep a queue's messages: the backlog, the
 * dead letters and those that wait to be forwarded again.
 */
record QueuePaging(
        QueueStorage storage, Backlog ready, DeadLettering deadLetters, Forwarding forwarding, Retries retries) {
    /** See {@link MessageQueue#pageOut}. */
    void pageOut(long keepBytes) {
        if (storage.log().loads()) {
            forwarding.paging.pageOut(keepBytes);
            deadLetters.pageOut(keepBytes);
            ready.pageOut(keepBytes);
        }
    }

    /** Gives loaded messages to the part that asked for them, which the load's ticket identifies. */
    void loaded(LogListener.Loaded loaded, long nowMillis) {
        if (loaded.ticket() == PagedSequence.DEAD) {
            deadLetters.loaded(loaded);
        } else if (loaded.ticket() == PendingAnnotations.TICKET) {
            storage.annotations().loaded(loaded);
        } else if (loaded.ticket() == ForwardPaging.TICKET) {
            forwarding.paging.loaded(loaded);
            forwarding.retry(nowMillis);
        } else {
            ready.loaded(loaded);
            if (!loaded.stops()) {
                loaded.unreadable().forEach(lost -> retries.forget(position -> position == lost.position()));
            }
        }
    }
}
