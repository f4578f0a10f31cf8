package io.jumpmq.broker.queue.stats;

/**
 * The state of this node's publishes to the queues of one other node.
 *
 * @param unreceived the publishes that were sent, and are not known to have arrived
 * @param unflushed the publishes that await a confirm, and are not known to be safe on that node
 * @param dropped how many messages without confirms were dropped because the node was unreachable
 */
public record LinkFigures(QueueLag unreceived, QueueLag unflushed, long dropped) {
    /** Nothing was published. */
    public static final LinkFigures NONE = new LinkFigures(QueueLag.NONE, QueueLag.NONE, 0);
}
