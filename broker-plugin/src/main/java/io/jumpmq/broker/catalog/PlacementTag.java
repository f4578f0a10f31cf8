package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ReplyCode;
import java.util.Objects;

/**
 * The queue argument and the policy key that name a node tag, such as {@code zone}. A quorum queue's replicas are
 * spread over the values of that tag. Nodes before {@link ClusterRecord#ZONES} accept any value of the argument, and
 * cannot read a policy with the key.
 */
public final class PlacementTag {
    static final String POLICY_KEY = "member-placement-tag";
    static final String ARGUMENT = "x-" + POLICY_KEY;

    private PlacementTag() {}

    /**
     * Returns the name of a queue's placement tag; empty if it has none. The policy overrides the argument, as in
     * RabbitMQ, and both override the default that is configured on the leader's node.
     */
    public static String of(FieldTable arguments, EffectivePolicy policy, NodeTags leader) {
        return Objects.requireNonNullElse(
                policy.text(POLICY_KEY), Objects.requireNonNullElse(arguments.text(ARGUMENT), leader.placementTag()));
    }

    public static void requireValid(Change.QueueDeclared queue, ClusterRecord cluster) {
        FieldTable arguments = queue.arguments();
        if ((cluster.founded() == null || cluster.version() >= ClusterRecord.ZONES)
                && arguments.has(ARGUMENT)
                && !(arguments.get(ARGUMENT) instanceof LongString)) {
            throw ArgumentChecks.invalid(queue, ARGUMENT, SettingValues.wrongType(arguments.get(ARGUMENT)));
        }
    }

    /**
     * Refuses to admit a node that does not support placement tags if a policy sets one. Comparing catalog versions is
     * not enough: a cluster founded from a standalone node starts at a low version, but keeps that node's policies.
     */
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
