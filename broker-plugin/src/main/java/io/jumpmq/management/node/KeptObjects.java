package io.jumpmq.management.node;

import io.jumpmq.broker.catalog.VirtualHost;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * What this node has kept or left out at its start although {@code load_definitions} defines it differently. There are
 * at most two entries for each element of those files. Thread-safe.
 */
public final class KeptObjects {
    /** Compares one definition with a virtual host as it is now. */
    public interface Comparison {
        /** The row for the list of problems; empty if the object matches the definition, or no longer exists. */
        Optional<Map<String, @Nullable Object>> problem(VirtualHost vhost);
    }

    private final Map<String, Collection<Comparison>> byVhost = new ConcurrentHashMap<>();

    public void add(String vhost, Comparison comparison) {
        byVhost.computeIfAbsent(vhost, unused -> new ConcurrentLinkedQueue<>()).add(comparison);
    }

    /** The differences that still exist in a virtual host, as rows for the list of problems. */
    public List<Map<String, @Nullable Object>> problems(VirtualHost vhost) {
        return byVhost.getOrDefault(vhost.name(), List.of()).stream()
                .flatMap(comparison -> comparison.problem(vhost).stream())
                .distinct() // A start compares the files again if it has lost its quorum meanwhile.
                .toList();
    }
}
