package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.List;

/** Takes the messages that leave a queue for an exchange: dead letters, or delayed messages that are due. */
public interface ForwardOutput {
    /**
     * A message as it is published, and its targets.
     *
     * @param targets without duplicates. An unroutable message has one placeholder target
     */
    record Route(Message message, List<Target> targets) {}

    /** A destination. The targets for one destination are equal. */
    interface Target {
        /** Identifies the destination on every node, and after a restart. */
        long id();

        /** Whether this target has no credit although others may have. If so, a {@code MessageQueue.tick} follows. */
        default boolean isStalled() {
            return false;
        }

        void send(Message message, Answer answer);
    }

    /** Receives a target's result once, after the queue's own call has ended. */
    interface Answer {
        void answered(Result result, long nowMillis);
    }

    /** The result of sending a message to one target. */
    enum Result {
        /** The target has the message safely, or the message was dropped and counted. */
        DONE,
        /** The message must be sent again after a pause. */
        FAILED,
        /** The target was deleted, so the message needs a new route. */
        DELETED
    }

    /** Routes a message by the current bindings. */
    Route route(QueueEntry entry);

    /** The same for a retry, which the statistics of exchanges do not count. */
    default Route reroute(QueueEntry entry) {
        return route(entry);
    }

    /** Whether another message may be sent. If not, an answer or a {@code MessageQueue.tick} follows. */
    default boolean hasCredit() {
        return true;
    }

    /** A message is done at all its targets. */
    default void forwarded() {}
}
