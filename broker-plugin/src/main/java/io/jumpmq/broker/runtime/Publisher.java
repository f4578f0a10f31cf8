package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.DeadEnd;
import io.jumpmq.broker.exchange.RouteBuffer;
import io.jumpmq.broker.fence.Fences;
import io.jumpmq.broker.fence.RecentRoutes;
import io.jumpmq.broker.fence.Route;
import io.jumpmq.broker.fence.RouteFence;
import io.jumpmq.broker.fence.RouteSource;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.value.AmqpException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Routes messages in one virtual host, counts them, sends them to their queues and collects the answers. Channels of
 * all protocols, the management API and the firehose each have their own. Dead letters, delayed messages and transfers
 * are not sent through it. It belongs to one loop.
 */
public final class Publisher {
    /**
     * Lets a publisher's channel learn the outcome of its messages even without confirms, for example to hold back its
     * consumer acknowledgements until its earlier publishes are safe.
     */
    public interface Watcher {
        /**
         * Called for each message. Returns the receiver of the message's outcome, or null if the watcher does not need
         * it.
         *
         * @param expectsConfirm whether the client is known to get a confirm or a nack for the message
         */
        Publication.@Nullable Settlement watch(boolean expectsConfirm);

        /** Reports a change in the memory taken by messages that a fence holds back until their route is known. */
        default void held(long bytes) {}
    }

    private static final QueuePort[] NO_QUEUES = {};

    /**
     * The {@link Publication#unconfirmed} value for a message that is published without confirms, but whose outcome a
     * fence must learn. A high value tells the queue that no client waits for this one confirm, so write-behind may
     * delay the message.
     */
    private static final int UNAWAITED = 1 << 16;

    private final Catalog catalog;
    private final RouteSource routes;
    private final Publication.Settlement unawaited = this::countIfDropped;
    private final DropCounters drops;
    private final Watcher watcher;
    private final VirtualHost vhost;
    private final Loop loop;
    private final Routing routing = Routing.provisional();
    private final Routing rerouting = Routing.uncounted();

    // The cached route of the last message, which is valid for the same key until the catalog changes.
    private @Nullable ExchangeRecord lastExchange;
    private byte @Nullable [] lastKey;
    private long lastVersion = -1;
    private QueuePort[] lastQueues = {};
    private boolean lastHasDeadEnd;

    /** Null until a message needs a fence. */
    private @Nullable Fences fences;

    /**
     * The route in {@link #lastQueues}, as the {@link Route} object that fences use; null while this publisher has no
     * fences.
     */
    private @Nullable Route lastRoute;

    /** Whether any route has had a {@linkplain Routing#hasDeadEnd dead end}. Until then, no message is routed again to count it. */
    private boolean hasMetDeadEnd;

    /** The dead ends of the message in {@link #finishUnroutable}; empty at all other times. */
    private List<DeadEnd> deadEnds = List.of();

    public Publisher(
            Catalog catalog, RouteSource routes, DropCounters drops, VirtualHost vhost, Loop loop, Watcher watcher) {
        this.catalog = catalog;
        this.routes = routes;
        this.drops = drops;
        this.watcher = watcher;
        this.vhost = vhost;
        this.loop = loop;
        this.fences = routes.mayLag() ? newFences() : null;
    }

    private Fences newFences() {
        return new Fences(() -> new RouteFence(loop, routes, this::routeNow, watcher::held));
    }

    /**
     * Routes a message. The returned array is shared, and callers must not modify it.
     *
     * @throws AmqpException see {@link VirtualHost#route}
     */
    public QueuePort[] route(ExchangeRecord exchange, Message message) {
        long version = catalog.routingVersion();
        if (lastKey == message.routingKey()
                && lastExchange == exchange
                && lastVersion == version
                && !message.header().mayHaveCopies()
                && Routing.stepsOfCopies(message, lastQueues.length) < RouteBuffer.MAX_STEPS / 2) {
            return lastQueues;
        }
        find(exchange, message, routing);
        note(routing);
        RecentRoutes.Found fenced = fences == null ? null : fences.routes().of(version, routing);
        QueuePort[] queues = fenced == null ? portsOf(routing) : fenced.queues();
        lastExchange = exchange;
        lastVersion = version;
        lastKey = routing.mayRepeat() ? message.routingKey() : null;
        lastQueues = queues;
        lastHasDeadEnd = routing.hasDeadEnd();
        lastRoute = fenced == null ? null : fenced.route();
        return queues;
    }

