package io.jumpmq.damage;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** What the clients of one broker process have requested, and which of that was answered. */
final class RequestLedger {
    /** What is known of a message. */
    static final class Known {
        volatile boolean confirmed;

        /**
         * This is set before the acknowledgement is sent, because the broker may receive it although the client was cut
         * off.
         */
        volatile boolean acknowledged;

        /** A client has asked to delete or purge its queue. */
        volatile boolean dropped;
    }

    /**
     * The topology after an answered change.
     *
     * @param rings digests by exchange, for the rings whose digest a client has asked for
     */
    record State(Set<String> topology, Map<String, String> rings) {
        State {
            topology = new TreeSet<>(topology);
            rings = new TreeMap<>(rings);
        }
    }

    private final Map<String, Known> messages = new ConcurrentHashMap<>();
    private final List<State> states = new ArrayList<>();
    private int answered;

    /** Starts from the contents that a broker was found to have. */
    RequestLedger(State state, Collection<String> there) {
        states.add(state);
        for (String name : there) {
            publish(name).confirmed = true;
        }
    }

    Known publish(String name) {
        Known known = new Known();
        if (messages.put(name, known) != null) {
            throw new IllegalStateException("the test names two messages " + name);
        }
        return known;
    }

    /** Marks all messages with this name prefix as about to be deleted with their queue. */
    void drop(String prefix) {
        messages.forEach((name, known) -> {
            if (name.startsWith(prefix)) {
                known.dropped = true;
            }
        });
    }

    /** Returns null for a message that was never published. */
    @Nullable Known find(String name) {
        return messages.get(name);
    }

    synchronized State state() {
        return states.get(states.size() - 1);
    }

    /** Records the state that a change will produce, before the change is requested. */
    synchronized void ask(State after) {
        states.add(after);
    }

    /** Records that the change was answered. */
    synchronized void answer() {
        answered = states.size() - 1;
    }

    /** The states that a broker may have if it ends now: the last answered one, or the requested one. */
    synchronized List<State> possible() {
        return List.copyOf(states.subList(answered, states.size()));
    }

    /** The messages that must exist: they were confirmed, and no client has acknowledged or dropped them. */
    Set<String> owed() {
        Set<String> owed = new TreeSet<>();
        messages.forEach((name, known) -> {
            if (known.confirmed && !known.acknowledged && !known.dropped) {
                owed.add(name);
            }
        });
        return owed;
    }

    /** The messages that must not exist after an orderly stop. */
    Set<String> settled() {
        Set<String> settled = new TreeSet<>();
        messages.forEach((name, known) -> {
            if (known.acknowledged || known.dropped) {
                settled.add(name);
            }
        });
        return settled;
    }
}
