package io.jumpmq.broker.heap;

import io.jumpmq.broker.catalog.Catalog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Remembers who has lately created objects through this node, since the catalog does not record that. Thread-safe. */
final class Creations {
    private static final int REMEMBERED = 1_000;

    /** How many urgent objects a full heap admits for one connection. A user's policies and the like count as one connection's. */
    static final int URGENT_PER_CONNECTION = 32;

    private record ByUser(Creation creation, String user) {}

    private final Catalog catalog;
    private final Deque<ByUser> recent = new ArrayDeque<>();

    /** What each user has created since the heap became full. */
    private final Map<String, List<Creation>> urgent = new HashMap<>();

    Creations(Catalog catalog) {
        this.catalog = catalog;
    }

    synchronized void note(Creation creation, String user) {
        if (recent.size() == REMEMBERED) {
            recent.removeFirst();
        }
        recent.addLast(new ByUser(creation, user));
    }

    /** Adds the user who has created most of a group's recent objects that still exist, and an example, if there are any. */
    synchronized Census.Group withCreator(Census.Group group) {
        return recent.stream()
                .filter(one -> one.creation.kind() == group.kind()
                        && one.creation.vhost().equals(group.vhost())
                        && one.creation.exists(catalog))
                .collect(Collectors.groupingBy(ByUser::user))
                .values()
                .stream()
                .max(Comparator.comparingInt(List::size))
                .map(ofUser -> ofUser.get(ofUser.size() - 1))
                .map(newest -> new Census.Group(
                        group.kind(), group.vhost(), newest.user, group.count(), newest.creation.name()))
                .orElse(group);
    }

    /**
     * Counts urgent objects, or returns false if their connection would have too many. An auto-delete queue can outlast its
     * connection, so the user's total is limited too.
     *
     * @param connections how many connections the user has now
     */
    synchronized boolean tryAddUrgent(List<Creation> wanted, String user, long connections) {
        List<Creation> held = urgent.computeIfAbsent(user, unused -> new ArrayList<>());
        if (!fit(wanted, held, connections)) {
            held.removeIf(creation -> !creation.exists(catalog));
            if (!fit(wanted, held, connections)) {
                return false;
            }
        }
        held.addAll(wanted);
        return true;
    }

    private static boolean fit(List<Creation> wanted, List<Creation> held, long connections) {
        long ofConnection = held.stream()
                .filter(creation ->
                        Objects.equals(creation.connection(), wanted.get(0).connection()))
                .count();
        return ofConnection + wanted.size() <= URGENT_PER_CONNECTION
                && held.size() + wanted.size() <= URGENT_PER_CONNECTION * Math.max(1, connections);
    }

    synchronized void forgetUrgent() {
        urgent.clear();
    }
}