    /** As {@link #route}, for a message whose sender cannot receive an error: see {@link VirtualHost#routeOrDrop}. */
    public QueuePort[] routeOrDrop(ExchangeRecord exchange, Message message) {
        vhost.routeOrDrop(exchange, message, routing);
        return found(routing);
    }

    /** As {@link #route}, for a message that was routed before: rings do not count it again. */
    public QueuePort[] reroute(ExchangeRecord exchange, Message message) {
        find(exchange, message, rerouting);
        return found(rerouting);
    }

    private void find(ExchangeRecord exchange, Message message, Routing into) {
        try {
            vhost.route(exchange, message, into);
        } catch (AmqpException e) {
            loop.countWork(into.steps());
            throw e;
        }
    }

    private QueuePort[] rerouteOrDrop(ExchangeRecord exchange, Message message) {
        vhost.routeOrDrop(exchange, message, rerouting);
        return found(rerouting);
    }

    private QueuePort[] found(Routing routing) {
        note(routing);
        return portsOf(routing);
    }

    private void note(Routing routing) {
        loop.countWork(routing.steps());
        if (routing.isOrdered() && fences == null) {
            fences = newFences();
        }
        hasMetDeadEnd |= routing.hasDeadEnd();
    }

    private static QueuePort[] portsOf(Routing routing) {
        QueuePort[] queues = new QueuePort[routing.queues().size()];
        for (int i = 0; i < queues.length; i++) {
            queues[i] = routing.queues().get(i).port();
        }
        return queues;
    }

    /**
     * Whether a transaction that commits may use the route that was found when the message was published, at the given
     * {@link Catalog#routingVersion}. It may not if a ring could have moved the message's key since, because the key's
     * new queue may already have stopped waiting for the old one. A router always routes again, since its catalog may
     * have been behind.
     */
    public boolean mayKeepRoute(ExchangeRecord exchange, Message message, long routingVersion) {
        if (routes.mayLag()) {
            return false;
        } else if (routingVersion == catalog.routingVersion() || rerouteOrDrop(exchange, message).length == 0) {
            return true;
        }
        return !rerouting.hasPassedRing();
    }

    /**
     * Returns the fields by which a message to these queues may be deduplicated. A delayed exchange or a fence may
     * route the message again later, so in those cases the result covers all queues of the virtual host.
     */
    public Set<IdSource> idSources(QueuePort[] queues) {
        Set<IdSource> sources = Set.of();
        boolean mayBeRerouted = fences != null;
        for (QueuePort port : queues) {
            QueueRecord queue = vhost.queue(port.name());
            if (queue != null
                    && (queue.isHolding() || queue.settings().deduplication().isEnabled())) {
                sources = sources.isEmpty() ? new HashSet<>() : sources;
                sources.add(queue.settings().deduplication().ids());
                mayBeRerouted |= queue.isHolding();
            }
        }
        if (sources.isEmpty()) {
            return mayBeRerouted ? vhost.idSources() : sources;
        } else if (mayBeRerouted) {
            sources.addAll(vhost.idSources());
        }
        return sources;
    }

    /** Counts a message that was routed to at least one queue. */
    public static void countRouted(ChannelCounters counters, ExchangeRecord exchange, int queues) {
        exchange.counters().routed(queues);
        counters.routed();
    }

