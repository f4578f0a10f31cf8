package io.jumpmq.broker.catalog;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The queue arguments and policy keys for the leader locator, which chooses the node for a new queue's leader. */
public final class LocatorArgument {
    public static final String LEADER = "queue-leader-locator";
    public static final String MASTER = "queue-master-locator";

    /** RabbitMQ's names for an even placement, from different releases and queue types. */
    private static final Set<String> BALANCED = Set.of("balanced", "least-leaders", "min-masters", "random");

    static final List<String> NAMES =
            Stream.concat(Stream.of("client-local"), BALANCED.stream().sorted()).toList();

    private LocatorArgument() {}

    /** Whether a new queue asks for an even placement, by its arguments or else by its policy. */
    public static boolean isBalanced(Change.QueueDeclared queue, EffectivePolicy policy, boolean unlessSaid) {
        String leader = wanted(queue, policy, LEADER);
        String locator = leader == null ? wanted(queue, policy, MASTER) : leader;
        return locator == null ? unlessSaid : BALANCED.contains(locator);
    }

    private static @Nullable String wanted(Change.QueueDeclared queue, EffectivePolicy policy, String key) {
        String argument = queue.arguments().text("x-" + key);
        return argument == null ? policy.text(key) : argument;
    }
}
