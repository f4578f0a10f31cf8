package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.SettingRule;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.settings.Weights;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/**
 * The rules by which log entries are decided while a member does not know elastic queues.
 */
final class ElasticUpgrade {
    /** The first {@linkplain ClusterRecord#CATALOG_VERSION catalog version} that has elastic queues. */
    private static final int VERSION = 4;

    /** The first version in which a weight may be a fraction. */
    private static final int FRACTIONS = 6;

    /** The first version that has the queue type elastic. An older node refuses it. */
    private static final int TYPE = 6;

    private ElasticUpgrade() {}

    static boolean isComplete(ClusterRecord cluster) {
        return cluster.allKnow(VERSION);
    }

    /** Refuses the queue type elastic (406) while a node does not support it. */
    static void requireType(ClusterRecord cluster) {
        if (!cluster.allKnow(TYPE)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "the queue type elastic is not supported by all nodes of the cluster: finish the upgrade first");
        }
    }

    private static boolean hasElasticKeys(Policy policy) {
        return QueueSetting.with(SettingRule.Repeat.WITH_ELASTIC)
                .anyMatch(setting -> policy.definition().containsKey(setting.key()));
    }

    /**
     * Refuses to admit a node that does not support the elastic queues that exist. Comparing catalog versions is not
     * enough: a cluster founded from a standalone node starts at a low version, but keeps that node's queues.
     */
    static void requireAdmissible(Command.AdmitMember command, Catalog catalog) {
        if (command.catalogVersion() < VERSION && catalog.vhosts().stream().anyMatch(ElasticUpgrade::usesThem)) {
            throw AdmissionRefusal.unsupported(command, "elastic queues");
        }
        if (command.catalogVersion() < FRACTIONS && catalog.vhosts().stream().anyMatch(ElasticUpgrade::usesFractions)) {
            throw AdmissionRefusal.unsupported(command, "weights below 1");
        }
        if (command.catalogVersion() < TYPE && catalog.vhosts().stream().anyMatch(ElasticUpgrade::usesType)) {
            throw AdmissionRefusal.unsupported(command, "queue type elastic");
        }
    }

    /**
     * Whether a queue of this virtual host has the type elastic. A default queue type of elastic does not count,
     * because it is harmless to an older node: that node can read the setting, and while it is a member all nodes
     * refuse the declarations that would use it.
     */
    private static boolean usesType(VirtualHost vhost) {
        return vhost.queues().stream().anyMatch(queue -> QueueArguments.hasElasticType(queue.arguments()));
    }

    private static boolean usesFractions(VirtualHost vhost) {
        return vhost.queues().stream()
                .flatMap(queue -> queue.memberWeights().values().stream())
                .anyMatch(Weights::isFraction);
    }

    private static boolean usesThem(VirtualHost vhost) {
        return vhost.queues().stream().anyMatch(QueueRecord::isElastic)
                || vhost.policies().stream().anyMatch(ElasticUpgrade::hasElasticKeys);
    }
}
