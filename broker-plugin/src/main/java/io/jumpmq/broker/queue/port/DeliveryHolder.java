package io.jumpmq.broker.queue.port;

/**
 * Identifies a remote origin in a queue's record of unsettled deliveries, so that the queue can take them back when the
 * origin's lane closes. Compared by identity.
 */
public interface DeliveryHolder {}
