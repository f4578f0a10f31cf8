package io.jumpmq.store.messages;

import io.jumpmq.broker.runtime.DamagedMessage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The messages that are known to be damaged. It belongs to the thread that owns the segments, except for the methods
 * marked as thread-safe.
 */
public final class Quarantine {
    /** The most messages that are listed individually. */
    private static final int MAX_LISTED = 1_000;

    private final Map<Long, TreeMap<Long, DamagedMessage>> byQueue = new HashMap<>();
    private volatile List<DamagedMessage> listed = List.of();
    private volatile int count;
    private volatile Map<Long, Integer> counts = Map.of();

    /** The messages that have not been reported yet. */
    private final List<DamagedMessage> news = new ArrayList<>();

    boolean contains(long queue, long position) {
        TreeMap<Long, DamagedMessage> ofQueue = byQueue.get(queue);
        return ofQueue != null && ofQueue.containsKey(position);
    }

    Set<Long> positions(long queue) {
        TreeMap<Long, DamagedMessage> ofQueue = byQueue.get(queue);
        return ofQueue == null ? Set.of() : ofQueue.keySet();
    }

    /** Adds a message. Returns false if it was already known. */
    boolean add(DamagedMessage message) {
        return addAll(List.of(message));
    }

    /** Adds messages. Returns false if all of them were already known. */
    boolean addAll(List<DamagedMessage> messages) {
        int known = news.size();
        for (DamagedMessage message : messages) {
            TreeMap<Long, DamagedMessage> ofQueue = byQueue.computeIfAbsent(message.queue(), unused -> new TreeMap<>());
            if (ofQueue.putIfAbsent(message.position(), message) == null) {
                news.add(message);
            }
        }
        if (news.size() > known) {
            changed();
        }
        return news.size() > known;
    }

    DamagedMessage get(long queue, long position) {
        TreeMap<Long, DamagedMessage> ofQueue = byQueue.get(queue);
        DamagedMessage found = ofQueue == null ? null : ofQueue.get(position);
        if (found == null) {
            throw new IllegalArgumentException("message " + position + " of queue " + queue + " is not quarantined");
        }
        return found;
    }

    void remove(long queue, long position) {
        removeRange(queue, position, position);
    }

    void removeRange(long queue, long first, long last) {
        TreeMap<Long, DamagedMessage> ofQueue = count == 0 || last < first ? null : byQueue.get(queue);
        Map<Long, DamagedMessage> removed = ofQueue == null ? Map.of() : ofQueue.subMap(first, true, last, true);
        if (!removed.isEmpty()) {
            news.removeIf(message -> message.queue() == queue && removed.containsKey(message.position()));
            removed.clear();
            byQueue.values().removeIf(Map::isEmpty);
            changed();
        }
    }

    void remove(long queue) {
        if (byQueue.remove(queue) != null) {
            news.removeIf(message -> message.queue() == queue);
            changed();
        }
    }

    /** Returns the messages that were added since the last call and have not been deleted. */
    public List<DamagedMessage> news() {
        List<DamagedMessage> told = news.isEmpty() ? List.of() : List.copyOf(news);
        news.clear();
        return told;
    }

    private void changed() {
        listed = all().limit(MAX_LISTED).toList();
        Map<Long, Integer> each = new HashMap<>();
        byQueue.forEach((queue, messages) -> each.put(queue, messages.size()));
        counts = each;
        count = each.values().stream().mapToInt(Integer::intValue).sum();
    }

    /** All damaged messages, by queue. */
    public Stream<DamagedMessage> all() {
        return byQueue.values().stream().map(Map::values).flatMap(Collection::stream);
    }

    /** The first damaged messages, up to the listing limit. Thread-safe. */
    public List<DamagedMessage> messages() {
        return listed;
    }

    /** The number of damaged messages. Thread-safe. */
    public int count() {
        return count;
    }

    /** The number of damaged messages in a queue. Thread-safe. */
    public int count(long queue) {
        return counts.getOrDefault(queue, 0);
    }
}
