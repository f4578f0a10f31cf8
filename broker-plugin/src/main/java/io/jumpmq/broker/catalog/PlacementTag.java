package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import java.util.Objects;

/**
 * The queue argument and the policy key that name a node tag, such as {@code zone}. A quorum queue's replicas are
 * spread over the values of that tag.
 */
public final class PlacementTag {
    public static final String POLICY_KEY = "member-placement-tag";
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
        if (cluster.has(CatalogFeature.ZONES)
                && arguments.has(ARGUMENT)
                && !(arguments.get(ARGUMENT) instanceof LongString)) {
            throw ArgumentChecks.invalid(queue, ARGUMENT, SettingValues.wrongType(arguments.get(ARGUMENT)));
        }
    }
}
