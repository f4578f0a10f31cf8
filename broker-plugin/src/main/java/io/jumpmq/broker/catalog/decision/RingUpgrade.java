package io.jumpmq.broker.catalog.decision;

import static io.jumpmq.broker.exchange.ConsistentHashExchange.SEED;

import io.jumpmq.broker.catalog.AuthoredWeightRules;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DelayedExchange;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.Inequivalence;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.RingSettings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import java.util.List;
import java.util.OptionalLong;

/**
 * Keeps pins, authors, seeds and {@code spread-consumers} compatible with earlier releases. An older node cannot read an operator's weight. It stores the
 * argument {@code hash-seed} and ignores it, so all nodes must do the same while it is in the cluster.
 */
public final class RingUpgrade {
    private RingUpgrade() {}

    /** Refuses a pin or an author (406) in a log entry of a cluster with an older member. */
    static void requireProposable(Command command, Catalog catalog) {
        if (command instanceof Command.OfPins && !catalog.cluster().allKnow(ClusterRecord.OPERATOR_WEIGHTS)) {
            throw ClusterRecord.unsupported("pinning a weight");
        } else if (command instanceof Command.RecordWeight && !catalog.cluster().allKnow(AuthoredWeightRules.VERSION)) {
            throw ClusterRecord.unsupported("recording the author of a weight");
        }
    }

    /**
     * Refuses to admit a node that does not support the seeds, operators' weights and authors that exist. Comparing catalog
     * versions is not enough: a cluster founded from a standalone node starts at a low version, but keeps that node's rings.
     */
    static void requireAdmissible(Command.AdmitMember command, Catalog catalog) {
        for (VirtualHost vhost : catalog.inOrder()) {
            if (command.catalogVersion() < ClusterRecord.OPERATOR_WEIGHTS
                    && !vhost.operatorWeights().isEmpty()) {
                throw AdmissionRefusal.unsupported(
                        command, "records of the ring weights that operators have set or pinned");
            } else if (command.catalogVersion() < ClusterRecord.HASH_SEEDS
                    && vhost.exchanges().stream().anyMatch(exchange -> exchange.seed() != 0)) {
                throw AdmissionRefusal.unsupported(command, "rings with a " + SEED);
            } else if (command.catalogVersion() < AuthoredWeightRules.VERSION
                    && !vhost.authoredWeights().isEmpty()) {
                throw AdmissionRefusal.unsupported(command, "records of who has set the rings' weights");
            } else if (command.catalogVersion() < ClusterRecord.SPREAD_CONSUMERS
                    && vhost.policies().stream().anyMatch(RingUpgrade::hasSpreadKey)) {
                throw AdmissionRefusal.unsupported(command, "policies with the key " + RingSettings.SPREAD_CONSUMERS);
            }
        }
    }

    /** An older node or router cannot read such a policy, whatever the key's value. */
    static boolean hasSpreadKey(Policy policy) {
        return policy.definition().containsKey(RingSettings.SPREAD_CONSUMERS);
    }

    /** Whether the {@code hash-seed} of a new exchange takes effect. Only then is it validated. */
    static boolean isSeeded(Command.DeclareExchange declare, ClusterRecord cluster) {
        return asksForSeed(declare) && !declare.ignoresSeed() && cluster.allKnow(ClusterRecord.HASH_SEEDS);
    }

    /** A declaration of an existing ring may omit its seed, but not change it. An ignored seed is not compared. */
    static void requireSameSeed(Command.DeclareExchange declare, ExchangeRecord existing, ClusterRecord cluster) {
        if (existing.hasRing()
                && !existing.ignoresSeed()
                && declare.arguments().has(SEED)
                && cluster.allKnow(ClusterRecord.HASH_SEEDS)
                && !ConsistentHashExchange.seed(declare.arguments().get(SEED))
                        .equals(OptionalLong.of(existing.seed()))) {
            Inequivalence.require(declare.arguments(), existing.arguments(), List.of(SEED), existing);
        }
    }

    private static boolean asksForSeed(Command.DeclareExchange declare) {
        return DelayedExchange.routingType(declare.type(), declare.arguments()).equals(ConsistentHashExchange.NAME)
                && RingSettings.asksForSeed(declare.arguments());
    }
}
