package io.jumpmq.broker.catalog;

import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The arguments and the policy key that give a quorum queue's number of replicas. Earlier versions stored any value for
 * them, so only new declarations and policies are checked, and a stored value that makes no sense counts as absent.
 */
public final class GroupSize {
    static final String POLICY_KEY = "target-group-size";
    static final String INITIAL = "x-quorum-initial-group-size";
    static final String TARGET = "x-quorum-target-group-size";

    private GroupSize() {}

    public static int initial(FieldTable arguments, int byDefault) {
        return size(arguments.get(INITIAL)).findAny().orElse(byDefault);
    }

    /** Returns the target number of replicas: the larger of the argument's and the policy's value, as in RabbitMQ. */
    static OptionalInt target(FieldTable arguments, EffectivePolicy policy) {
        return IntStream.concat(
                        size(arguments.get(TARGET)), size(policy.definition().get(POLICY_KEY)))
                .max();
    }

    private static IntStream size(@Nullable Object value) {
        return value instanceof Number number && Inequivalence.isInteger(value) && number.longValue() > 0
                ? IntStream.of((int) Math.min(number.longValue(), ClusterRecord.MAX_MEMBERS))
                : IntStream.empty();
    }

    public static void requireValid(Change.QueueDeclared queue, ClusterRecord cluster) {
        for (String name : List.of(INITIAL, TARGET)) {
            Object value = queue.arguments().get(name);
            if (isChecked(cluster)
                    && queue.arguments().has(name)
                    && size(value).findAny().isEmpty()) {
                String reason = Inequivalence.isInteger(value)
                        ? "\"expected at least 1, got " + value + "\""
                        : SettingValues.whyNoInteger(value);
                throw ArgumentChecks.invalid(queue, name, reason);
            }
        }
    }

    public static void requireValid(Policy policy, ClusterRecord cluster) {
        Object value = policy.definition().get(POLICY_KEY);
        if (isChecked(cluster) && value != null && size(value).findAny().isEmpty()) {
            throw Policy.invalid(value + " is not a valid target group size");
        }
    }

    /** Whether group sizes are validated. */
    private static boolean isChecked(ClusterRecord cluster) {
        return cluster.has(CatalogFeature.REPLICATION);
    }
}
