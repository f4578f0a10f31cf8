package io.jumpmq.broker.catalog.upgrade;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.PlacementTag;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueChanges;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.RingSettings;
import io.jumpmq.broker.catalog.RingWeight;
import io.jumpmq.broker.catalog.SettingRule;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Weights;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.function.Predicate;

/**
 * Refuses to admit a node that does not support what the catalog contains. Comparing catalog versions was not enough: releases up
 * to 1.1.0 founded a cluster at version 1, but kept the objects of its first node.
 */
final class OldAdmissions {
    private final Command.AdmitMember command;
    private final Catalog catalog;

    private OldAdmissions(Command.AdmitMember command, Catalog catalog) {
        this.command = command;
        this.catalog = catalog;
    }

    static void requireAdmissible(Command.AdmitMember command, Catalog catalog) {
        OldAdmissions admission = new OldAdmissions(command, catalog);
        admission.checkQueues();
        admission.checkPolicies();
        admission.checkRings();
        admission.checkOthers();
    }

    private void checkQueues() {
        refuseQueues(CatalogFeature.ELASTIC_QUEUES, "elastic queues", QueueRecord::isElastic);
        refuseQueues(CatalogFeature.MORE_EXCHANGE_TYPES, "delayed exchanges", QueueRecord::isHolding);
        refuseQueues(
                CatalogFeature.QUEUE_OPTIONS,
                "queue arguments",
                queue -> OldRefusals.limitsClassicQueue(queue.arguments())
                        || queue.settings().deduplication().isEnabled());
        refuseQueues(
                CatalogFeature.ELASTIC_TYPE,
                "queue type elastic",
                queue -> QueueArguments.hasElasticType(queue.arguments()));
        refuseQueues(
                CatalogFeature.AUTO_BALANCE,
                "weights below 1",
                queue -> queue.memberWeights().values().stream().anyMatch(Weights::isFraction));
        refuseQueues(
                CatalogFeature.QUEUE_CHANGES,
                "changed queues, or arguments that are kept as text",
                QueueChanges::isUsedBy);
        // A member that lacked these features skipped their checks, and all members had to reach the same result.
        if (catalog.cluster().has(CatalogFeature.AUTO_BALANCE)) {
            refuseQueues(
                    CatalogFeature.AUTO_BALANCE,
                    "balance auto",
                    queue -> OldRefusals.balancesAutomatically(queue.arguments()));
            refusePolicies(
                    CatalogFeature.AUTO_BALANCE,
                    "balance auto",
                    policy -> Balance.AUTO.text().equals(policy.definition().get("balance")));
        }
        if (catalog.cluster().has(CatalogFeature.TENANTS)) {
            refuseQueues(
                    CatalogFeature.TENANTS,
                    "tenants or limits on deliveries",
                    queue -> queue.hasTenants() || !queue.settings().limits().equals(DeliveryLimits.NONE));
        }
    }

    private void checkPolicies() {
        QueueSetting.with(SettingRule.Repeat.WITH_ELASTIC)
                .forEach(setting -> refuseKey(CatalogFeature.ELASTIC_QUEUES, setting.key()));
        QueueSetting.with(SettingRule.Repeat.IF_GIVEN)
                .forEach(option -> option.rule().feature().ifPresent(feature -> refuseKey(feature, option.key())));
        refuseKey(CatalogFeature.ZONES, PlacementTag.POLICY_KEY);
        RingSettings.KEYS.forEach(key -> refuseKey(OldExchanges.featureOf(key), key));
    }

    private void checkRings() {
        refuse(
                CatalogFeature.ORDERED_RINGS,
                "ordered rings",
                vhost -> vhost.ringWaits().lastEpoch() > 0
                        || vhost.exchanges().stream().anyMatch(exchange -> exchange.ordering() != null));
        refuse(
                CatalogFeature.BOUNDED_WAITS,
                "records of the waits that ordered rings gave up",
                vhost -> vhost.ringWaits().hasLostOrders());
        refuse(
                CatalogFeature.RETIREMENTS,
                "retiring queues",
                vhost -> !vhost.retirements().isEmpty());
        refuse(
                CatalogFeature.LASTING_RETIREMENTS,
                "retiring queues",
                vhost -> vhost.retirements().hasFinished());
        refuse(
                CatalogFeature.OPERATOR_WEIGHTS,
                "records of the ring weights that operators have set or pinned",
                vhost -> vhost.ringWeights().anyMatch(RingWeight::hasOperatorWeight));
        refuse(
                CatalogFeature.HASH_SEEDS,
                "rings with a " + ConsistentHashExchange.SEED,
                vhost -> vhost.exchanges().stream().anyMatch(exchange -> exchange.seed() != 0));
        refuse(
                CatalogFeature.AUTHORED_WEIGHTS,
                "records of who has set the rings' weights",
                vhost -> vhost.ringWeights().anyMatch(RingWeight::hasRecordedAuthor));
    }

    private void checkOthers() {
        refuse(CatalogFeature.DELETION_PROTECTION, "deletion protection", VirtualHost::isProtected);
        for (Shovel shovel : catalog.shovels()) {
            if (lacks(shovel.requiredFeature())) {
                throw refusal("shovels");
            }
        }
        // The older node would have deleted such exchanges when it replayed the only node's restart.
        if (catalog.cluster().size() == 1 && catalog.cluster().has(CatalogFeature.LASTING_EXCHANGES)) {
            refuse(
                    CatalogFeature.LASTING_EXCHANGES,
                    "transient exchanges that have survived a restart",
                    vhost -> vhost.exchanges().stream().anyMatch(this::hasSurvivedRestart));
        }
    }

    private boolean hasSurvivedRestart(ExchangeRecord exchange) {
        return !exchange.durable()
                && !exchange.home().equals(catalog.incarnation(exchange.home().node()));
    }

    private void refuseKey(CatalogFeature feature, String key) {
        refusePolicies(
                feature,
                "policies with the key " + key,
                policy -> policy.definition().containsKey(key));
    }

    private void refusePolicies(CatalogFeature feature, String subject, Predicate<Policy> usesIt) {
        refuse(feature, subject, vhost -> vhost.policies().stream().anyMatch(usesIt));
    }

    private void refuseQueues(CatalogFeature feature, String subject, Predicate<QueueRecord> usesIt) {
        refuse(feature, subject, vhost -> vhost.queues().stream().anyMatch(usesIt));
    }

    /** Refuses the node if it lacks a feature that a virtual host uses. */
    private void refuse(CatalogFeature feature, String subject, Predicate<VirtualHost> usesIt) {
        if (lacks(feature) && catalog.vhosts().stream().anyMatch(usesIt)) {
            throw refusal(subject);
        }
    }

    private boolean lacks(CatalogFeature feature) {
        return command.catalogVersion() < feature.version();
    }

    private AmqpException refusal(String subject) {
        return new AmqpException(
                ReplyCode.PRECONDITION_FAILED,
                "node '" + command.member().name() + "' runs version "
                        + command.member().version() + ", which does not support this cluster's " + subject
                        + ": upgrade the node");
    }
}
