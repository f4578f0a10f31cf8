package io.jumpmq.broker.catalog.upgrade;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DelayedExchange;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.RingSettings;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.broker.exchange.ModulusHashExchange;
import io.jumpmq.broker.exchange.RandomExchange;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.function.Function;

/** Declares an exchange as the earlier versions did. They stored the ring arguments that they did not know, and ignored them. */
final class OldExchanges {
    private OldExchanges() {}

    static List<Change> declare(
            Catalog catalog, Command.DeclareExchange declare, Function<Command, List<Change>> present) {
        ClusterRecord cluster = catalog.cluster();
        ExchangeRecord existing = catalog.requireVhost(declare.vhost()).exchange(declare.name());
        boolean isRing = RingSettings.declaresRing(declare) || (existing != null && existing.hasRing());
        List<Change> changes = present.apply(isRing ? declare.with(known(declare.arguments(), cluster)) : declare);
        if (existing != null) {
            // The only change would add a delayed exchange's missing queue.
            return cluster.has(CatalogFeature.MORE_EXCHANGE_TYPES) ? changes : List.of();
        }
        ExchangeType type = catalog.types().require(declare.type());
        if (type instanceof ModulusHashExchange || type instanceof RandomExchange || type instanceof DelayedExchange) {
            OldRefusals.require(cluster, CatalogFeature.MORE_EXCHANGE_TYPES, "the exchange type '" + type.name() + "'");
        }
        return changes.stream()
                .map(change -> change instanceof Change.ExchangeDeclared declared
                        ? withArguments(declared, declare.arguments())
                        : change)
                .toList();
    }

    private static FieldTable known(FieldTable arguments, ClusterRecord cluster) {
        FieldTable known =
                cluster.has(CatalogFeature.HASH_SEEDS) ? arguments : arguments.without(ConsistentHashExchange.SEED);
        for (String key : RingSettings.KEYS) {
            if (!cluster.has(featureOf(key))) {
                known = known.without(RingSettings.argument(key));
            }
        }
        return known;
    }

    /** The feature that has introduced one of the {@link RingSettings#KEYS}. */
    static CatalogFeature featureOf(String key) {
        return switch (key) {
            case RingSettings.RETIRE_AFTER -> CatalogFeature.RETIREMENTS;
            case RingSettings.SPREAD_CONSUMERS -> CatalogFeature.SPREAD_CONSUMERS;
            default -> CatalogFeature.ORDERED_RINGS;
        };
    }

    private static Change withArguments(Change.ExchangeDeclared declared, FieldTable arguments) {
        return new Change.ExchangeDeclared(
                declared.vhost(),
                declared.name(),
                declared.type(),
                declared.durable(),
                declared.autoDelete(),
                declared.internal(),
                arguments,
                declared.home(),
                declared.seeded());
    }
}
