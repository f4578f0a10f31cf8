package io.jumpmq.broker.queue;

import java.util.HashMap;
import java.util.Map;

/** The ids that a queue must recognise as duplicates, if its deduplication window outlasts the test. */
final class ResendModel {
    private record Accepted(long position, boolean isPersistent) {}

    private final Map<Integer, Accepted> ids = new HashMap<>();

    /** Whether a message is a duplicate. The id of a transient message never makes a persistent one a duplicate. */
    boolean isDuplicate(int id, boolean isPersistent) {
        return ids.containsKey(id) && (ids.get(id).isPersistent || !isPersistent);
    }

    void accepted(int id, long position, boolean isPersistent) {
        ids.put(id, new Accepted(position, isPersistent));
    }

    /** Forgets the ids of the messages that a crash has lost. */
    void crashed(long firstLost) {
        ids.values().removeIf(one -> !one.isPersistent || one.position >= firstLost);
    }
}
