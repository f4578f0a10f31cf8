package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.delivery.Deliveries;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.QueueSettings;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * A settlement of several deliveries, which the caller applies in slices. The result does not depend on their size, as long
 * as the caller gives the queue no other work until the last one.
 */
public final class Settling {
    private final Deliveries deliveries;
    private final Settlement how;
    private final List<Delivery> settled;
    private final boolean removes;
    private final long deliveryLimit;
    private final long beganMillis;
    private final LongConsumer atEnd;
    private int next;

    /** @param atEnd receives the time, after the last slice */
    Settling(
            Deliveries deliveries,
            Settlement how,
            List<Delivery> settled,
            QueueSettings settings,
            long deliveryLimit,
            long nowMillis,
            LongConsumer atEnd) {
        this.deliveries = deliveries;
        this.how = how;
        this.removes = how.removesFrom(settings);
        this.settled = how == Settlement.REJECT && removes
                ? settled.stream()
                        .sorted(Comparator.comparingLong(Delivery::position))
                        .toList()
                : settled;
        this.deliveryLimit = deliveryLimit;
        this.beganMillis = nowMillis;
        this.atEnd = atEnd;
    }

    /** Settles up to this many further deliveries, and returns whether all are settled. It must not be called after that. */
    public boolean advance(int count, long nowMillis) {
        int from = next;
        next += Math.min(count, settled.size() - from);
        boolean isLast = next == settled.size();
        if (removes || how == Settlement.DEFER) {
            for (int i = from; i < next; i++) {
                settle(settled.get(i), nowMillis);
            }
        } else {
            if (from == 0) {
                deliveries.beginRequeue();
            }
            // All slices use one time, so that the messages' retry delays end together.
            deliveries.requeue(settled, from, next, how, deliveryLimit, beganMillis);
            if (isLast) {
                deliveries.endRequeue(nowMillis);
            }
        }
        if (isLast) {
            atEnd.accept(nowMillis);
        }
        return isLast;
    }

    private void settle(Delivery delivery, long nowMillis) {
        switch (how) {
            case ACK -> deliveries.acknowledge(delivery, nowMillis);
            case DEFER -> deliveries.defer(delivery, nowMillis);
            default -> deliveries.reject(delivery, nowMillis);
        }
    }
}
