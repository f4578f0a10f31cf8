package io.jumpmq.management.api.rings;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingKey;
import io.jumpmq.broker.catalog.RingOrdering;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.LongDelay;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.rings.document.HeldKeys;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.Node;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The {@linkplain LongDelay delays} in an ordered ring's queues that outlast the ring's wait. If a change moves a key that
 * has such a delay, the wait times out, and the key's newer messages overtake its older ones.
 */
final class RingDelays {

    /** The most keys and tenants that are named for a ring. Each queue has an equal share. */
    private static final int MAX_NAMED = 1_000;

    private final Node node;
    private final LeaderRequests leaders;

    RingDelays(Node node, LeaderRequests leaders) {
        this.node = node;
        this.leaders = leaders;
    }

    /** The long delays of the ring's queues that this node leads. */
    List<HeldKeys.Delay> own(ExchangeRecord exchange, ConsistentHashRouter ring) {
        RingOrdering ordering = exchange.ordering();
        if (ordering == null || ordering.timeoutMillis() == 0) {
            return List.of();
        }
        List<HeldKeys.Delay> all = new ArrayList<>();
        Set<RingMember> members = ring.state().weights().keySet();
        for (RingMember member : members) {
            if (member.destination() instanceof QueueRecord queue && mayHaveDelays(queue)) {
                ask(queue, ordering.timeoutMillis(), MAX_NAMED / members.size())
                        .forEach(delay -> all.add(document(ring, queue, delay)));
            }
        }
        return all;
    }

    /** Reads only what any thread may read, so that a ring's document does not wait for the loop of every queue. */
    private boolean mayHaveDelays(QueueRecord queue) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        ElasticSettings elastic = queue.settings().elastic();
        return leader != null
                && leader.figures().ready() > 0
                && (leader.pausePeriod() != null
                        || leader.backOffMillis(node.clock().nowMillis()).isPresent()
                        || (elastic != null
                                && (elastic.tenants() != null
                                        || leader.keys().figures().parkedKeys() > 0)));
    }

    private List<LongDelay> ask(QueueRecord queue, long minMillis, int limit) {
        try {
            return leaders.ask(queue, (leader, loop, reply) -> leader.keys().longDelays(loop, minMillis, limit, reply));
        } catch (HttpError | QueueUnreachableException e) {
            return List.of(); // The queue has just moved or been deleted, which must not fail requests about its ring.
        }
    }

    private static HeldKeys.Delay document(ConsistentHashRouter ring, QueueRecord queue, LongDelay delay) {
        boolean isNamed = delay.scope() == LongDelay.Scope.KEY || delay.scope() == LongDelay.Scope.TENANT;
        OptionalLong hash = hashOf(ring, queue, delay);
        return new HeldKeys.Delay(
                queue.name(),
                delay.scope().name().toLowerCase(Locale.ROOT),
                isNamed ? KeyFields.text(delay.name()) : null,
                isNamed ? HexFormat.of().formatHex(delay.name()) : null,
                hash.isEmpty() ? null : HexFormat.of().toHexDigits(hash.getAsLong()),
                delay.millis() == LongDelay.ENDLESS ? null : delay.millis());
    }

    /** The hash that the ring computes for the delayed messages; empty if it is unknown, or they may have several. */
    private static OptionalLong hashOf(ConsistentHashRouter ring, QueueRecord queue, LongDelay delay) {
        return switch (delay.scope()) {
            case QUEUE, UNLISTED -> OptionalLong.empty();
            case TENANT -> RingKey.hashOfTenant(ring, queue, new String(delay.name(), UTF_8));
            case KEY -> {
                ElasticSettings elastic = queue.settings().elastic();
                OptionalLong ofKey =
                        RingKey.of(ring, queue, Set.of(queue), delay.name()).hash();
                String tenant = elastic != null && elastic.qualifiesKeys()
                        ? new MessageKeys(elastic).tenantOfKey(delay.name())
                        : null;
                yield ofKey.isPresent() || tenant == null ? ofKey : RingKey.hashOfTenant(ring, queue, tenant);
            }
        };
    }
}
