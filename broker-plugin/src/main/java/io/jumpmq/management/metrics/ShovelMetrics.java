package io.jumpmq.management.metrics;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.ShovelWorkers.State;
import io.jumpmq.broker.ShovelWorkers.Status;
import io.jumpmq.broker.catalog.Shovel;

/** Metrics of shovels. Every node reports every shovel, so that an alert also fires for a shovel that no node runs. */
record ShovelMetrics(Broker broker) {
    void addTo(MetricFamilies families) {
        for (Shovel shovel : broker.catalog().shovels()) {
            Status status = broker.shovels().status(shovel);
            boolean runs = status != null && status.state() != State.STARTING && status.state() != State.TERMINATED;
            String[] labels = {"vhost", shovel.vhost(), "shovel", shovel.name()};
            families.gauge("shovel_running", "1 while a shovel runs on this node", runs ? 1 : 0, labels);
            families.counter(
                    "shovel_forwarded",
                    "Messages that a shovel has moved on this node",
                    status == null ? 0 : status.forwarded(),
                    labels);
        }
    }
}
