package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.Detour;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The running {@linkplain Retirement retirements} of a virtual host. The catalog's loop changes them; any thread reads.
 */
public final class Retirements {
    private static final Comparator<Retirement> OLDEST_FIRST =
            Comparator.comparingLong(Retirement::ringEpoch).thenComparingLong(Retirement::queueId);

    private final Map<Long, Retirement> byQueue = new ConcurrentHashMap<>();

    public boolean isEmpty() {
        return byQueue.isEmpty();
    }

    public @Nullable Retirement of(QueueRecord queue) {
        return isEmpty() ? null : byQueue.get(queue.id());
    }

    /** The retirements of one ring, the oldest first. */
    public List<Retirement> of(String exchange) {
        return byQueue.values().stream()
                .filter(one -> one.exchange().equals(exchange))
                .sorted(OLDEST_FIRST)
                .toList();
    }

    /**
     * Returns the {@linkplain QueueRecord#epoch queue epoch} that a publish carries when a ring routes it to this
     * queue, and by which the queue detects an outdated route. While a retiring queue still receives its former keys,
     * that is the epoch stored in its {@link Retirement}.
     */
    public long routeEpoch(QueueRecord queue) {
        Retirement running = of(queue);
        return running != null && running.hasDetour() ? running.epoch() : queue.epoch();
    }

    /**
     * Sets a queue's retirement, and tells the ring which keys must still be routed to retiring queues.
     *
     * @param next null if the queue's retirement ends
     */
    void set(VirtualHost vhost, String exchange, QueueRecord queue, @Nullable Retirement next) {
        byQueue.compute(queue.id(), (id, last) -> next);
        List<Detour> detours = of(exchange).stream()
                .filter(Retirement::hasDetour)
                .map(one ->
                        new Detour(vhost.requireQueue(one.queue()), one.ringEpoch(), one.bucketCount(), one.buckets()))
                .toList();
        Rings.require(vhost, exchange).setDetours(detours);
    }

    /**
     * The bindings that deferred binds will create when their retirements end. A client that names a binding by a hash
     * of its arguments must be able to find these too, in order to remove them.
     */
    public List<Change.BindingAdded> deferredBindings(String vhost) {
        return byQueue.values().stream()
                .flatMap(one -> one.binds().stream()
                        .map(bind -> new Change.BindingAdded(
                                vhost,
                                one.exchange(),
                                DestinationKind.QUEUE,
                                one.queue(),
                                bind.key(),
                                bind.arguments())))
                .toList();
    }

    List<Change> snapshot(String vhost) {
        return byQueue.values().stream()
                .sorted(OLDEST_FIRST)
                .<Change>map(one -> new Change.RetirementSet(vhost, one))
                .toList();
    }
}
