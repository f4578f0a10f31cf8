package io.jumpmq.broker.queue.stats;

/**
 * A period in which a queue has given up a large share of its messages.
 *
 * @param sinceMillis when the first of them was counted
 * @param lastMillis when the last of them was counted
 * @param finished all messages that were consumed or given up in that period
 * @param rejected those that a consumer rejected without requeue
 * @param atLimit those that reached the delivery limit
 * @param dropped how many of the messages that were given up have reached no dead-letter queue
 */
public record GiveUps(long sinceMillis, long lastMillis, long finished, long rejected, long atLimit, long dropped) {
    public long messages() {
        return rejected + atLimit;
    }
}
