package io.jumpmq.session;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the deliveries that a channel requeues or rejects together. Each queue receives all deliveries with the same
 * {@link Settlement} in one call, so that it can restore their original order. Delivery tags do not reflect that order
 * once a message has been redelivered.
 */
public final class Returns {
    private final Map<Settlement, Map<QueuePort, List<Delivery>>> all = new EnumMap<>(Settlement.class);

    /**
     * Sends an acknowledgement at once, and collects any other settlement. Once the turn is full, it collects acknowledgements
     * too, so that their queue can apply them in slices.
     */
    public void settle(Loop from, QueuePort queue, Settlement how, Delivery delivery) {
        if (how == Settlement.ACK && !from.isTurnFull()) {
            queue.settle(from, how, delivery);
        } else {
            add(queue, how, delivery);
        }
    }

    void add(QueuePort queue, Settlement how, Delivery delivery) {
        all.computeIfAbsent(how, unused -> new LinkedHashMap<>())
                .computeIfAbsent(queue, unused -> new ArrayList<>())
                .add(delivery);
    }

    /** Sends the collected settlements to their queues, and clears them. */
    public void send(Loop from) {
        all.forEach((how, queues) -> queues.forEach((queue, deliveries) -> queue.settle(from, how, deliveries)));
        all.clear();
    }
}
