package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.List;

/** Takes the messages that leave a queue for an exchange: dead letters, or delayed messages that are due. */
public interface ForwardOutput {
    /**
     * A message as it is published to the exchange, and the queues that it is routed to.
     *
     * @param targets the queues, without duplicates. For an unroutable message it holds one placeholder, whose answer
     *     says whether the message is dropped or retried
     */
    record Route(Message message, List<Target> targets) {}

    /** A destination of forwarded messages. Instances for the same destination are equal. */
    interface Target {
        /**
         * The usual {@link #minWindow}. It is above 1, so that a message which is too large for the target does not
         * block the others.
         */
        int MIN_WINDOW = 32;

        /** The smallest limit on its retries in flight. */
        default int minWindow() {
            return MIN_WINDOW;
        }

        /** Identifies the destination on every node, and after a restart. */
        long id();

        /**
         * Whether this target has no credit, although other targets may have some. If so, {@code MessageQueue.tick} is
         * called when it gets credit.
         */
        default boolean isStalled() {
            return false;
        }

        void send(Message message, Answer answer);
    }

    /**
     * Receives the result of sending to one target. It is called once, and never while the queue is in the middle of
     * its work.
     */
    interface Answer {
        void answered(Result result, long nowMillis);
    }

    /** The result of sending a message to one target. */
    enum Result {
        /** The target has the message safely. */
        DONE,
        /** The target has not taken the message, and it is not sent again. The drop was counted. */
        DROPPED,
        /** The message must be sent again after a pause. */
        FAILED,
        /** The target was deleted, so the message needs a new route. */
        DELETED
    }

    /** Routes a message by the current bindings. */
    Route route(QueueEntry entry);

    /** Routes a message again for a retry, without counting it in the exchanges' statistics. */
    default Route reroute(QueueEntry entry) {
        return route(entry);
    }

    /**
     * Whether flow control allows another message to be sent. If not, the queue asks again after a target's next
     * answer, or at the next {@code MessageQueue.tick}.
     */
    default boolean hasCredit() {
        return true;
    }

    /** Called when all targets of a message have answered {@link Result#DONE} or {@link Result#DROPPED}. */
    default void forwarded() {}
}
