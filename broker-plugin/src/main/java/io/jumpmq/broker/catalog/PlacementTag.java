package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.Objects;

/**
 * The argument and the policy key that name the node tag over whose values a quorum queue's replicas spread. Nodes
 * before {@link ClusterRecord#ZONES} accept any value of the argument, and cannot read a policy with the key.
 */
public final class PlacementTag {
    static final String POLICY_KEY = "member-placement-tag";
    static final String ARGUMENT = "x-" + POLICY_KEY;

    private PlacementTag() {}

    /** The policy overrides the argument, as in RabbitMQ, and both override the leader's setting. Empty: none. */
    public static String of(FieldTable arguments, EffectivePolicy policy, NodeTags leader) {
        return Objects.requireNonNullElse(
                policy.text(POLICY_KEY), Objects.requireNonNullElse(arguments.text(ARGUMENT), leader.placementTag()));
    }

    public static void requireValid(Change.QueueDeclared queue, ClusterRecord cluster) {
        if (cluster.founded() == null || cluster.version() >= ClusterRecord.ZONES) {
            new ArgumentReader(queue, List.of(ARGUMENT)).text(ARGUMENT);
        }
    }

    static void requireProposable(Policy policy, ClusterRecord cluster) {
        if (isIn(policy) && !cluster.allKnow(ClusterRecord.ZONES)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    POLICY_KEY + " is not supported by all nodes of the cluster: finish the upgrade first");
        }
    }

    /** A node that was alone so far may have such a policy although its cluster's catalog version is still low. */
    public static void requireAdmissible(Command.AdmitMember command, Catalog catalog) {
        if (command.catalogVersion() < ClusterRecord.ZONES
                && catalog.vhosts().stream()
                        .flatMap(vhost -> vhost.policies().stream())
                        .anyMatch(PlacementTag::isIn)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "node '" + command.member().name() + "' does not support " + POLICY_KEY
                            + ", which a policy of this cluster sets: upgrade the node");
        }
    }

    private static boolean isIn(Policy policy) {
        return policy.definition().containsKey(POLICY_KEY);
    }
}
