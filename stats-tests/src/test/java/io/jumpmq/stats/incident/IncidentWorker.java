package io.jumpmq.stats.incident;

import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.session.ConsumerProgress;
import io.jumpmq.stats.simulation.Timeline;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * One process of a worker from its start to its exit, together with the broker's session for it. The session applies
 * the consumer timeout as {@code OverdueDeliveries} does.
 */
final class IncidentWorker implements ConsumerEndpoint {
    private static final int SESSION_TICK_MILLIS = 100;

    private record Received(long tag, Delivery delivery, long millis) {}

    private final IncidentSimulation simulation;
    private final MessageQueue queue;
    private final Timeline time;
    private final int number;
    private final long timeoutMillis;
    private final QueueConsumer consumer;
    private final ConsumerProgress progress = new ConsumerProgress();
    private final Map<Long, Received> unsettled = new LinkedHashMap<>();
    private final ArrayDeque<Received> prefetched = new ArrayDeque<>();

    private long lastTag;
    private int unwrittenBytes;
    private int idleHandlers;
    private boolean hasExited;

    IncidentWorker(IncidentSimulation simulation, int number) {
        this.simulation = simulation;
        this.queue = simulation.queue;
        this.time = simulation.time;
        this.number = number;
        this.timeoutMillis = queue.settings().consumerTimeoutMillis().orElseThrow();
        this.idleHandlers = simulation.setup.handlers();
        this.consumer = new QueueConsumer(
                this, new Subscription("worker-" + number, false, false, simulation.setup.prefetch(), false, 0));
    }

    void start() {
        queue.add(consumer, time.millis());
        time.after((double) timeoutMillis, this::checkTimeouts);
    }

    /** Ends the process with its connection. The queue cannot tell a crash from an orderly close. */
    void exit() {
        hasExited = true;
        queue.remove(List.of(consumer), takeUnsettled(), time.millis());
    }

    private List<Delivery> takeUnsettled() {
        List<Delivery> deliveries =
                unsettled.values().stream().map(Received::delivery).toList();
        unsettled.clear();
        return deliveries;
    }

    @Override
    public void deliver(QueueConsumer receiver, Delivery delivery) {
        simulation.ledger.delivered(delivery.position());
        Received received = new Received(++lastTag, delivery, time.millis());
        unsettled.put(received.tag(), received);
        prefetched.add(received);
        unwrittenBytes += delivery.message().footprint();
        if (unwrittenBytes > QueuePort.WINDOW_BYTES / 2) {
            int bytes = unwrittenBytes;
            unwrittenBytes = 0;
            time.after(0, () -> written(bytes));
        }
        work();
    }

    private void written(int bytes) {
        if (!hasExited) {
            queue.written(consumer, bytes, time.millis());
        }
    }

    private void work() {
        for (; idleHandlers > 0 && !prefetched.isEmpty(); idleHandlers--) {
            Received received = prefetched.remove();
            Handler.Outcome outcome = simulation.attempt(number, received.delivery());
            time.after(outcome.millis(), () -> finish(received, outcome.result()));
        }
    }

    private void finish(Received received, Handler.Result result) {
        if (hasExited) {
            return;
        } else if (result == Handler.Result.EXIT) {
            exit();
            simulation.exited(number);
            return;
        }
        idleHandlers++;
        work();
        progress.settled(received.tag(), time.millis(), timeoutMillis);
        if (unsettled.remove(received.tag()) == null) {
            return; // The session has taken the delivery back.
        }
        if (result == Handler.Result.ACK) {
            simulation.acknowledged(number, received.delivery());
            queue.acknowledge(received.delivery(), time.millis());
        } else {
            queue.settle(Settlement.NACK, List.of(received.delivery()), time.millis());
        }
    }

    private void checkTimeouts() {
        long nextMillis = time.millis() + timeoutMillis;
        for (Received received : List.copyOf(unsettled.values())) {
            long dueMillis = progress.startOf(received.tag(), received.millis()) + timeoutMillis;
            if (dueMillis > time.millis()) {
                nextMillis = Math.min(nextMillis, dueMillis);
            } else if (!hasExited) {
                timeOut(received);
            }
        }
        if (!hasExited) {
            time.after((double) Math.max(SESSION_TICK_MILLIS, nextMillis - time.millis()), this::checkTimeouts);
        }
    }

    /** Takes a late delivery back. If the consumer has settled no later one, it is cancelled, and the process exits. */
    private void timeOut(Received late) {
        unsettled.remove(late.tag());
        List<Delivery> others = List.of();
        if (!progress.hasPassed(late.tag())) {
            others = takeUnsettled();
            exit();
            simulation.exited(number);
        }
        queue.settle(Settlement.TIMEOUT, List.of(late.delivery()), time.millis());
        queue.settle(Settlement.RELEASE, others, time.millis());
    }

    @Override
    public void cancelled(QueueConsumer receiver) {}

    @Override
    public void wantsCredit(QueueConsumer receiver) {}

    @Override
    public void creditReturned(QueueConsumer receiver, int count) {}
}
