package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DelayedExchange;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Inequivalence;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.RetirementRules;
import io.jumpmq.broker.catalog.RingOrdering;
import io.jumpmq.broker.catalog.RingSettings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.ring.RingChange;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates the commands that concern {@linkplain RingOrdering ordered rings}. Each check fails with
 * PRECONDITION_FAILED (406).
 */
final class OrderingRules {
    private OrderingRules() {}

    /**
     * Refuses to admit a node that does not support ordered rings if any exist. Comparing catalog versions is not
     * enough: a cluster founded from a standalone node starts at a low version, but keeps that node's rings.
     */
    static void requireAdmissible(Command.AdmitMember command, Catalog catalog) {
        if (command.catalogVersion() < ClusterRecord.ORDERED_RINGS
                && catalog.vhosts().stream().anyMatch(OrderingRules::usesOrdering)) {
            throw AdmissionRefusal.unsupported(command, "ordered rings");
        } else if (command.catalogVersion() < ClusterRecord.BOUNDED_WAITS
                && catalog.vhosts().stream().anyMatch(vhost -> vhost.ringWaits().hasLostOrders())) {
            throw AdmissionRefusal.unsupported(command, "records of the waits that ordered rings gave up");
        } else if (RetirementRules.excludes(command.catalogVersion(), catalog)) {
            throw AdmissionRefusal.unsupported(command, "retiring queues");
        }
    }

    private static boolean usesOrdering(VirtualHost vhost) {
        return vhost.ringWaits().lastEpoch() > 0
                || vhost.exchanges().stream().anyMatch(exchange -> exchange.ordering() != null)
                || vhost.policies().stream().anyMatch(OrderingRules::hasKeys);
    }

    private static boolean hasKeys(Policy policy) {
        return !Collections.disjoint(policy.definition().keySet(), RingSettings.KEYS);
    }

    /** A new ring needs valid arguments. A declaration of an existing one may omit them, but not change them. */
    static void requireDeclarable(
            Command.DeclareExchange declare, @Nullable ExchangeRecord existing, ClusterRecord cluster) {
        FieldTable arguments = declare.arguments();
        boolean isRing = ConsistentHashExchange.NAME.equals(declare.type())
                || ConsistentHashExchange.NAME.equals(arguments.text(DelayedExchange.ROUTING_TYPE));
        if (!isRing || !cluster.allKnow(ClusterRecord.ORDERED_RINGS)) {
            return;
        }
        for (String key : RingSettings.KEYS) {
            String name = RingSettings.argument(key);
            // An older node ignores the argument, and all nodes must reach the same result.
            if (!arguments.has(name) || !cluster.allKnow(RingSettings.versionOf(key))) {
                continue;
            }
            Object value = RingSettings.read(key, arguments);
            if (existing == null && value == null) {
                throw refused("invalid arg '" + name + "' for exchange '" + declare.name() + "' in vhost '"
                        + declare.vhost() + "': " + RingSettings.expected(key));
            } else if (existing != null
                    && (value == null || !value.equals(RingSettings.read(key, existing.arguments())))) {
                Inequivalence.require(arguments, existing.arguments(), List.of(name), existing);
            }
        }
    }

    /**
     * Refuses to bind an exchange to an ordered ring. Exchanges that were bound before a policy made the ring ordered
     * may stay.
     */
    static void requireOnlyQueuesJoin(ExchangeRecord ring, RingChange<RingMember> change) {
        change.weights().forEach((member, weight) -> {
            if (weight.before() == 0 && !member.destination().isQueue()) {
                throw refused("cannot bind exchange '" + member.destination().name() + "' to ordered " + ring
                        + ": only a queue can tell when its older messages are settled; bind queues instead");
            }
        });
    }

    private static AmqpException refused(String reason) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, reason);
    }
}
