package io.jumpmq.broker.catalog;

import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.Detour;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.ring.RingState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain Retirement retirements} of a virtual host. Methods concern the running ones, unless they say
 * otherwise. The catalog's loop changes them; any thread reads.
 */
public final class Retirements {
    private static final Comparator<Retirement> OLDEST_FIRST =
            Comparator.comparingLong(Retirement::ringEpoch).thenComparingLong(Retirement::queueId);

    private final Map<Long, Retirement> byQueue = new ConcurrentHashMap<>();
    private final Map<Long, Retirement> finished = new ConcurrentHashMap<>();

    public boolean isEmpty() {
        return byQueue.isEmpty();
    }

    public @Nullable Retirement of(QueueRecord queue) {
        return isEmpty() ? null : byQueue.get(queue.id());
    }

    /** The retirements of one ring, the oldest first. */
    public List<Retirement> of(String exchange) {
        return of(exchange, byQueue.values().stream());
    }

    private static List<Retirement> of(String exchange, Stream<Retirement> all) {
        return all.filter(one -> one.exchange().equals(exchange))
                .sorted(OLDEST_FIRST)
                .toList();
    }

    /** The finished retirements of one ring, the oldest first. */
    public List<Retirement> finishedOf(String exchange) {
        return of(exchange, finished.values().stream());
    }

    /** The running and the finished retirements of one ring, the oldest first. */
    public List<Retirement> allOf(String exchange) {
        return of(exchange, all());
    }

    private Stream<Retirement> all() {
        return Stream.concat(byQueue.values().stream(), finished.values().stream());
    }

    /** Whether a queue has a running or a finished retirement. */
    boolean includes(QueueRecord queue) {
        return lastOf(queue) != null;
    }

    /** A queue's running or finished retirement. */
    @Nullable Retirement lastOf(QueueRecord queue) {
        // Read in this order, because a retirement enters the finished ones before it leaves the running ones.
        Retirement running = byQueue.get(queue.id());
        return running != null ? running : finished.get(queue.id());
    }

    public boolean hasFinished() {
        return !finished.isEmpty();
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
     * The queue to which a retiring queue passes a key; null if there is none. That may be a queue which began to
     * retire later, and will pass the key on.
     */
    public @Nullable QueueRecord successor(QueueRecord queue, ConsistentHashRouter ring, long hash) {
        Retirement running = of(queue);
        long afterEpoch = running != null && running.hasDetour() ? running.ringEpoch() : 0;
        return ring.destinationOf(hash, afterEpoch) instanceof QueueRecord next ? next : null;
    }

    /**
     * Sets a queue's retirement, and tells the ring which keys must still be routed to retiring queues.
     *
     * @param next null to forget the queue's retirement
     */
    void set(VirtualHost vhost, String exchange, QueueRecord queue, @Nullable Retirement next) {
        boolean isFinished = next != null && next.isFinished();
        finished.compute(queue.id(), (id, last) -> isFinished ? next : null);
        byQueue.compute(queue.id(), (id, last) -> isFinished ? null : next);
        List<Detour> detours = of(exchange).stream()
                .filter(Retirement::hasDetour)
                .map(one ->
                        new Detour(vhost.requireQueue(one.queue()), one.ringEpoch(), one.bucketCount(), one.buckets()))
                .toList();
        Rings.require(vhost, exchange).setDetours(detours);
    }

    /**
     * The bindings that deferred binds will create when their retirements end. Clients list and remove them like other
     * bindings.
     */
    public List<Change.BindingAdded> deferredBindings(String vhost) {
        return byQueue.values().stream()
                .sorted(OLDEST_FIRST)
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

    /** The ring as it would be if its {@link #deferredBindings} took effect now. Call it on the catalog's loop. */
    public RingState<RingMember> withDeferredBindings(VirtualHost vhost, String exchange) {
        RingDraft draft = new RingDraft(vhost, exchange);
        deferredBindings(vhost.name()).stream()
                .filter(binding -> binding.source().equals(exchange))
                .flatMap(binding -> vhost.ringWeights().pinned(binding).stream())
                .forEach(draft::apply);
        return draft.change().after();
    }

    /** Whether a binding is one of the {@link #deferredBindings}. */
    public boolean defers(Change.BindingAdded binding) {
        return binding.kind() == DestinationKind.QUEUE
                && of(binding.source()).stream().anyMatch(one -> one.queue().equals(binding.destination()));
    }

    List<Change> snapshot(String vhost) {
        return all().sorted(OLDEST_FIRST)
                .<Change>map(one -> new Change.RetirementSet(vhost, one))
                .toList();
    }
}
