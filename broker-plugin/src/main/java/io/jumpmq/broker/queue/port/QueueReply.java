package io.jumpmq.broker.queue.port;

/** The result of a request to a queue. */
public sealed interface QueueReply<R> {
    /** The queue has answered. */
    record Answered<R>(R value) implements QueueReply<R> {}

    /** The queue is unreachable. The request may or may not have taken effect. */
    record Unreachable<R>() implements QueueReply<R> {}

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
}
