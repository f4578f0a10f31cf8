package io.jumpmq.broker.queue.port;

/**
 * A token under which a queue records the unsettled deliveries of a remote origin, so that it can requeue them when the
 * origin's lane closes. It is unrelated to a bucket's holder. Compared by identity.
 */
public interface DeliveryHolder {}
