package io.jumpmq.broker.queue.stats;

/**
 * How it stands with what is published on this node to the queues of another one.
 *
 * @param unreceived sent, and not known to have arrived
 * @param unflushed sent by publishers that wait for an answer, and not known to be safe there
 * @param dropped how many messages were dropped because the node could not be reached and their publishers wanted no answer
 */
public record LinkFigures(QueueLag unreceived, QueueLag unflushed, long dropped) {
    /** Nothing was published. */
    public static final LinkFigures NONE = new LinkFigures(QueueLag.NONE, QueueLag.NONE, 0);
}
