package io.jumpmq.broker.queue.stats;

/**
 * What a queue has left to do after a change of its key or tenant.
 *
 * @param earlierDeliveries the unsettled deliveries from before the change. Each holds back its bucket
 * @param unsortedMessages the ready messages whose new keys the queue has yet to read
 */
public record KeyChangeFigures(int earlierDeliveries, int unsortedMessages) {}
