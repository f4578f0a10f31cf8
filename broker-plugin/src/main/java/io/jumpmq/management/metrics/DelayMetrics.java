package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.node.Node;

/**
 * Reports how many pending messages each delayed exchange has. An exchange keeps them in an internal queue, and only
 * the node that runs that queue reports them.
 */
record DelayMetrics(Node node) {
    void addTo(MetricFamilies families) {
        int left = ObjectMetrics.MAX_OBJECTS;
        for (VirtualHost vhost : node.broker().catalog().vhosts()) {
            for (ExchangeRecord exchange : vhost.exchanges()) {
                Integer pending = node.broker().queues().delayedMessages(exchange);
                if (pending != null && left-- > 0) {
                    families.gauge(
                            "exchange_messages_delayed",
                            "Messages that a delayed exchange holds",
                            pending,
                            "vhost",
                            exchange.vhost(),
                            "exchange",
                            exchange.name());
                }
            }
        }
    }
}
