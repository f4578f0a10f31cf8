package io.jumpmq.broker.catalog;

import java.util.OptionalInt;

/**
 * The limits of one virtual host.
 *
 * @param maxConnections 0 allows no connection
 * @param maxQueues 0 allows no queue
 */
public record VhostLimits(OptionalInt maxConnections, OptionalInt maxQueues) {
    public static final VhostLimits NONE = new VhostLimits(OptionalInt.empty(), OptionalInt.empty());

    public VhostLimits {
        if (maxConnections.orElse(0) < 0 || maxQueues.orElse(0) < 0) {
            throw new IllegalArgumentException("a limit cannot be negative");
        }
    }
}