    /**
     * Counts a message that was routed to no queue.
     *
     * @param isNacked whether the publisher gets a nack, in which case the message does not count as dropped
     */
    public void countUnroutable(
            ChannelCounters counters, ExchangeRecord exchange, boolean mandatory, boolean isNacked) {
        exchange.counters().routed(0);
        counters.unroutable(mandatory);
        if (!mandatory && !isNacked) {
            drops.count(DropReason.UNROUTABLE, exchange, 1);
            deadEnds.forEach(DeadEnd::countDroppedPublish);
        }
    }

    /** Returns the queues' names. */
    public static List<String> names(QueuePort[] queues) {
        return Arrays.stream(queues).map(QueuePort::name).toList();
    }

    /** Sends a message without asking for an answer. */
    public void send(Message message, QueuePort[] queues) {
        Publication.Settlement watched = watcher.watch(false);
        if (watched == null) {
            handOver(message.forQueues(queues.length), queues);
        } else {
            send(message, 0, 0, new InFlight(queues, this::countIfDropped, watched));
        }
    }

    /**
     * Finishes a message for which {@link #route} has found no queue. On a node, {@code unroutable} runs at once. A
     * router first updates its catalog, and may find queues after all: then {@code routed} gets their answer instead.
     */
    public void sendUnrouted(
            ChannelCounters counters,
            ExchangeRecord exchange,
            Message message,
            long sequenceNumber,
            Publication.Settlement routed,
            Runnable unroutable) {
        send(message, NO_QUEUES, sequenceNumber, 0, (publication, outcome) -> {
            if (outcome == PublishOutcome.UNROUTABLE) {
                finishUnroutable(exchange, message, unroutable);
            } else {
                countRouted(counters, exchange, 1);
                routed.settled(publication, outcome);
            }
        });
    }

    /**
     * Counts a message at the rings that have led it to no queue, and runs the action that calls {@link
     * #countUnroutable}. It routes the message again, since other messages may have been routed meanwhile.
     */
    private void finishUnroutable(ExchangeRecord exchange, Message message, Runnable unroutable) {
        // A fence may have found another route than this publisher has seen.
        if ((hasMetDeadEnd || fences != null) && rerouteOrDrop(exchange, message).length == 0) {
            deadEnds = rerouting.countDeadEnds(message);
        }
        try {
            unroutable.run();
        } finally {
            deadEnds = List.of();
        }
    }

    /** Counts a message as dropped if a queue did not take it, for a publisher that will not learn of that. */
    public void countIfDropped(Publication publication, PublishOutcome outcome) {
        DropReason reason = outcome.dropReason();
        if (reason != null) {
            Message message = publication.message();
            ExchangeRecord exchange = vhost.exchange(message.exchange());
            drops.count(reason, exchange == null ? "a deleted exchange" : exchange, 1);
        }
    }

    /**
     * Sends a message to queues, and collects their answers.
     *
     * @param sequenceNumber passed on to the settlement
     * @param unconfirmed see {@link Publication#unconfirmed}
     * @param settlement called when all queues have answered
     */
    public void send(
            Message message,
            QueuePort[] queues,
            long sequenceNumber,
            int unconfirmed,
            Publication.Settlement settlement) {
        Publication.Settlement watched = watcher.watch(unconfirmed > 0);
        // Disable write-behind if the Watcher waits for this message's outcome. Write-behind waits for a consumer's
        // acknowledgement, and that acknowledgement may itself be held back until this message is confirmed.
        send(message, sequenceNumber, watched == null ? unconfirmed : 0, new InFlight(queues, settlement, watched));
    }

    private void send(Message message, long sequenceNumber, int unconfirmed, InFlight inFlight) {
        QueuePort[] queues = inFlight.queues;
        Publication.Settlement settlement = countingDeadEnds(message, queues, inFlight);
        handOver(
                new Publication(
                        message.forQueues(queues.length), sequenceNumber, unconfirmed, queues.length, loop, settlement),
                queues);
    }

