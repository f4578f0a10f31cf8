package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RetirementPermissions;
import io.jumpmq.broker.catalog.RetirementRules;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.metrics.QueueEvent;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code x-retire-after}: once a queue that this node leads has had no consumer for that long, it is
 * retired, that is, removed from its ring and emptied into the other queues. The time counts only while another queue
 * of the ring has a consumer. Otherwise, after an outage of all consumers, the first one to return would cause all
 * other queues to be retired. The node polls with one timer, and only while a ring has the setting. This class runs on
 * one event loop.
 */
public final class AbandonedQueues {
    /** The user name that a ring's history shows for these retirements. */
    private static final String USER = "x-retire-after";

    private static final long POLL_MILLIS = 1_000;

    /** The most queues on other nodes that one poll asks whether they have consumers. */
    private static final int MAX_PROBES = 32;

    /**
     * A period in which a queue has had no consumer. It starts again if a consumer has subscribed between two polls.
     */
    private static final class Absence {
        final long subscriptions;
        long sinceMillis;
        boolean wasRefused;

        Absence(long subscriptions, long sinceMillis) {
            this.subscriptions = subscriptions;
            this.sinceMillis = sinceMillis;
        }
    }

    private final QueueContext context;
    private final Loop loop;

    /** The rings that have the setting. A poll is scheduled if and only if there are any. */
    private final Map<ExchangeRecord, RingWatch> rings = new LinkedHashMap<>();

    AbandonedQueues(QueueContext context, Loop loop) {
        this.context = context;
        this.loop = loop;
    }

    /**
     * Starts to watch the rings that have got {@code x-retire-after} through this change. It runs on the catalog's
     * loop.
     */
    public void applied(Change change) {
        Stream<ExchangeRecord> affected;
        if (change instanceof Change.ExchangeDeclared declared) {
            affected = vhost(declared.vhost()).map(vhost -> vhost.requireExchange(declared.name()));
        } else if (change instanceof Change.PolicySet set) {
            affected = vhost(set.vhost()).flatMap(vhost -> vhost.exchangesInOrder().stream());
        } else if (change instanceof Change.PolicyDeleted deleted) {
            affected = vhost(deleted.vhost()).flatMap(vhost -> vhost.exchangesInOrder().stream());
        } else {
            return;
        }
        affected.filter(exchange -> exchange.retireAfterMillis() > 0)
                .forEach(exchange -> context.commands().loop().send(loop, this::watch, exchange));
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
        rings.values().forEach(RingWatch::poll);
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

        void poll() {
            followRing();
            boolean isServedHere = false;
            Map<QueueRecord, Absence> found = new HashMap<>();
            for (QueueRecord queue : members) {
                RunningQueue leader = context.queues().running(queue);
                if (leader != null && leader.figures().consumers() > 0) {
                    isServedHere = true;
                } else if (leader != null && !queue.isExclusive()) {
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
            List<QueueRecord> due = members.stream()
                    .filter(this::isDue)
                    .filter(this::isPermitted)
                    .limit(RetirementRules.MAX_PER_RING)
                    .toList();
            if (!due.isEmpty()) {
                retire(due);
            }
        }

        private void followRing() {
            var ring = ((ConsistentHashRouter) exchange.router()).state();
            if (ring.epoch() != epoch) {
                epoch = ring.epoch();
                members = ring.weights().keySet().stream()
                        .flatMap(member ->
                                member.destination() instanceof QueueRecord queue ? Stream.of(queue) : Stream.empty())
                        .toList();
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
            return absence != null && loop.nowMillis() - absence.sinceMillis >= exchange.retireAfterMillis();
        }

        /** Whether the users' permissions allow the retirement. If not, the queue's time starts again. */
        private boolean isPermitted(QueueRecord queue) {
            Optional<String> objection =
                    RetirementPermissions.objection(context.commands().catalog(), exchange, queue.name());
            objection.ifPresent(reason -> {
                Objects.requireNonNull(absences.get(queue)).sinceMillis = loop.nowMillis();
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
            queues.stream()
                    .flatMap(queue -> Stream.ofNullable(absences.get(queue)))
                    .forEach(absence -> absence.sinceMillis = loop.nowMillis());
            List<String> names = queues.stream().map(QueueRecord::name).toList();
            Command command = new Command.RetireQueues(exchange.vhost(), exchange.name(), names, OptionalLong.empty());
            context.commands().submit(loop, command, USER, false, outcome -> {
                if (!outcome.changes().isEmpty()) {
                    queues.forEach(queue -> report(queue, new QueueEvent.Abandoned(exchange.name(), after, null)));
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
