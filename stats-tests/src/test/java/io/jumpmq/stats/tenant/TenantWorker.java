package io.jumpmq.stats.tenant;

import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.stats.simulation.Timeline;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/** One consumer with its prefetch buffer, its handlers and the network between it and the queue. */
final class TenantWorker implements ConsumerEndpoint {
    /** A consumer acknowledges an incomplete batch after it has been idle for this time. */
    private static final int BATCH_TIMEOUT_MILLIS = 1_000;

    final QueueConsumer consumer;
    private final TenantSimulation simulation;
    private final TenantFleet fleet;
    private final Timeline time;
    private final ArrayDeque<Delivery> prefetched = new ArrayDeque<>();

    private List<Delivery> processed = new ArrayList<>();
    private double speed = 1;
    private int busyHandlers;
    private int started;
    private int unwrittenBytes;

    TenantWorker(TenantSimulation simulation, int number, int concurrency) {
        this.simulation = simulation;
        this.fleet = simulation.fleet;
        this.time = simulation.time;
        MemberOptions options = MemberOptions.DEFAULT.withConcurrency(concurrency);
        this.consumer = new QueueConsumer(
                this, new Subscription("worker-" + number, false, false, fleet.prefetch(), false, 0, options));
    }

    /** At speed 0, it starts no further message. */
    void setSpeed(double factor) {
        speed = factor;
        work();
    }

    @Override
    public void deliver(QueueConsumer receiver, Delivery delivery) {
        simulation.ledger.delivered(delivery, time.millis());
        time.after(fleet.roundTripMillis() / 2, () -> {
            prefetched.add(delivery);
            work();
        });
        unwrittenBytes += delivery.message().footprint();
        if (unwrittenBytes > QueuePort.WINDOW_BYTES / 2) {
            int bytes = unwrittenBytes;
            unwrittenBytes = 0;
            time.after(0, () -> simulation.queue.written(consumer, bytes, time.millis()));
        }
    }

    private void work() {
        for (; speed > 0 && busyHandlers < fleet.handlers() && !prefetched.isEmpty(); busyHandlers++, started++) {
            Delivery delivery = prefetched.remove();
            double millis = simulation.drawMillis(delivery) / speed;
            simulation.ledger.started(delivery, time.now(), millis);
            time.after(millis, () -> finish(delivery));
        }
    }

    private void finish(Delivery delivery) {
        busyHandlers--;
        processed.add(delivery);
        work();
        if (processed.size() >= fleet.batch()) {
            acknowledge();
        } else if (busyHandlers == 0) {
            int startedBefore = started;
            time.after(BATCH_TIMEOUT_MILLIS, () -> {
                if (started == startedBefore) {
                    acknowledge();
                }
            });
        }
    }

    private void acknowledge() {
        List<Delivery> batch = processed;
        processed = new ArrayList<>();
        time.after(fleet.roundTripMillis() / 2, () -> {
            for (Delivery delivery : batch) {
                simulation.ledger.acknowledged(delivery);
                simulation.queue.acknowledge(delivery, time.millis());
            }
        });
    }

    @Override
    public void cancelled(QueueConsumer receiver) {}

    @Override
    public void wantsCredit(QueueConsumer receiver) {}

    @Override
    public void creditReturned(QueueConsumer receiver, int count) {}
}
