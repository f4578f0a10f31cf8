package io.jumpmq.management.api.parameters;

import io.jumpmq.broker.catalog.IgnoredSetting;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds the warnings for queues and policies that ask for replicas which they will not get. Such queues and policies
 * are still accepted.
 */
public final class MissingReplicas {
    private static final String TARGET_SIZE = "x-quorum-target-group-size";
    private static final String INITIAL_SIZE = "x-quorum-initial-group-size";
    private static final String NO_MIRRORS = " has no effect; classic queues are not replicated: use a quorum queue";

    private MissingReplicas() {}

    /** Whether this class has its own warning for an ignored setting. */
    public static boolean covers(IgnoredSetting setting) {
        return Set.of("x-ha-policy", "ha-mode", "ha-params", "initial-cluster-size")
                .contains(setting.key());
    }

    /**
     * The warning for a queue, if it needs one.
     *
     * @param nodes the number of nodes in the cluster
     */
    public static Optional<String> of(FieldTable arguments, int nodes) {
        if (arguments.has("x-ha-policy")) {
            return Optional.of("mirroring (x-ha-policy)" + NO_MIRRORS);
        }
        return tooMany(TARGET_SIZE, arguments.get(TARGET_SIZE), nodes)
                .or(() -> tooMany(INITIAL_SIZE, arguments.get(INITIAL_SIZE), nodes));
    }

    /** The warning for a policy, if it needs one. */
    public static Optional<String> of(Policy policy, int nodes) {
        Map<String, Object> definition = policy.definition();
        Object mode = definition.get("ha-mode");
        if (mode != null && !(mode.equals("exactly") && Long.valueOf(1).equals(definition.get("ha-params")))) {
            return Optional.of("mirroring (ha-mode = " + mode + ")" + NO_MIRRORS);
        } else if (definition.get("initial-cluster-size") instanceof Long size && size > 1) {
            return Optional.of(
                    "initial-cluster-size = " + size + " has no effect; for quorum queues, use target-group-size");
        }
        return tooMany("target-group-size", definition.get("target-group-size"), nodes);
    }

    private static Optional<String> tooMany(String key, @Nullable Object value, int nodes) {
        return value instanceof Number size && size.longValue() > nodes
                ? Optional.of(key + " = " + size + " exceeds the number of nodes, " + nodes
                        + "; a node holds only one replica of a queue")
                : Optional.empty();
    }
}
