package io.jumpmq.broker.queue.port;

/** What came of a question to a queue. */
public sealed interface QueueReply<R> {
    /** It has answered. */
    record Answered<R>(R value) implements QueueReply<R> {}

    /** The queue is unreachable. The request may or may not have taken effect. */
    record Unreachable<R>() implements QueueReply<R> {}

    /** The request reached a node that does not lead the queue, and had no effect. */
    record NotLeader<R>() implements QueueReply<R> {}

    /**
     * The answer.
     *
     * @param queue whose, for people
     * @throws QueueUnreachableException when there is none
     */
    default R orThrow(Object queue) {
        if (this instanceof Answered<R> answered) {
            return answered.value();
        }
        throw new QueueUnreachableException(queue);
    }
}
