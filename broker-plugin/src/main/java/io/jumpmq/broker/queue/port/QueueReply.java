package io.jumpmq.broker.queue.port;

/** The result of a request to a queue. */
public sealed interface QueueReply<R> {
    /** The answer to a request that has no result. */
    enum Done {
        DONE
    }

    /** The queue has answered. */
    record Answered<R>(R value) implements QueueReply<R> {}

    /**
     * The queue is unreachable.
     *
     * @param isInDoubt whether the request may have taken effect; false if it was never sent
     */
    record Unreachable<R>(boolean isInDoubt) implements QueueReply<R> {
        /** The reply to a request that may or may not have taken effect. */
        public Unreachable() {
            this(true);
        }
    }

    /** The request reached a node that does not lead the queue, and had no effect. */
    record NotLeader<R>() implements QueueReply<R> {}

    /**
     * Returns the answer.
     *
     * @param queue the queue's description for the error message
     * @throws QueueUnreachableException if there is no answer
     */
    default R orThrow(Object queue) {
        if (this instanceof Answered<R> answered) {
            return answered.value();
        }
        throw new QueueUnreachableException(queue);
    }

    /**
     * As {@link #orThrow}, for a request that changes the queue.
     *
     * @param change what the request does to the queue, such as "deleted"
     */
    default R changedOrThrow(Object queue, String change) {
        if (this instanceof Answered<R> answered) {
            return answered.value();
        }
        throw QueueUnreachableException.ofChange(queue, change, isInDoubt());
    }

    /** Whether it is unknown if the request has taken effect. */
    default boolean isInDoubt() {
        return false;
    }
}
