package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.node.Node;

/** Metrics of the pending messages of the delayed exchanges whose holding queues run on this node. */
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
