package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.MemberWeight;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.Redeclarations;
import io.jumpmq.broker.catalog.SettingRule;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.settings.Weights;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;

/**
 * Keeps elastic queues and older nodes from being in the same cluster. An older node ignores {@code x-elastic} and
 * declares a plain queue, so all nodes must do the same while it is in the cluster. It also cannot read the policy keys
 * of elastic queues, or the weights of their consumers.
 */
public final class ElasticUpgrade {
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

    /**
     * Checks a command before it enters the cluster's log.
     *
     * @throws AmqpException PRECONDITION_FAILED if it needs elastic queues, and a node does not support them
     */
    public static void requireProposable(Command command, Catalog catalog) {
        if (namesType(command)) {
            requireType(catalog.cluster());
        }
        if (needsElasticQueues(command, catalog) && !isComplete(catalog.cluster())) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "elastic queues are not supported by all nodes of the cluster: finish the upgrade first");
        }
        if (command instanceof Command.OverrideTenants && !catalog.cluster().allKnow(QueueSetting.TENANTS_VERSION)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "overrides and pauses of tenants are not supported by all nodes of the cluster: finish the upgrade first");
        }
        if (command instanceof Command.SetMemberWeights set
                && hasFraction(set.weights())
                && !catalog.cluster().allKnow(FRACTIONS)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "weights below 1 are not supported by all nodes of the cluster: finish the upgrade first");
        }
    }

    static boolean hasFraction(List<MemberWeight> weights) {
        return weights.stream().anyMatch(one -> Weights.isFraction(one.weight()));
    }

    private static boolean namesType(Command command) {
        return (command instanceof Command.DeclareQueue declare && QueueArguments.hasElasticType(declare.arguments()))
                || (command instanceof Command.CreateVhost create
                        && QueueArguments.ELASTIC_TYPE.equals(create.defaultQueueType()));
    }

    /** Refuses the queue type elastic (406) while a node does not support it. */
    static void requireType(ClusterRecord cluster) {
        if (!cluster.allKnow(TYPE)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "the queue type elastic is not supported by all nodes of the cluster: finish the upgrade first");
        }
    }

    private static boolean needsElasticQueues(Command command, Catalog catalog) {
        if (command instanceof Command.DeclareQueue declare) {
            VirtualHost vhost = catalog.vhost(declare.vhost());
            QueueRecord existing = vhost == null ? null : vhost.queue(declare.name());
            return existing == null
                    ? QueueArguments.asksForElastic(declare.arguments())
                    : Redeclarations.wouldConvert(declare.arguments(), existing);
        }
        return command instanceof Command.SetMemberWeights
                || (command instanceof Command.SetPolicy set && hasElasticKeys(set.policy()));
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
