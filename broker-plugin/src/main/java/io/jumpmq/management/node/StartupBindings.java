package io.jumpmq.management.node;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The queues that {@code load_definitions} binds to each ring, as this node has read the files at its start. Thread-safe. */
public final class StartupBindings {
    private record Ring(String vhost, String exchange) {}

    private final Map<Ring, Set<String>> queues = new ConcurrentHashMap<>();

    public void add(String vhost, String exchange, String queue) {
        queues.computeIfAbsent(new Ring(vhost, exchange), unused -> ConcurrentHashMap.newKeySet())
                .add(queue);
    }

    /** The queues of one ring, in no order. */
    public List<String> of(String vhost, String exchange) {
        return List.copyOf(queues.getOrDefault(new Ring(vhost, exchange), Set.of()));
    }
}
