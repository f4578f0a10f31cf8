package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import io.jumpmq.broker.queue.port.Subscription;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Supplies the {@linkplain Subscription#ONE_TIME_SHOVEL_TAG_PREFIX shovels that delete themselves} while an operator has
 * paused their queue. It fetches their messages as an operator's move does, and sends them as deliveries, so a shovel on
 * any node needs no knowledge of the pause.
 */
final class OneTimeShovels {
    private final MessageQueue queue;

    /** The messages that were fetched for each shovel, from its oldest unsettled one on. They count against its prefetch limit. */
    private final Map<QueueConsumer, Deque<Delivery>> fetched = new LinkedHashMap<>(0);

    OneTimeShovels(MessageQueue queue) {
        this.queue = queue;
    }

    void joined(QueueConsumer consumer) {
        if (consumer.tag().startsWith(Subscription.ONE_TIME_SHOVEL_TAG_PREFIX) && !consumer.noAck()) {
            fetched.put(consumer, new ArrayDeque<>());
        }
    }

    void left(List<QueueConsumer> consumers) {
        consumers.forEach(fetched::remove);
    }

    /** Whether a shovel has not settled a message that was fetched for it. */
    boolean isBusy() {
        return fetched.values().stream().flatMap(Deque::stream).anyMatch(queue.moves()::isUnsettled);
    }

    boolean needSupply() {
        return !fetched.isEmpty() && queue.isPaused() && !queue.areConsumersPaused();
    }

    void supply(long nowMillis) {
        fetched.forEach((shovel, held) -> supply(shovel, held, nowMillis));
    }

    private void supply(QueueConsumer shovel, Deque<Delivery> held, long nowMillis) {
        while (!held.isEmpty() && !queue.moves().isUnsettled(held.element())) {
            held.remove();
        }
        while (queue.ready() > 0 && hasRoom(shovel, held.size()) && !queue.awaitsLoad(!held.isEmpty(), nowMillis)) {
            Delivery delivery = queue.getForMove(false, nowMillis);
            if (delivery == null) {
                queue.awaitsLoad(!held.isEmpty(), nowMillis); // The messages in memory may have been postponed.
                return;
            }
            held.add(delivery.withoutBody());
            send(shovel, delivery);
        }
    }

    /** A shovel asks for credit, and grants none, until its destination is open. */
    private boolean hasRoom(QueueConsumer shovel, int held) {
        int limit = queue.deliveryMemory().isThrottled() ? 1 : shovel.prefetch();
        return shovel.hasRoom() && !shovel.needsCredit() && (limit == 0 || held + shovel.unacknowledged() < limit);
    }

    private void send(QueueConsumer shovel, Delivery delivery) {
        DeliveryHolder holder = shovel.endpoint().holder();
        if (holder != null) {
            queue.claims().assign(List.of(delivery), holder);
        }
        shovel.sent(delivery.message().footprint());
        shovel.endpoint().deliver(shovel, delivery);
    }
}
