package io.jumpmq.broker.queue;

import java.util.HashMap;
import java.util.Map;

/** The ids that a queue must recognise, if its deduplication window outlasts the story. */
final class ResendModel {
    private record Accepted(long position, boolean isPersistent) {}

    private final Map<Integer, Accepted> ids = new HashMap<>();

    /** The id of a transient message never discards a persistent one. */
    boolean isDuplicate(int id, boolean isPersistent) {
        return ids.containsKey(id) && (ids.get(id).isPersistent || !isPersistent);
    }

    void accepted(int id, long position, boolean isPersistent) {
        ids.put(id, new Accepted(position, isPersistent));
    }

    /** A message that a crash has lost leaves no id behind. */
    void crashed(long firstLost) {
        ids.values().removeIf(one -> !one.isPersistent || one.position >= firstLost);
    }
}
