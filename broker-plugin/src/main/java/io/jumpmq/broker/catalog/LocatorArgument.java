package io.jumpmq.broker.catalog;

import java.util.Set;

/** The keys and values that say where a new queue's leader is placed. */
final class LocatorArgument {
    static final String LEADER = "queue-leader-locator";
    static final String MASTER = "queue-master-locator";

    /** RabbitMQ's names for an even placement, from different releases and queue types. */
    static final Set<String> BALANCED = Set.of("balanced", "least-leaders", "min-masters", "random");

    private LocatorArgument() {}

    static boolean isKnown(String locator) {
        return locator.equals("client-local") || BALANCED.contains(locator);
    }
}
