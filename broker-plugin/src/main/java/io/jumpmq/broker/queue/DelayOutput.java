package io.jumpmq.broker.queue;

/** What the holding queue of a delayed exchange asks of its broker, beside its {@link QueueOutput}. The same rules apply. */
public interface DelayOutput {
    /** Receives the outcome of a release, after the queue's own call has ended. */
    interface Answer {
        /** The message is done if all its destinations have confirmed it, or it has none. Otherwise it must be sent again. */
        void answered(QueueEntry entry, boolean isDone, long nowMillis);
    }

    /** The system clock, in milliseconds since the epoch. Due times use it, because they outlast the process. */
    long wallMillis();

    /** Whether another message may be released. If not, an answer or a {@link MessageQueue#tick} follows when credit is back. */
    boolean hasCredit();

    /** Routes a message that is due. A destination that has failed gets nothing more until {@link #retry}. */
    void release(QueueEntry entry, Answer answer);

    /** The failed messages are about to be released again, in order. */
    void retry();
}