    /**
     * Counts a message that has queues at the rings that lead it to none. A node does that at once. A router's catalog may be
     * behind, so it waits until the queues have accepted the route.
     *
     * @return the settlement to send the message with
     */
    private Publication.Settlement countingDeadEnds(
            Message message, QueuePort[] queues, Publication.Settlement settlement) {
        boolean mayHaveDeadEnd = queues == lastQueues ? lastHasDeadEnd : hasMetDeadEnd;
        if (!mayHaveDeadEnd || queues.length == 0) {
            return settlement;
        } else if (!routes.mayLag()) {
            countDeadEndsBesideQueues(message);
            return settlement;
        }
        return (publication, outcome) -> {
            if (outcome == PublishOutcome.ACCEPTED) {
                countDeadEndsBesideQueues(message);
            }
            settlement.settled(publication, outcome);
        };
    }

    private void countDeadEndsBesideQueues(Message message) {
        if (currentRoute(message).length > 0) {
            rerouting.countDeadEnds(message);
        }
    }

    private void handOver(Message message, QueuePort[] queues) {
        Publication.Settlement settlement = countingDeadEnds(message, queues, unawaited);
        if (fences != null
                && sendFenced(
                        fences, new Publication(message, 0, UNAWAITED, queues.length, loop, settlement), queues)) {
            return;
        }
        for (QueuePort queue : queues) {
            queue.publish(loop, message);
        }
    }

    private void handOver(Publication publication, QueuePort[] queues) {
        if (fences != null && sendFenced(fences, publication, queues)) {
            return;
        } else if (queues.length == 0) {
            publication.settle(PublishOutcome.UNROUTABLE, false);
        }
        for (QueuePort queue : queues) {
            queue.publish(loop, publication);
        }
    }

    /**
     * Sends a publication through its exchange's fence, which keeps messages in order while their route changes.
     * Returns false, without sending, if this message needs no fence and no earlier message to that exchange is still
     * in it.
     */
    private boolean sendFenced(Fences all, Publication publication, QueuePort[] queues) {
        Message message = publication.message();
        Route route = queues == lastQueues && lastRoute != null ? lastRoute : routeNow(message);
        boolean isFenced = route.isOrdered() || routes.mayLag() || !all.isIdle(message.exchange());
        if (isFenced) {
            all.of(message.exchange()).send(publication, route);
        }
        return isFenced;
    }

    private Route routeNow(Message message) {
        long version = catalog.routingVersion();
        ExchangeRecord exchange = vhost.exchange(message.exchange());
        if (exchange == null) {
            return Route.none(version);
        }
        vhost.routeOrDrop(exchange, message, rerouting);
        return Route.of(version, rerouting);
    }

    private QueuePort[] currentRoute(Message message) {
        ExchangeRecord exchange = vhost.exchange(message.exchange());
        return exchange == null ? NO_QUEUES : rerouteOrDrop(exchange, message);
    }

    /** A message whose queues have not all answered. */
    private final class InFlight implements Publication.Settlement {
        private final QueuePort[] queues;
        private final Publication.Settlement settlement;
        private final Publication.@Nullable Settlement watched;

        InFlight(QueuePort[] queues, Publication.Settlement settlement, Publication.@Nullable Settlement watched) {
            this.queues = queues;
            this.settlement = settlement;
            this.watched = watched;
        }

        /**
         * Passes on the outcome. A deleted queue does not count as a failure if the message is in every queue that the
         * current catalog routes it to, as when one subscriber of a fanout leaves. Otherwise the publisher has to send
         * it again: if the broker rerouted it, it could arrive behind later messages of its key.
         */
        @Override
        public void settled(Publication publication, PublishOutcome worst) {
            boolean isComplete = worst == PublishOutcome.DELETED
                    && publication.isInSomeQueue()
                    && coversRoute(publication.message());
            PublishOutcome outcome = isComplete ? PublishOutcome.ACCEPTED : worst;
            settlement.settled(publication, outcome);
            if (watched != null) {
                watched.settled(publication, outcome);
            }
        }

        private boolean coversRoute(Message message) {
            return Set.copyOf(List.of(queues)).containsAll(List.of(currentRoute(message)));
        }
    }
}
