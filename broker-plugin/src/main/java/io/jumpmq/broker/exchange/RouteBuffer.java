package io.jumpmq.broker.exchange;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects the destinations of one message, each once, in the order found. One thread reuses it for each message.
 *
 * @param <D> the type of the destinations
 */
public final class RouteBuffer<D> implements Consumer<D> {
    /** The most {@linkplain #charge steps} that finding the destinations of one message may take, which is some tens of milliseconds. */
    public static final int MAX_STEPS = 1_000_000;

    private static final int LINEAR = 16;

    private Object[] found = new Object[2];
    private int size;
    private int offers;
    private long steps;
    private @Nullable D lastOffered;

    /**
     * Created only when a message first has many destinations, because each channel has buffers and most never need it.
     */
    private @Nullable Set<Object> seen;

    /**
     * Counts the work of routing the message. A step is one destination, one node of a topic trie, or about as much other work.
     *
     * @throws AmqpException PRECONDITION_FAILED beyond {@link #MAX_STEPS}
     */
    public void charge(long count) {
        steps += count;
        if (steps > MAX_STEPS) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "routing this message takes more than " + MAX_STEPS + " steps: use fewer or simpler bindings, or"
                            + " fewer keys in CC and BCC");
        }
    }

    /** As {@link #charge(long)}, for a router, to which the plugin API passes the buffer only as a consumer. */
    static void charge(Consumer<?> found, long count) {
        if (found instanceof RouteBuffer<?> buffer) {
            buffer.charge(count);
        }
    }

    /** The steps since {@link #clear}. */
    public long steps() {
        return steps;
    }

    /** Adds a destination unless it is there. Returns whether it is new. */
    public boolean add(D destination) {
        charge(1);
        offers++;
        lastOffered = destination;
        if (size < LINEAR) {
            for (int i = 0; i < size; i++) {
                if (found[i] == destination) {
                    return false;
                }
            }
        } else {
            if (seen == null) {
                seen = Collections.newSetFromMap(new IdentityHashMap<>());
            }
            if (seen.isEmpty()) {
                seen.addAll(Arrays.asList(found).subList(0, size));
            }
            if (!seen.add(destination)) {
                return false;
            }
        }
        if (size == found.length) {
            found = Arrays.copyOf(found, size * 2);
        }
        found[size++] = destination;
        return true;
    }

    @Override
    public void accept(D destination) {
        add(destination);
    }

    /** Counts the calls of {@link #add}, including those for duplicates. */
    public int offers() {
        return offers;
    }

    /** The destination of the last call of {@link #add}, even if it was a duplicate. */
    public @Nullable D lastOffered() {
        return lastOffered;
    }

    public int size() {
        return size;
    }

    @SuppressWarnings("unchecked") // Only add() stores elements, and it takes a D.
    public D get(int index) {
        return (D) found[index];
    }

    public void clear() {
        Arrays.fill(found, 0, size, null);
        size = 0;
        steps = 0;
        if (seen != null && !seen.isEmpty()) {
            seen.clear();
        }
    }
}
