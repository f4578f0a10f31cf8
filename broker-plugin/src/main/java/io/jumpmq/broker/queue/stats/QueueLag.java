package io.jumpmq.broker.queue.stats;

/**
 * The messages that this node's publishers have sent to a queue on another node, and that are not yet known to be safe
 * there.
 *
 * @param bytes the memory that they take on this node
 * @param millis how long the oldest has waited
 */
public record QueueLag(int messages, long bytes, long millis) {
    public static final QueueLag NONE = new QueueLag(0, 0, 0);

    /** Combines two lags. */
    public QueueLag and(QueueLag other) {
        return new QueueLag(messages + other.messages, bytes + other.bytes, Math.max(millis, other.millis));
    }
}
