package io.jumpmq.management.api;

import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Recognises queues and policies that ask for replication. They are accepted, but every queue has one replica. */
public final class MissingReplicas {
    private static final String ONE_REPLICA = "queues are not replicated: each has one replica, on its home node";

    private MissingReplicas() {}

    /**
     * The warning for a queue. A quorum queue that names no size asks for replicas only where there are nodes to hold them.
     *
     * @param nodes how many the cluster has
     */
    public static Optional<String> of(FieldTable arguments, int nodes) {
        String size = "x-quorum-initial-group-size";
        if (arguments.get(size) instanceof Number wanted && wanted.longValue() > 0) {
            return wanted.longValue() == 1 ? Optional.empty() : warning(size + " = " + wanted + " has no effect");
        } else if (arguments.has("x-ha-policy")) {
            return warning("mirroring (x-ha-policy) has no effect");
        }
        return nodes > 1 && "quorum".equals(arguments.text("x-queue-type"))
                ? warning("this quorum queue is unavailable while its node is down")
                : Optional.empty();
    }

    /** The warning for a policy. */
    public static Optional<String> of(Policy policy) {
        Map<String, Object> definition = policy.definition();
        Object mode = definition.get("ha-mode");
        if (mode != null && !(mode.equals("exactly") && Long.valueOf(1).equals(definition.get("ha-params")))) {
            return warning("mirroring (ha-mode = " + mode + ") has no effect");
        }
        return Stream.of("target-group-size", "initial-cluster-size")
                .filter(key -> definition.get(key) instanceof Long size && size > 1)
                .findFirst()
                .flatMap(key -> warning(key + " = " + definition.get(key) + " has no effect"));
    }

    private static Optional<String> warning(String consequence) {
        return Optional.of(consequence + "; " + ONE_REPLICA);
    }
}
