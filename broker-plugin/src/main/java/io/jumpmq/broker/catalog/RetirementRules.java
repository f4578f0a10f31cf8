package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.Retirement.DeferredBind;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.ring.RingState;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the catalog changes of the commands that begin, advance and cancel the {@linkplain Retirement retirement} of
 * queues from a ring. {@link RetirementEffects} adds what other commands do to a retirement. It changes no state.
 */
public final class RetirementRules {
    /**
     * The most queues that may retire from one ring at a time. Each of them adds one bucket lookup to every publish to
     * that ring.
     */
    public static final int MAX_PER_RING = 100;

    /** The most different binds that may wait for the end of one retirement. */
    private static final int MAX_DEFERRED_BINDS = 10;

    private RetirementRules() {}

    /**
     * Begins the retirement of queues. A queue that is already retiring from this ring is left alone. A queue that is
     * not on the ring only moves its messages; no keys are routed through it meanwhile.
     */
    public static List<Change> begin(VirtualHost vhost, Command.RetireQueues command) {
        RingState<RingMember> ring = Rings.require(vhost, command.exchange()).state();
        ExchangeRecord exchange = vhost.requireExchange(command.exchange());
        if (command.ifEpoch().orElse(ring.epoch()) != ring.epoch()) {
            throw new StaleEpochException(exchange, command.ifEpoch().getAsLong(), ring.epoch());
        }
        List<QueueRecord> queues = command.queues().stream()
                .distinct()
                .map(name -> requireRetirable(vhost, name, exchange))
                .filter(queue -> vhost.retirements().of(queue) == null)
                .toList();
        if (queues.isEmpty()) {
            return List.of();
        } else if (vhost.retirements().of(exchange.name()).size() + queues.size() > MAX_PER_RING) {
            throw refused(exchange, "at most " + MAX_PER_RING + " queues can retire at a time");
        }
        requireSuccessors(exchange, ring, queues);
        List<Command.Weight> weights = queues.stream()
                .filter(exchange.current::containsKey)
                .map(queue -> new Command.Weight(DestinationKind.QUEUE, queue.name(), 0))
                .toList();
        long ringEpoch =
                Rings.plan(vhost, exchange.name(), weights).change().after().epoch();
        List<Change> changes = new ArrayList<>();
        for (QueueRecord queue : queues) {
            List<Integer> buckets = IntStream.range(0, ring.bucketCount())
                    .filter(bucket -> queue.equals(ring.destinationAt(bucket).destination()))
                    .boxed()
                    .toList();
            changes.add(new Change.RetirementSet(
                    vhost.name(),
                    new Retirement(
                            exchange.name(),
                            queue.name(),
                            queue.id(),
                            ringEpoch,
                            queue.epoch(),
                            ring.bucketCount(),
                            buckets,
                            List.of())));
        }
        // Change the ring last, so that a publisher who sees the new ring also sees which keys must still go to the
        // retiring queues.
        if (!weights.isEmpty()) {
            changes.add(new Change.WeightsSet(vhost.name(), exchange.name(), weights));
        }
        return changes;
    }

    private static QueueRecord requireRetirable(VirtualHost vhost, String queueName, ExchangeRecord exchange) {
        QueueRecord queue = vhost.requireQueue(queueName).requireOrdinary();
        Retirement running = vhost.retirements().of(queue);
        String name = "queue '" + queue.name() + "'";
        if (queue.isExclusive()) {
            throw refused(exchange, name + " is exclusive to its connection");
        } else if (running != null && !running.exchange().equals(exchange.name())) {
            throw refused(exchange, name + " is already retiring from exchange '" + running.exchange() + "'");
        }
        queue.incoming.stream()
                .map(binding -> binding.source().name())
                .filter(source -> !source.equals(exchange.name()))
                .sorted()
                .findFirst()
                .ifPresent(source -> {
                    throw refused(
                            exchange,
                            name + " is also bound to exchange '" + source
                                    + "', whose messages would move too; unbind it from that exchange first");
                });
        return queue;
    }

    private static void requireSuccessors(
            ExchangeRecord exchange, RingState<RingMember> ring, List<QueueRecord> leaving) {
        Set<RingMember> remaining = new LinkedHashSet<>(ring.weights().keySet());
        leaving.forEach(queue -> remaining.remove(new RingMember(queue)));
        if (remaining.isEmpty()) {
            throw refused(exchange, "no queue would be left to take the messages; bind another queue first");
        } else if (remaining.stream().anyMatch(member -> !member.destination().isQueue())) {
            throw refused(exchange, "exchanges are bound to the ring, and messages can move only to queues");
        }
    }

