package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.ArgumentChecks;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueChanges;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.SettingRule;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.value.FieldTable;
import java.util.stream.Stream;

/**
 * Keeps the queue options compatible with older nodes. An older node ignores these queue
 * arguments, so no node validates them while one is in the cluster. An older node also cannot read the corresponding
 * policy keys, and refuses a classic queue with a delivery limit.
 */
public final class OptionUpgrade {
    /**
     * The first version that has {@link Balance#AUTO}. An older node refuses it in a declaration, and cannot read it in
     * a policy.
     */
    private static final int AUTO_BALANCE = 6;

    private OptionUpgrade() {}

    static void requireValid(Change.QueueDeclared declared, ClusterRecord cluster) {
        ArgumentChecks.requireValid(declared, cluster);
        if (QueueArguments.hasElasticType(declared.arguments())) {
            ElasticUpgrade.requireType(cluster);
        }
        if (cluster.allKnow(QueueSetting.OPTIONS_VERSION)) {

            if (isAuto(declared.arguments()) && !cluster.allKnow(AUTO_BALANCE)) {
                throw ClusterRecord.unsupported("x-balance=auto");
            }
        } else if (limitsClassicQueue(declared.arguments())) {
            throw ClusterRecord.unsupported(QueueSetting.DELIVERY_LIMIT.argument() + " on a classic queue");
        }
    }

    /**
     * Refuses to admit a node that does not support the queue options that are in use. Comparing catalog versions is
     * not enough: a cluster founded from a standalone node starts at a low version, but keeps that node's queues and
     * policies.
     */
    static void requireAdmissible(Command.AdmitMember command, Catalog catalog) {
        if (catalog.vhosts().stream().anyMatch(vhost -> isUnreadable(vhost, command.catalogVersion()))) {
            throw AdmissionRefusal.unsupported(command, "policies or queue arguments");
        }
        if (command.catalogVersion() < ClusterRecord.QUEUE_CHANGES
                && catalog.vhosts().stream()
                        .flatMap(vhost -> vhost.queues().stream())
                        .anyMatch(QueueChanges::needsSupport)) {
            throw AdmissionRefusal.unsupported(command, "changed queues, or arguments that are kept as text");
        }
        // An older member would skip this check and admit the node, and all members must reach the same result.
        if (command.catalogVersion() < QueueSetting.TENANTS_VERSION
                && catalog.cluster().allKnow(QueueSetting.TENANTS_VERSION)
                && catalog.vhosts().stream()
                        .flatMap(vhost -> vhost.queues().stream())
                        .anyMatch(OptionUpgrade::hasTenantsOrLimits)) {
            throw AdmissionRefusal.unsupported(command, "tenants or limits on deliveries");
        }
        // Check this only if all members know "auto". An older member would skip the check and admit the node, and all
        // members must reach the same result.
        if (command.catalogVersion() < AUTO_BALANCE
                && catalog.cluster().allKnow(AUTO_BALANCE)
                && catalog.vhosts().stream().anyMatch(OptionUpgrade::usesAuto)) {
            throw AdmissionRefusal.unsupported(command, "balance auto");
        }
    }

    private static boolean hasTenantsOrLimits(QueueRecord queue) {
        return queue.hasTenants() || !queue.settings().limits().equals(DeliveryLimits.NONE);
    }

    private static boolean usesAuto(VirtualHost vhost) {
        return vhost.queues().stream().anyMatch(queue -> isAuto(queue.arguments()))
                || vhost.policies().stream().anyMatch(OptionUpgrade::isAuto);
    }

    private static boolean isAuto(FieldTable arguments) {
        return Balance.AUTO.text().equals(String.valueOf(arguments.get("x-balance")));
    }

    private static boolean isAuto(Policy policy) {
        return Balance.AUTO.text().equals(policy.definition().get("balance"));
    }

    private static boolean isUnreadable(VirtualHost vhost, int version) {
        return (version < QueueSetting.OPTIONS_VERSION
                        && vhost.queues().stream().anyMatch(OptionUpgrade::needsOptions))
                || vhost.policies().stream()
                        .flatMap(OptionUpgrade::optionsOf)
                        .anyMatch(option -> option.rule().version() > version);
    }

    private static boolean needsOptions(QueueRecord queue) {
        return limitsClassicQueue(queue.arguments())
                || queue.settings().deduplication().isEnabled();
    }

    private static Stream<QueueSetting> optionsOf(Policy policy) {
        return QueueSetting.with(SettingRule.Repeat.IF_GIVEN)
                .filter(option -> policy.definition().containsKey(option.key()));
    }

    private static boolean limitsClassicQueue(FieldTable arguments) {
        return arguments.has(QueueSetting.DELIVERY_LIMIT.argument()) && !QueueArguments.isQuorum(arguments);
    }
}
