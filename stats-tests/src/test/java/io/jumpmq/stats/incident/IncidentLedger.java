package io.jumpmq.stats.incident;

import io.jumpmq.stats.simulation.Latencies;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Accounts for every message by its position in the queue, and checks each key's order at each delivery. */
final class IncidentLedger {
    /** What a message is to an incident. */
    enum Kind {
        HEALTHY,
        BAD,
        /** A good message with the key of a bad one, which it must wait for. */
        BEHIND_BAD
    }

    private static final class Entry {
        final Kind kind;
        final @Nullable Entry previousOfKey;

        /** Its number in {@link IncidentLedger#healthy}. */
        final int number;

        boolean hasLeft;

        Entry(Kind kind, @Nullable Entry previousOfKey, int number) {
            this.kind = kind;
            this.previousOfKey = previousOfKey;
            this.number = number;
        }
    }

    /** The times of the healthy keys' messages. */
    final Latencies healthy = new Latencies();

    private final List<Entry> entries = new ArrayList<>();
    private final Map<Integer, Entry> newestByKey = new HashMap<>();
    private int deadGoodMessages;
    private int deadBadMessages;
    private int remaining;

    void published(int key, Kind kind, double millis) {
        Entry entry = new Entry(kind, newestByKey.get(key), kind == Kind.HEALTHY ? healthy.arrived(millis) : -1);
        entries.add(entry);
        newestByKey.put(key, entry);
        remaining++;
    }

    void delivered(long position) {
        Entry entry = entries.get((int) position);
        if (entry.hasLeft || (entry.previousOfKey != null && !entry.previousOfKey.hasLeft)) {
            throw new AssertionError("message " + position + " is not the oldest of its key");
        }
    }

    void acknowledged(long position, double millis) {
        Entry entry = remove(position);
        if (entry.kind == Kind.HEALTHY) {
            healthy.completed(entry.number, millis);
        }
    }

    void deadLettered(long position) {
        if (remove(position).kind == Kind.BAD) {
            deadBadMessages++;
        } else {
            deadGoodMessages++;
        }
    }

    private Entry remove(long position) {
        delivered(position);
        Entry entry = entries.get((int) position);
        entry.hasLeft = true;
        remaining--;
        return entry;
    }

    boolean isBad(long position) {
        return entries.get((int) position).kind == Kind.BAD;
    }

    int deadGoodMessages() {
        return deadGoodMessages;
    }

    int deadBadMessages() {
        return deadBadMessages;
    }

    /** The number of messages that are neither acknowledged nor dead-lettered. */
    int remaining() {
        return remaining;
    }
}
