package io.jumpmq.broker.catalog;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The queue arguments and policy keys for the leader locator, which chooses the node for a new queue's leader. */
public final class LocatorArgument {
    public static final String LEADER = "queue-leader-locator";
    public static final String MASTER = "queue-master-locator";

    /** RabbitMQ's names for an even placement, from different releases and queue types. */
    public static final Set<String> BALANCED = Set.of("balanced", "least-leaders", "min-masters", "random");

    static final List<String> NAMES =
            Stream.concat(Stream.of("client-local"), BALANCED.stream().sorted()).toList();

    private LocatorArgument() {}
}
