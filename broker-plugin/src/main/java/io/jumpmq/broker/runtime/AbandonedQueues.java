package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.RetirementPermissions;
import io.jumpmq.broker.catalog.RetirementRules;
import io.jumpmq.broker.catalog.Retirements;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.Authors;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.metrics.QueueEvent;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code x-retire-after}: once a queue that this node leads has had no consumer for that long, it is
 * retired, that is, removed from its ring and emptied into the other queues. The time counts only while another queue
 * of the ring has a consumer. Otherwise, after an outage of all consumers, the first one to return would cause all
 * other queues to be retired. Nor does it count while an operator has paused the queue. A retired queue is emptied
 * again whenever messages have reached it. The node polls with one timer, and only while a ring has the setting. This
 * class runs on one event loop.
 */
public final class AbandonedQueues {
    private static final long POLL_MILLIS = 1_000;

    /** How much later than {@code x-retire-after} a queue may retire. */
    private static final long MAX_DELAY_MILLIS = 2 * POLL_MILLIS;

    /** The most queues on other nodes that one poll asks whether they have consumers. */
    private static final int MAX_PROBES = 32;

    /**
     * A period in which a queue has had no consumer. It starts again if a consumer has subscribed between two polls.
     */
    private static final class Absence {
        final long subscriptions;
        final long sinceMillis;

        /** When the last unsuccessful attempt to retire the queue began; {@link #sinceMillis} if there is none. */
        long triedMillis;

        boolean wasRefused;

        Absence(long subscriptions, long sinceMillis) {
            this.subscriptions = subscriptions;
            this.sinceMillis = sinceMillis;
            this.triedMillis = sinceMillis;
        }
    }

    private final QueueContext context;
    private final Loop loop;

    /** The rings that have the setting. A poll is scheduled if and only if there are any. */
    private final Map<ExchangeRecord, RingWatch> rings = new LinkedHashMap<>();

    /** This node's queues whose time did not count at the last poll, because no queue of their ring had a consumer. */
    private volatile Set<QueueRecord> unserved = Set.of();

    AbandonedQueues(QueueContext context, Loop loop) {
        this.context = context;
        this.loop = loop;
    }

    /**
     * Starts to watch the rings that have got {@code x-retire-after} through this change. It runs on the catalog's
     * loop.
     */
    public void applied(Change change) {
        ChangedSettings.exchanges(change, context.commands().catalog())
                .filter(exchange -> exchange.retireAfterMillis() > 0)
                .forEach(exchange -> context.commands().loop().send(loop, this::watch, exchange));
    }

    /**
     * The longest time until a ring retires a queue that has no consumer, while another has one; 0 if it never does.
     */
    public static long delayMillis(ExchangeRecord ring) {
        return ring.retireAfterMillis() == 0 ? 0 : ring.retireAfterMillis() + MAX_DELAY_MILLIS;
    }

    /**
     * Whether a queue's automatic retirement waits until any queue of its ring has a consumer. Any thread may call it.
     */
    public boolean awaitsConsumers(QueueRecord queue) {
        return unserved.contains(queue);
    }

    private Stream<VirtualHost> vhost(String name) {
        return Stream.ofNullable(context.commands().catalog().vhost(name));
    }

    private void watch(ExchangeRecord exchange) {
        if (rings.isEmpty()) {
            loop.schedule(this::poll, POLL_MILLIS);
        }
        rings.computeIfAbsent(exchange, RingWatch::new);
    }

    private void poll() {
        rings.keySet()
                .removeIf(exchange -> exchange.retireAfterMillis() == 0
                        || vhost(exchange.vhost()).noneMatch(vhost -> vhost.exchange(exchange.name()) == exchange));
        Set<QueueRecord> withoutService = new HashSet<>();
        rings.values().forEach(ring -> ring.poll(withoutService));
        unserved = withoutService;
        if (!rings.isEmpty()) {
            loop.schedule(this::poll, POLL_MILLIS);
        }
    }

    private final class RingWatch {
        private final ExchangeRecord exchange;
        private long epoch = -1;
        private List<QueueRecord> members = List.of();
        private Map<QueueRecord, Absence> absences = Map.of();

        /** A queue of another node that has reported a consumer since the last poll. */
        private @Nullable QueueRecord served;

        private int nextProbe;

        RingWatch(ExchangeRecord exchange) {
            this.exchange = exchange;
        }

        /** @param withoutService receives this node's queues if no queue of the ring has a consumer */
        void poll(Set<QueueRecord> withoutService) {
            followRing();
            boolean isServedHere = members.stream().anyMatch(this::hasConsumersHere);
            Map<QueueRecord, Absence> found = new HashMap<>();
            for (QueueRecord queue : Stream.concat(members.stream(), queuesOf(Retirements::allOf))
                    .toList()) {
                RunningQueue leader = context.queues().running(queue);
                if (leader != null
                        && leader.figures().consumers() == 0
                        && leader.pausePeriod() == null
                        && !queue.isExclusive()) {
                    Absence known = absences.get(queue);
                    long subscriptions = leader.subscriptions();
                    found.put(
                            queue,
                            known != null && known.subscriptions == subscriptions
                                    ? known
                                    : new Absence(subscriptions, loop.nowMillis()));
                }
            }
            QueueRecord servedElsewhere = served;
            served = null;
            if (!isServedHere && !found.isEmpty()) {
                probe(servedElsewhere);
            }
            boolean isServed = isServedHere || (servedElsewhere != null && members.contains(servedElsewhere));
            absences = isServed && !context.commands().isCutOff() ? found : Map.of();
            if (!isServed) {
                members.stream().filter(found::containsKey).forEach(withoutService::add);
            }
            List<QueueRecord> due = Stream.concat(
                            members.stream(), queuesOf(Retirements::finishedOf).filter(this::hasMessagesHere))
                    .filter(this::isDue)
                    .filter(this::isPermitted)
                    .limit(RetirementRules.MAX_PER_RING)
                    .toList();
            if (!due.isEmpty()) {
                retire(due);
            }
        }