    /**
     * Moves a retirement to its next phase. Does nothing if the retirement has changed since the queue's leader read
     * it.
     */
    public static List<Change> advance(VirtualHost vhost, Command.AdvanceRetirement command) {
        Retirement seen = command.retirement();
        QueueRecord queue = vhost.queue(seen.queue());
        Retirement running = queue == null ? null : vhost.retirements().of(queue);
        if (queue == null || running == null || !seen.equals(running.withoutBinds())) {
            return List.of();
        } else if (command.reopens()) {
            return List.of(new Change.RetirementSet(vhost.name(), running.withEpoch(queue.epoch())));
        } else if (running.hasDetour()) {
            return List.of(new Change.RetirementSet(vhost.name(), running.withoutDetour()));
        }
        boolean staysRetired = running.binds().isEmpty();
        return List.of(staysRetired ? new Change.RetirementSet(vhost.name(), running.finished()) : end(vhost, running));
    }

    /**
     * Defers the bind of a retiring queue to its own ring until the retirement ends. Applications bind at every start.
     * An immediate bind would break key order, because part of the queue's backlog has already moved to other queues. A
     * bind to an empty ring is not deferred, because the backlog has nowhere to go.
     *
     * @param immediate the changes with which the bind would take effect now
     */
    public static List<Change> bind(VirtualHost vhost, Command.Bind command, List<Change> immediate) {
        Retirement running = runningOn(vhost, command.source(), command.kind(), command.destination());
        if (running == null || Rings.require(vhost, command.source()).state().bucketCount() == 0) {
            return immediate;
        }
        DeferredBind bind = new DeferredBind(command.key(), command.arguments());
        if (immediate.isEmpty() || running.binds().contains(bind)) {
            return List.of();
        } else if (running.binds().size() >= MAX_DEFERRED_BINDS) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "cannot bind queue '" + running.queue() + "': " + MAX_DEFERRED_BINDS
                            + " other binds already wait for the end of its retirement");
        }
        List<DeferredBind> binds =
                Stream.concat(running.binds().stream(), Stream.of(bind)).toList();
        return List.of(new Change.RetirementSet(vhost.name(), running.withBinds(binds)));
    }

    /**
     * Withdraws a deferred bind.
     *
     * @param immediate the result if the unbind matches no deferred bind
     */
    public static List<Change> unbind(VirtualHost vhost, Command.Unbind command, List<Change> immediate) {
        Retirement running = runningOn(vhost, command.source(), command.kind(), command.destination());
        DeferredBind bind = new DeferredBind(command.key(), command.arguments());
        if (running == null || !running.binds().contains(bind)) {
            return immediate;
        }
        List<DeferredBind> binds =
                running.binds().stream().filter(one -> !one.equals(bind)).toList();
        return List.of(new Change.RetirementSet(vhost.name(), running.withBinds(binds)));
    }

    static @Nullable Retirement runningOn(VirtualHost vhost, String exchange, DestinationKind kind, String name) {
        QueueRecord queue = kind == DestinationKind.QUEUE ? vhost.queue(name) : null;
        Retirement running = queue == null ? null : vhost.retirements().of(queue);
        return running != null && running.exchange().equals(exchange) ? running : null;
    }

    public static List<Change> cancel(VirtualHost vhost, Command.CancelRetirement command) {
        Retirement running = vhost.retirements().of(vhost.requireQueue(command.queue()));
        if (running == null || !running.exchange().equals(command.exchange())) {
            throw new AmqpException(
                    ReplyCode.NOT_FOUND,
                    "queue '" + command.queue() + "' is not retiring from "
                            + vhost.requireExchange(command.exchange()));
        }
        return interrupt(vhost, running).toList();
    }

    /**
     * Ends a retirement early. If the queue's former keys were still routed through it, this records a loss of order,
     * because newer messages then overtake those left in the queue.
     */
    static Stream<Change> interrupt(VirtualHost vhost, Retirement running) {
        LostOrder lost =
                new LostOrder(running.ringEpoch(), running.queueId(), running.queue(), LostOrder.Cause.INTERRUPTED, 0);
        return running.hasDetour()
                ? Stream.of(new Change.OrderLost(vhost.name(), running.exchange(), lost), end(vhost, running))
                : Stream.of(end(vhost, running));
    }

    static Change end(VirtualHost vhost, Retirement running) {
        return new Change.RetirementEnded(vhost.name(), running.exchange(), running.queue());
    }

    private static AmqpException refused(ExchangeRecord exchange, String reason) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, "cannot retire from " + exchange + ": " + reason);
    }
}
