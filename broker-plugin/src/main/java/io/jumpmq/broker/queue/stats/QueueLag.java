package io.jumpmq.broker.queue.stats;

/**
 * What publishers of this node have sent to a queue elsewhere and wait to hear of: it may not be safe there yet.
 *
 * @param bytes what they take here while they wait
 * @param millis how long the oldest has waited
 */
public record QueueLag(int messages, long bytes, long millis) {
    public static final QueueLag NONE = new QueueLag(0, 0, 0);

    /** Both together. */
    public QueueLag and(QueueLag other) {
        return new QueueLag(messages + other.messages, bytes + other.bytes, Math.max(millis, other.millis));
    }
}