        private boolean hasConsumersHere(QueueRecord queue) {
            RunningQueue leader = context.queues().running(queue);
            return leader != null && leader.figures().consumers() > 0;
        }

        private boolean hasMessagesHere(QueueRecord queue) {
            RunningQueue leader = context.queues().running(queue);
            return leader != null && leader.figures().ready() > 0;
        }

        /** The queues of some of the ring's retirements. */
        private Stream<QueueRecord> queuesOf(BiFunction<Retirements, String, List<Retirement>> selection) {
            return vhost(exchange.vhost())
                    .flatMap(vhost -> selection.apply(vhost.retirements(), exchange.name()).stream()
                            .flatMap(one -> Stream.ofNullable(vhost.queue(one.queue()))
                                    .filter(queue -> queue.id() == one.queueId())));
        }

        private void followRing() {
            var ring = ((ConsistentHashRouter) exchange.router()).state();
            if (ring.epoch() != epoch) {
                Set<QueueRecord> before = Set.copyOf(members);
                epoch = ring.epoch();
                members = ring.weights().keySet().stream()
                        .flatMap(member ->
                                member.destination() instanceof QueueRecord queue ? Stream.of(queue) : Stream.empty())
                        .toList();
                // The time of a queue that has returned to the ring starts again.
                absences = new HashMap<>(absences);
                members.stream().filter(queue -> !before.contains(queue)).forEach(absences::remove);
            }
        }

        /**
         * Asks some queues of other nodes whether they have consumers: the one that last had a consumer, and the next
         * few others.
         */
        private void probe(@Nullable QueueRecord last) {
            List<QueueRecord> remote = members.stream()
                    .filter(queue -> !context.queues().runs(queue))
                    .toList();
            Stream<QueueRecord> next = Stream.generate(() -> remote.get(Math.floorMod(nextProbe++, remote.size())))
                    .limit(Math.min(MAX_PROBES, remote.size()));
            Stream.concat(Stream.ofNullable(last), next)
                    .distinct()
                    .forEach(queue -> queue.port().statNow(loop, reply -> {
                        if (reply instanceof QueueReply.Answered<QueueStat> stat
                                && stat.value().consumers() > 0) {
                            served = queue;
                        }
                    }));
        }

        private boolean isDue(QueueRecord queue) {
            Absence absence = absences.get(queue);
            return absence != null && loop.nowMillis() - absence.triedMillis >= exchange.retireAfterMillis();
        }

        /** Whether the users' permissions allow the retirement. If not, the queue's time starts again. */
        private boolean isPermitted(QueueRecord queue) {
            Optional<String> objection =
                    RetirementPermissions.objection(context.commands().catalog(), exchange, queue.name());
            objection.ifPresent(reason -> {
                Objects.requireNonNull(absences.get(queue)).triedMillis = loop.nowMillis();
                reportOnce(queue, exchange.retireAfterMillis(), reason);
            });
            return objection.isEmpty();
        }

        /**
         * Retires the queues in one command, which moves fewer keys than one command each. If the catalog refuses that,
         * each is tried alone.
         */
        private void retire(List<QueueRecord> queues) {
            long after = exchange.retireAfterMillis();
            List<QueueRecord> leaving =
                    queues.stream().filter(members::contains).toList();
            queues.stream()
                    .flatMap(queue -> Stream.ofNullable(absences.get(queue)))
                    .forEach(absence -> absence.triedMillis = loop.nowMillis());
            List<String> names = queues.stream().map(QueueRecord::name).toList();
            Command command = new Command.RetireQueues(exchange.vhost(), exchange.name(), names, OptionalLong.empty());
            context.commands().submit(loop, command, Authors.RETIRE_AFTER, false, outcome -> {
                if (!outcome.changes().isEmpty()) {
                    queues.stream()
                            .flatMap(queue -> Stream.ofNullable(absences.get(queue)))
                            .forEach(absence -> absence.triedMillis = absence.sinceMillis);
                    leaving.forEach(queue -> report(queue, new QueueEvent.Abandoned(exchange.name(), after, null)));
                } else if (outcome instanceof CatalogLog.Outcome.Refused && queues.size() > 1) {
                    queues.forEach(queue -> retire(List.of(queue)));
                } else if (outcome instanceof CatalogLog.Outcome.Refused refused) {
                    reportOnce(queues.get(0), after, refused.reason().getMessage());
                }
            });
        }

        private void reportOnce(QueueRecord queue, long after, @Nullable String refusal) {
            Absence absence = absences.get(queue);
            if (absence != null && !absence.wasRefused) {
                absence.wasRefused = true;
                report(queue, new QueueEvent.Abandoned(exchange.name(), after, refusal));
            }
        }

        private void report(QueueRecord queue, QueueEvent event) {
            context.queues().report(queue, event);
        }
    }
}
